package storage

import (
	"errors"
	"fmt"
	"testing"

	"lockstep/internal/ha"
	"lockstep/storage/internal/storefs"
	"lockstep/storage/vfs"
	"lockstep/storage/vfs/crashenum"
)

func TestEmptiedLogKeepsItsClaimOnlyBesideAFloor(t *testing.T) {
	for vote, want := range map[RaftVote]ha.Claim{
		{Term: 3, FloorTerm: 3, FloorIndex: 7}: ha.ClaimHolds,
		{Term: 3}:                              ha.ClaimBroken,
		{Term: 3, Intact: true}:                ha.ClaimBroken,
	} {
		fsys, o := vfs.NewMem(vfs.MemOptions{}), testOptions(1)
		o.RaftMember = "n0"
		a := openStore(t, fsys, o)
		a.must(Op{Kind: OpSave, Name: NameEpochFile, Blob: EncodeEpochFile(ha.Epochs{{Epoch: 3}})})
		a.must(Op{Kind: OpSave, Name: NameRaftVote, Blob: EncodeRaftVote(vote)})
		if got := openStore(t, fsys.CrashClone(vfs.PowerLoss, vfs.KeepNothing), o).rec; got.Claim != want {
			t.Errorf("with the vote %+v the claim is %v (%s), want %v", vote, got.Claim, got.Broken, want)
		}
	}
}

func TestCrashDuringAMoveKeepsTheVoteFloor(t *testing.T) {
	const target = 5 * testSegment
	vote := RaftVote{Term: 3, FloorTerm: 3, FloorIndex: 7, Discarded: true, OwnTerm: 2, OwnIndex: 5}
	for _, first := range []ha.LogOffset{0, 2 * testSegment} {
		fsys := vfs.NewMem(vfs.MemOptions{})
		a := openStore(t, fsys, memberOptions(1))
		a.moveAndFill(first)
		a.must(Op{Kind: OpSave, Name: NameEpochFile, Blob: EncodeEpochFile(ha.Epochs{{Epoch: 3}})})
		a.must(Op{Kind: OpSave, Name: NameRaftVote, Blob: EncodeRaftVote(vote)})
		a.truncate(first)
		report, err := crashenum.Run(crashenum.Config{
			Start: fsys.CrashClone(vfs.PowerLoss, vfs.KeepNothing),
			Program: func(fsys vfs.FS) error {
				s, _, err := Open(fsys, memberOptions(2))
				if err != nil {
					return err
				}
				return Do(s, Op{Kind: OpReset, Off: target}).Err
			},
			Check: func(s crashenum.State) error {
				a := openStore(t, s.FS, memberOptions(3))
				if a.rec.Claim != ha.ClaimHolds || a.rec.Raft.Vote != vote {
					return fmt.Errorf("the floor is forgotten: claim %q, hole %+v", a.rec.Broken, a.rec.Hole)
				}
				a.moveAndFill(target)
				return nil
			},
		})
		if err != nil || !report.Exhaustive() {
			t.Errorf("from %d: %v: %v", first, report, err)
		}
	}
}

func memberOptions(seed uint64) Options {
	o := repairOptions(seed)
	o.RaftMember = "n0"
	return o
}

// moveAndFill lets an empty log begin at an offset, and makes a few records durable there.
func (a *appender) moveAndFill(first ha.LogOffset) {
	a.must(Op{Kind: OpReset, Off: first})
	a.end = first
	a.fill(3)
	a.sync()
	a.file()
	a.checkpoint()
}

func TestLogWithoutTrailersOpensOnlyIfNothingCanBeLost(t *testing.T) {
	for _, c := range []struct{ records, headless, queue, peers, opens bool }{
		{queue: true, peers: true, opens: true},
		{queue: true, peers: true, records: true},
		{queue: true, peers: true, records: true, headless: true},
		{queue: true},
		{peers: true},
	} {
		fsys := vfs.NewMem(vfs.MemOptions{})
		a := openStore(t, fsys, repairOptions(1))
		a.must(Op{Kind: OpPrepare})
		if c.records {
			a.fill(3)
		}
		a.stop()
		if c.headless {
			spoilLog(t, fsys, BlankHeader-1, 1)
		}
		if c.queue {
			succeed(t, vfs.MkdirAllSync(fsys, storefs.DirConsumeQueue+"/"+RaftTopic))
		}
		o := memberOptions(2)
		o.RaftHasPeers = c.peers
		if _, _, err := Open(fsys, o); c.opens && err != nil || !c.opens && !errors.Is(err, ErrForeignStore) {
			t.Errorf("%+v: %v", c, err)
		}
	}
}
