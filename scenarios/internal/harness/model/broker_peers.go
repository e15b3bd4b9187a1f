package model

import (
	"bytes"
	"math"
	"slices"
	"strings"

	"lockstep/internal/ha"
	"lockstep/node/broker"
	"lockstep/node/wire"
	"lockstep/scenarios/internal/harness/judge"
	"lockstep/scenarios/internal/harness/setup"
	"lockstep/storage"
)

// These rows judge what brokers ask each other.

// needsNode demands a node certificate, if the cluster has any. A relay does not lend its own to its clients.
func (x *Exchange) needsNode() {
	relayed := (x.setup.Certificates || x.setup.RootUser) && x.broker.relays[x.id.session]
	gone := !x.connected(x.name, x.id.session) // and its certificate with it
	x.RefusesIf(Fact{!x.fromNode() || relayed, !x.fromNode() && !gone || relayed}, wire.CodeNoPermission, "the sender has no node certificate")
}

func noteRelay(x *Exchange) { x.broker.relays[x.id.session] = true }

func allowsRelayHello(x *Exchange) {
	peer, open := x.world.Node(x.name).Peer(x.id.session)
	x.RefusesIf(Fact{x.setup.Certificates && peer.Trust == wire.TrustNone, x.setup.Certificates && peer.Trust == wire.TrustNone && open},
		wire.CodeNoPermission, "the sender has no certificate")
	x.Succeeded()
}

// drawRelayHello asks only where it is refused, because it would change what the connection's later requests mean.
func drawRelayHello(d *Draw) wire.Frame {
	if !d.setup.Certificates {
		return none
	}
	d.Addr = setup.Addr(d.Node, setup.BrokerPort)
	return wire.NewRequest(wire.ReqRelayHello, 0, nil, nil)
}

// selfPortrait is what a broker has last said of itself in an answer to wire.ReqReadLog.
type selfPortrait struct {
	store, log ha.StoreID
	nonce      int64
	changes    int
}

func allowsLogRead(x *Exchange, h *wire.ReadLogRequest) {
	x.SkipIf(x.Answer.Head.Code != wire.CodeSuccess && (x.guarded() || !x.AllCalm(x.Asked)))
	x.RefusesIf(Maybe(h.Offset < x.lastExpired()), wire.CodeSystemBusy, "") // retention has overtaken the read
	got, ok := Header[wire.ReadLogResponse](x)
	if !ok {
		return
	}
	x.atOnce(func() { x.staysItself(&got) })
	x.describesLog(&got)
	x.describesEpoch(h.Offset, &got)
	if x.epoch != 0 {
		Is(x, "the master's epoch", got.MasterEpoch, x.epoch)
	}
	x.tells("the role of a master", got.MasterEpoch != 0 || got.MasterStart != 0, Maybe(x.ledEver))
	reads := h.Bytes > 0 && !h.Expiry
	x.tells("damaged", got.Damaged, Maybe(reads && (x.mayBeDamaged() || !x.steady)))
	x.tells("inside", got.Inside, Maybe(reads && !x.begins(h.Offset)))
	x.tells("equal", got.Equal, Maybe(reads && h.Compare && len(x.Answer.Body) == 0))
	x.tells("salvaged", got.Salvaged, Maybe(reads && h.Salvaged && len(x.Answer.Body) > 0))
	switch {
	case h.Expiry:
		x.givesOpinion()
	case len(x.Answer.Body) > 0 && !got.Salvaged && h.SearchEnd <= h.Offset && x.steady:
		stored := x.truth.Cached(x.group(), x.truth.ID(x.name), h.Offset, len(x.Answer.Body))
		Is(x, "the equality of its bytes and the log's", stored == nil || bytes.Equal(stored, x.Answer.Body) || x.judge.Forged != nil, true)
	case len(x.Answer.Body) == 0 && reads && !got.Equal && !got.Damaged && (!h.Compare || x.epoch != 0) && x.steady && !x.harmed():
		if _, kept := x.firstKept(); kept <= h.Offset && h.Offset < min(got.End, x.shownThen) && x.begins(h.Offset) {
			x.Wrong("allowed is the record at that offset")
		}
	}
}

// mayBeDamaged reports whether a fault has ever harmed a disk of the group. A slave copies its master's gaps.
func (x *Exchange) mayBeDamaged() bool {
	return slices.ContainsFunc(x.serverNodes, func(name string) bool {
		ofGroup := setup.IsBroker(name) && setup.GroupOf(name) == x.group()
		return ofGroup && (judge.Harmed(x.truth.Truth, name) || judge.Losses(x.truth.Truth, name) > 0 || x.judge.Emptied(name))
	})
}

// groupTroubled reports a fault at a broker of the group since an instant.
func (x *Exchange) groupTroubled(since int64) bool {
	return slices.ContainsFunc(x.serverNodes, func(name string) bool {
		return setup.IsBroker(name) && setup.GroupOf(name) == x.group() && x.truth.Troubled(name, since)
	})
}

// staysItself demands one store and nonce for an incarnation, and one name for its log until that is cut.
func (x *Exchange) staysItself(got *wire.ReadLogResponse) {
	before := x.broker.portrait
	x.broker.portrait = selfPortrait{ha.StoreID(strings.Clone(string(got.Store))), ha.StoreID(strings.Clone(string(got.Log))), got.Nonce, x.broker.changes}
	if got.Store == "" && x.steady { // a broker that recovers may not have read it
		x.Wrong("it names no store")
	}
	if before.store != "" && got.Store != "" {
		Is(x, "the store", got.Store, before.store)
	}
	if before.nonce != 0 && x.steady { // it has none while it recovers
		Is(x, "the nonce", got.Nonce, before.nonce)
	}
	if before.log != "" && before.changes == x.broker.changes && x.steady {
		Is(x, "the log's name", got.Log, before.log)
	}
}

func (x *Exchange) describesLog(got *wire.ReadLogResponse) {
	if !x.steady || x.mayBeDamaged() {
		return
	}
	x.beginsLog("the log's start", got.Min)
	Is(x, "the number of missing bytes", got.Gap, 0)
	Is(x, "the number of invalid bytes", got.Litter, 0)
	x.isBoundary("the written end", got.End)
}

// describesEpoch demands the epochs as their masters have begun them. Only a rewritten history uses a number twice.
func (x *Exchange) describesEpoch(at ha.LogOffset, got *wire.ReadLogResponse) {
	if got.EpochStart > at || got.EpochEnd != 0 && got.EpochEnd <= at {
		x.Wrong("its epoch does not hold the offset")
	}
	if x.truth.Mode() != broker.ModeController || !x.setup.Strict || !x.truth.Unscripted || x.judge.Rollbacks > 0 {
		return
	}
	Is(x, "the start of the epoch", got.EpochStart, x.judge.BeginOf(x.group(), got.Epoch))
	Is(x, "the start of the master's epoch", got.MasterStart, x.judge.BeginOf(x.group(), got.MasterEpoch))
	newest, _ := x.truth.Newest(x.group())
	x.Within("the epoch", int64(got.Epoch), Span{0, int64(newest)})
	ends := []ha.LogOffset{0}
	for later := got.Epoch + 1; later <= newest; later++ {
		ends = append(ends, x.judge.BeginOf(x.group(), later))
	}
	OneOf(x, "the end of the epoch", got.EpochEnd, ends...)
}

// givesOpinion judges what the replicas' retention rests on.
func (x *Exchange) givesOpinion() {
	got, ok := Body[wire.ExpiryOpinion](x)
	if !ok {
		return
	}
	x.Within("the clock", got.ClockMillis, x.wall())
	Is(x, "the retention time of its file", got.FileMillis, x.options().FileReservedTime.Milliseconds())
	Is(x, "the list of dates", got.Dates, storage.ParseSegmentDates(got.Dates).String())
	x.tells("the role of a master", got.Leads, Fact{x.ledEver, x.writable && x.settled()})
	OneOf(x, "the retention time of its log", got.OverrideMillis, append([]int64{0}, x.retentions...)...)
	x.tells("its recovery", got.Recovering, Maybe(!x.steady))
}

// allowsSkip demands a placeholder for a success. A refusal is left to the drill's operator, who asks until the log is whole.
func allowsSkip(x *Exchange, h *wire.SkipDamagedRequest) {
	if x.Answer.Head.Code == wire.CodeSuccess {
		x.tells("the success", true, Maybe(x.harmed() && consents(h.Consent)))
	}
}

// drawSkip gives no consent.
func drawSkip(d *Draw) wire.Frame {
	return ask(wire.ReqSkipDamaged, wire.SkipDamagedRequest{Offset: ha.LogOffset(d.logOffset())})
}

// hasStarted is the fact that a group has begun to read a topic here. A start without offsets needs a consumer.
func (x *Exchange) hasStarted(group, topic string) Fact {
	must, may := x.topicsOf(group)
	r := x.reading(group, topic)
	used := len(r.filters) > 0 || r.pops || r.reset || r.positioned
	return Fact{slices.Contains(may, topic) || used, slices.Contains(must, topic)}
}

// allowsStart leaves the age of a start to the workloads "gateway" and "application", which judge the starts that follow from it.
func allowsStart(x *Exchange, h *wire.StartRequest) {
	x.needsNode()
	x.writesAsMaster()
	got, ok := Header[wire.StartResponse](x)
	if !ok {
		return
	}
	if x.answerField("started") == "" {
		x.Malformed("it does not say whether the group has started")
	}
	ofMember := h.ClientID != ""
	started := x.hasStarted(h.ConsumerGroup, h.Topic)
	x.tells("started", got.Started, Fact{started.Ever || ofMember, started.Always && !ofMember})
	x.tells("resumed", got.Resumed, Maybe(ofMember))
	x.tells("incomplete", got.Incomplete, Maybe(ofMember))
	x.tells("the presence of an age", got.AgeMillis != 0, Maybe(got.Started))
	x.tells("the presence of the age of its offsets", got.ResumedAgeMillis != 0, Maybe(got.Resumed))
	x.Within("the age", min(got.AgeMillis, got.ResumedAgeMillis), Span{0, math.MaxInt64})
}

func allowsStartedGroups(x *Exchange, h *wire.StartRequest) {
	x.needsNode()
	x.writesAsMaster()
	got, ok := Body[wire.GroupList](x)
	if !ok {
		return
	}
	must, _ := x.groupsOf(h.Topic)
	may := slices.DeleteFunc(slices.Clone(got.GroupList), func(group string) bool { return !x.hasStarted(group, h.Topic).Ever })
	Lists(x, "the list", got.GroupList, must, may)
}

func drawStart(code int32) func(*Draw) wire.Frame {
	return func(d *Draw) wire.Frame {
		group, topic := d.subscription()
		return ask(code, wire.StartRequest{BrokerName: rarely(d, setup.GroupOf(d.Node), "other"), ConsumerGroup: group, Topic: topic})
	}
}

// begins reports whether a record of the broker's log begins at an offset.
func (x *Exchange) begins(at ha.LogOffset) bool {
	rec, damage := storage.DecodeRecord(x.log().Raw(at))
	return damage == "" && rec.Physical == at
}

// isBoundary demands that an offset lies between two records of the log, or at its end.
func (x *Exchange) isBoundary(what string, got ha.LogOffset) {
	first, end := x.tables().Range()
	if _, kept := x.firstKept(); x.harmed() || got <= max(first, kept) || got == end || int64(got)%x.setup.SegmentBytes == 0 || x.begins(got) {
		return
	}
	if padding := x.log().Raw(got); len(padding) == 0 || (int64(got)+int64(len(padding)))%x.setup.SegmentBytes != 0 {
		x.Wrong("%s is %d, where no record begins or ends", what, got)
	}
}
