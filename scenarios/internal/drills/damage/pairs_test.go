package damage

import (
	"testing"

	"lockstep/node/broker"
	"lockstep/storage/vfs/spoil"
)

// Seeded pairs have found these. Each hid a loss, or waited for an operator without need.
func TestKnownPairs(t *testing.T) {
	const (
		stop, crash = false, true
		stay, move  = false, true
		store       = spoil.WholeStore
	)
	classic, dledger, controller := broker.ModeClassic, broker.ModeDLedger, broker.ModeController
	for _, known := range []struct {
		want  Outcome
		place Place
		a, b  Fault
		moved bool
		seed  uint64
	}{
		// One of each limit.
		{Declared, Place{classic, 3, crash}, Fault{Master, "lockstep/", spoil.Missing}, Fault{Master, "commitlog/N:first", spoil.Missing}, stay, 3302136781334424884},
		{Declared, Place{dledger, 3, stop}, Fault{Slave, "commitlog/", spoil.Unreadable}, Fault{Slave, "lockstep/", spoil.Empty}, stay, 8554179509288073484},
		{Declared, Place{controller, 2, crash}, Fault{Master, "commitlog/N:last", spoil.Zeroed}, Fault{Slave, "commitlog/N:last", spoil.Zeroed}, move, 13485529502611124324},
		{Declared, Place{dledger, 3, stop}, Fault{Master, "lockstep/", spoil.Older}, Fault{Master, "commitlog/N:first", spoil.Missing}, stay, 1091715854529924090},
		// An election that is forced before the restored broker is back loses its messages.
		{Refused, Place{controller, 2, stop}, Fault{Slave, "commitlog/N:middle", spoil.Empty}, Fault{Master, store, spoil.Older}, stay, 13425270633015057916},
		// Only the slave's skip has counted a lost barrier, and the slave named no way to follow again.
		{Refused, Place{classic, 2, stop}, Fault{Master, store, spoil.Halved}, Fault{Slave, "commitlog/N:first", spoil.Empty}, move, 15011519289074894274},
		// Both logs are gone, and the old addresses are silent. An empty master took sends.
		{Refused, Place{controller, 2, stop}, Fault{Master, "commitlog/", spoil.Missing}, Fault{Slave, "commitlog/", spoil.Missing}, move, 1},
		// No replica has the records, so none may cut its log (R13).
		{Refused, Place{dledger, 2, crash}, Fault{Master, store, spoil.Unreadable}, Fault{Slave, "commitlog/N:last", spoil.Zeroed}, move, 3839380845294971509},
		{Refused, Place{dledger, 2, stop}, Fault{Slave, "commitlog/N:last", spoil.Empty}, Fault{Master, store, spoil.Unreadable}, move, 2910456904817031729},
		{Refused, Place{classic, 2, crash}, Fault{Slave, "commitlog/", spoil.Missing}, Fault{Master, store, spoil.Zeroed}, move, 11707797627169938066},
		// A skip has taken a barrier that the slave still has, so the slave cannot store the next one.
		{Refused, Place{controller, 2, crash}, Fault{Master, "commitlog/N:first", spoil.Zeroed}, Fault{Slave, store, spoil.Flipped}, stay, 5576642333410850513},
		// Nobody is electable, and the only whole log is refused by a broker that is no master.
		{Refused, Place{controller, 2, crash}, Fault{Master, store, spoil.Halved}, Fault{Slave, "lockstep/boot", spoil.Older}, move, 7785135489234434432},
		// No file says any more where the log began, so its lost beginning passed for expired.
		{Healed, Place{classic, 3, crash}, Fault{Slave, "lockstep/", spoil.Unreadable}, Fault{Slave, "commitlog/N:first", spoil.Missing}, stay, 12382780120066555097},
		{Healed, Place{classic, 2, crash}, Fault{Master, "commitlog/N:first", spoil.Missing}, Fault{Master, "lockstep/", spoil.Zeroed}, stay, 1},
		// The skipped records held the last entry's trailer, so that entry is cut.
		{Refused, Place{dledger, 1, stop}, Fault{Master, "consumequeue/rmq_sys_LOCKSTEP_RAFT/0/", spoil.Unreadable}, Fault{Master, "commitlog/N:last", spoil.Older}, stay, 12481277063745486966},
		// Another segment's bytes lie behind the slave's end, and the master had remembered them as a longer log.
		{Healed, Place{classic, 3, crash}, Fault{Master, "abort", spoil.Zeroed}, Fault{Slave, "commitlog/N:middle", Exchanged}, move, 17591572297945253719},
		{Healed, Place{classic, 2, crash}, Fault{Master, "lockstep/index/N:last", Exchanged}, Fault{Slave, "commitlog/N:last", Exchanged}, move, 13586204285087895346},
		// The damage lies above an outdated floor.
		{Refused, Place{classic, 1, stop}, Fault{Master, "commitlog/N:first", spoil.Unreadable}, Fault{Master, "lockstep/", spoil.Older}, stay, 7145122576278065111},
		// The wiped master starts before its slave has registered.
		{Healed, Place{classic, 2, crash}, Fault{Master, store, spoil.Missing}, Fault{Slave, "lockstep/index/N:middle", spoil.Zeroed}, stay, 1827485916835643856},
		// The store has forgotten the epoch of what it lacks, and its only peer cannot lead alone.
		{Healed, Place{dledger, 2, crash}, Fault{Master, "epochFileCheckpoint", spoil.Halved}, Fault{Master, "commitlog/", spoil.Halved}, stay, 15795279393498045945},
		// The queue entry of a damaged record has a wrong size.
		{Healed, Place{dledger, 2, stop}, Fault{Master, "lock", spoil.Missing}, Fault{Slave, store, spoil.Flipped}, move, 15541861805885175593},
		// Without its own folder, the store passed for RocketMQ's, in which no file is replaced.
		{Healed, Place{controller, 3, crash}, Fault{Slave, "lockstep/", spoil.Missing}, Fault{Slave, "brokerIdentity", spoil.Unreadable}, move, 2426404622604495871},
		// The only name of the group is garbled.
		{Refused, Place{controller, 3, crash}, Fault{Master, "lockstep/", spoil.Missing}, Fault{Master, "brokerIdentity", spoil.Flipped}, move, 11168034603498703870},
		// Both copies of the broker id are damaged.
		{Healed, Place{controller, 3, stop}, Fault{Slave, "lockstep/boot", spoil.Flipped}, Fault{Slave, "brokerIdentity", spoil.Halved}, move, 10562964574127557601},
		// The only copy of the broker id has become a neighbour's.
		{Healed, Place{controller, 3, crash}, Fault{Master, "brokerIdentity", spoil.Unreadable}, Fault{Slave, store, spoil.Flipped}, stay, 17193861673003944564},
		// A catch-up read waits for a repair, and still counts as under way.
		{Refused, Place{controller, 2, crash}, Fault{Slave, store, spoil.Missing}, Fault{Master, "commitlog/", spoil.Flipped}, stay, 3603230345092306469},
		// A majority has lost its last entries without a trace, and campaigns before the member that holds them.
		{Healed, Place{dledger, 3, crash}, Fault{Master, "commitlog/", spoil.Halved}, Fault{Slave, "commitlog/", spoil.Halved}, stay, 8060189365202005552},
		{Healed, Place{dledger, 3, crash}, Fault{Slave, "commitlog/", spoil.Older}, Fault{Master, store, spoil.Older}, stay, 10479331059882113949},
		// The store passes for RocketMQ's, whose log was cut at its first damage.
		{Refused, Place{controller, 1, stop}, Fault{Master, "commitlog/N:middle", spoil.Missing}, Fault{Master, "lockstep/", spoil.Missing}, stay, 2761613149802070478},
		{Refused, Place{controller, 1, stop}, Fault{Master, "lockstep/", spoil.Missing}, Fault{Master, "commitlog/N:middle", spoil.Zeroed}, stay, 258936598014778868},
		{Refused, Place{controller, 1, crash}, Fault{Master, "lockstep/", spoil.Missing}, Fault{Master, "commitlog/N:middle", spoil.Missing}, stay, 13855711617064330951},
		// The recovery after a repair no longer knew that the store has a new id, so nothing named the remedy.
		{Refused, Place{controller, 2, crash}, Fault{Master, store, spoil.Flipped}, Fault{Slave, "commitlog/N:last", spoil.Older}, stay, 943023803133667306},
		// No file says any more that records have a property CRC, and the flipped bit is in its name.
		{Healed, Place{classic, 2, stop}, Fault{Slave, "config/", spoil.Halved}, Fault{Master, store, spoil.Flipped}, move, 7278452089173395435},
		// The leader cannot serve before its follower has passed the damage, and only a serving one could skip it.
		{Refused, Place{dledger, 2, crash}, Fault{Master, store, spoil.Older}, Fault{Slave, "commitlog/", spoil.Flipped}, move, 8836316191555016960},
		// Recovery dropped a queue's last entry, whose record was zeroed, so the skip gave its offset out again.
		{Refused, Place{controller, 2, stop}, Fault{Master, "commitlog/N:first", spoil.Older}, Fault{Slave, "commitlog/", spoil.Empty}, stay, 3375648651474482448},
		{Refused, Place{classic, 2, stop}, Fault{Master, "commitlog/N:first", spoil.Zeroed}, Fault{Slave, store, spoil.Halved}, move, 18221667052663766210},
		// The skip ended at another segment's padding, and left a gap in a queue.
		{Refused, Place{classic, 2, crash}, Fault{Slave, "commitlog/", spoil.Empty}, Fault{Master, "commitlog/N:first", Exchanged}, stay, 6725685844843191526},
		// The placeholders took their offsets from a queue's exchanged files.
		{Refused, Place{dledger, 1, crash}, Fault{Master, "commitlog/", spoil.Older}, Fault{Master, "consumequeue/rmq_sys_LOCKSTEP_RAFT/0/N:middle", Exchanged}, move, 285881892788347905},
		// A recovery has repaired a queue entry and stopped at a hole. The next one did not sync that file.
		{Healed, Place{controller, 3, stop}, Fault{Slave, store, spoil.Flipped}, Fault{Master, "config/", spoil.Empty}, stay, 13923621158634493293},
		// The last entries pointed into the gap, so the queue passed for expired, and the log for one torn entry.
		{Refused, Place{dledger, 1, stop}, Fault{Master, "commitlog/N:first", spoil.Empty}, Fault{Master, "consumequeue/rmq_sys_LOCKSTEP_RAFT/0/N:last", Exchanged}, move, 6792262894294900642},
		// The first entries did not point into the gap, so the queue began in it.
		{Refused, Place{classic, 1, stop}, Fault{Master, "commitlog/N:first", spoil.Empty}, Fault{Master, "consumequeue/DrillTopic/0/N:first", Exchanged}, stay, 1},
		// The half of a record at the end of a short file passed for a torn write, and was not salvaged.
		{Refused, Place{controller, 1, stop}, Fault{Master, "commitlog/N:last", spoil.Halved}, Fault{Master, "lockstep/", spoil.Unreadable}, move, 12790585874472314647},
		// The slave described a page behind its unreadable end, which the master remembered as a longer log.
		{Healed, Place{classic, 2, crash}, Fault{Slave, "commitlog/N:last", spoil.Unreadable}, Fault{Master, "consumequeue/rmq_sys_LOCKSTEP_META/0/", spoil.Empty}, move, 12621045360851540034},
		// No trailer is left, so the log passed for one of another mode.
		{Healed, Place{dledger, 3, crash}, Fault{Slave, "lockstep/", spoil.Empty}, Fault{Slave, "commitlog/", spoil.Zeroed}, stay, 4627740209521474634},
		{Refused, Place{dledger, 1, crash}, Fault{Master, "lockstep/", spoil.Missing}, Fault{Master, "commitlog/", spoil.Zeroed}, stay, 4157385042500599266},
		// The first file had records of another segment, and was removed as if it were empty.
		{Refused, Place{dledger, 1, crash}, Fault{Master, "commitlog/N:last", Exchanged}, Fault{Master, "commitlog/N:first", spoil.Halved}, move, 10267236380302448969},
		// A misplaced entry of the damaged record ended the queue, and the rebuild passed over what was missing.
		{Refused, Place{controller, 1, stop}, Fault{Master, "consumequeue/DrillTopic/0/N:middle", Exchanged}, Fault{Master, "commitlog/N:last", spoil.Flipped}, stay, 17630228921534651827},
		// Another segment's bytes had zeros just where the log had ended, so the rest of them stayed.
		{Healed, Place{classic, 2, stop}, Fault{Slave, "commitlog/N:last", Exchanged}, Fault{Slave, "commitlog/N:first", spoil.Halved}, move, 1231701861407941259},
	} {
		for _, r := range play(t, Cell{Place: known.place, Faults: []Fault{known.a, known.b}, Moved: known.moved, Seed: known.seed}) {
			if r.Outcome != known.want {
				t.Errorf("%s: want outcome %d, got %+v", r.Cell, known.want, r.Verdict)
			}
		}
	}
}
