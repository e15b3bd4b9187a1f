package model

import (
	"bytes"
	"encoding/json"
	"slices"
	"strconv"
	"strings"

	"lockstep/internal/ha"
	"lockstep/internal/health"
	"lockstep/internal/properties"
	"lockstep/node/broker"
	"lockstep/node/wire"
	"lockstep/scenarios/internal/harness/promise"
	"lockstep/scenarios/internal/harness/setup"
)

// endsLog demands the end of the log as the broker has it in memory. Padding may follow the last record.
func (x *Exchange) endsLog(what string, got ha.LogOffset) {
	_, end := x.tables().Range()
	x.SkipIf(x.harmed())
	if int64(got)%x.setup.SegmentBytes != 0 || got < x.from || int64(got) > int64(end)+x.setup.SegmentBytes {
		x.Within(what, int64(got), Span{int64(x.from), int64(end)})
	}
}

func allowsHealth(x *Exchange) {
	var got health.Broker
	if !x.Succeeded() {
		return
	}
	Is(x, "the error of its body", json.Unmarshal(x.Answer.Body, &got), nil)
	o := x.options()
	Is(x, "the group", got.Group, x.group())
	Is(x, "the mode", string(got.Mode), x.truth.Mode().String())
	Is(x, "the role of a learner", got.Learner, o.AsyncLearner)
	x.tells("the role of a master", got.Master != nil, x.leads())
	x.endsLog("the log's end", got.End)
	if x.epoch == 0 || got.Master == nil {
		return
	}
	if x.truth.Mode() != broker.ModeClassic { // a classic master has the id 0
		Is(x, "the id", got.ID, x.truth.ID(x.name))
	}
	Is(x, "the epoch", got.Epoch, x.epoch)
	if o.Mode == broker.ModeController {
		Lists(x, "the list of controllers", got.Controllers, o.ControllerAddr, nil)
	}
	x.tells("the refusal of writes", got.Master.Refusal != "", Maybe(!x.writable))
	x.tells("the damage of the store", got.Damage != "" || got.Suspect || got.MissesFiles || got.Unlinked || got.Moved, Maybe(x.harmed()))
}

// allowsUsage judges the lists of the largest topics and of the subscriptions.
func allowsUsage(x *Exchange) {
	var got health.Usage
	if !x.Succeeded() {
		return
	}
	Is(x, "the error of its body", json.Unmarshal(x.Answer.Body, &got), nil)
}

func allowsLogRead(x *Exchange, h *wire.ReadLogRequest) {
	x.SkipIf(x.Answer.Head.Code != wire.CodeSuccess && (x.guarded() || !x.AllCalm(x.Asked)))
	got, ok := Header[wire.ReadLogResponse](x)
	if !ok {
		return
	}
	if x.epoch != 0 {
		Is(x, "the master's epoch", got.MasterEpoch, x.epoch)
	}
	if h.Expiry || got.Salvaged || h.SearchEnd > h.Offset || len(x.Answer.Body) == 0 || !x.steady {
		return
	}
	stored := x.truth.Cached(x.group(), x.truth.ID(x.name), h.Offset, len(x.Answer.Body))
	Is(x, "the equality of its bytes and the log's", stored == nil || bytes.Equal(stored, x.Answer.Body) || x.judge.Forged != nil, true)
}

// allowsSkip leaves a refusal to the operator of the drill, who repeats the request until the log is whole.
func allowsSkip(x *Exchange) {
	x.SkipIf(x.Answer.Head.Code != wire.CodeSuccess)
	x.tells("the success", true, Maybe(x.harmed()))
}

// allowsPeerQuestion demands that a master answers another broker group's. The workloads "gateway" and "application"
// judge the starts that follow from its answer.
func allowsPeerQuestion(x *Exchange, _ *wire.StartRequest) {
	x.writesAsMaster()
	x.Succeeded()
}

func allowsExpiry(x *Exchange) {
	// Retention waits only if there is a segment to delete.
	x.RefusesIf(Maybe(int64(x.to) >= x.setup.SegmentBytes/2 || x.epoch == 0 || !x.Calm(x.name, x.Asked)), wire.CodeSystemError, "")
	x.Succeeded()
}

func allowsSettingsUpdate(x *Exchange) {
	x.writesAsMaster()
	x.RefusesIf(Fact{x.guarded() || bytes.Contains(x.Request.Body, []byte(fixedKey)), bytes.Contains(x.Request.Body, []byte(fixedKey))},
		wire.CodeNoPermission, "the key cannot change at run time")
	x.RefusesIf(Known(len(x.Request.Body) == 0 || bytes.HasSuffix(x.Request.Body, []byte(noNumber))).Or(Maybe(x.guarded())),
		wire.CodeInvalidParameter, "the change is illegal")
	x.Succeeded()
}

const (
	fixedKey = "brokerName="
	noNumber = "=many"
)

// drawSettingsUpdate makes only mistakes. The workload "tables" changes settings.
func drawSettingsUpdate(d *Draw) wire.Frame {
	return wire.NewRequest(wire.ReqUpdateBrokerConfig, 0, nil, []byte(setup.Pick(d.Rnd, fixedKey+"other", "maxMsgsNumBatch"+noNumber)))
}

// allowsSettings compares the keys that have one spelling with the broker's options.
func allowsSettings(x *Exchange) {
	head, ok := Header[wire.BrokerConfigResponse](x)
	if !ok {
		return
	}
	OneOf(x, "the version", promise.FromJSON[wire.DataVersion](head.Version), x.versions(promise.TopicsVersionRow)...)
	lines := strings.Split(string(x.Answer.Body), "\n")
	for _, key := range []string{
		"brokerName", "brokerClusterName", "maxMessageSize", "traceOn", "flushDiskType", "allAckInSyncStateSet", "timerWheelEnable",
		"autoCreateTopicEnable", "autoCreateSubscriptionGroup", "brokerPermission", "defaultTopicQueueNums", "maxMsgsNumBatch", "slaveReadEnable",
	} {
		if !slices.ContainsFunc(x.settings(), func(o *broker.Options) bool {
			return slices.Contains(lines, properties.FormatSome(o, func(k string) bool { return k == key })[0])
		}) {
			x.Wrong("it lacks the broker's value of %s", key)
		}
	}
	x.tells("the role of a slave", slices.Contains(lines, "brokerRole=SLAVE"), Maybe(x.epoch == 0))
}

func allowsRuntimeInfo(x *Exchange) {
	got, ok := Body[wire.KVTable](x)
	if !ok {
		return
	}
	number := func(key string) int64 {
		n, err := strconv.ParseFloat(got.Table[key], 64)
		Is(x, "the error of "+key, err, nil)
		return int64(n)
	}
	number("commitLogDiskRatio") // mqadmin's clusterList ends without these two
	number("earliestMessageTimeStamp")
	x.endsLog("commitLogMaxOffset", ha.LogOffset(number("commitLogMaxOffset")))
	least, most := x.firstKept()
	x.Within("commitLogMinOffset", number("commitLogMinOffset"), Span{int64(least), int64(most)})
	x.tells("brokerActive", got.Table["brokerActive"] == "true", Fact{true, x.epoch != 0})
}

func allowsDelayOffsets(x *Exchange) {
	if got, ok := Body[wire.DelayOffsets](x); ok {
		Is(x, "the number of offsets", len(got.OffsetTable), 0)
		Is(x, "the version", got.DataVersion, wire.DataVersion{})
	}
}

func allowsReplicationAddress(x *Exchange) {
	x.RefusesIf(x.leads().Not(), wire.CodeSystemError, "the broker is no master")
	if got, ok := Header[wire.ExchangeHAInfo](x); ok {
		Is(x, "the addresses", got.MasterAddress+" "+got.MasterHAAddress, x.options().Address+" "+x.options().HAAddress)
		x.Within("the durable offset", int64(got.MasterFlushOffset), Span{0, int64(x.to) + x.setup.SegmentBytes})
	}
}

func allowsReplicationStatus(x *Exchange) {
	got, ok := Body[wire.HARuntimeInfo](x)
	if !ok {
		return
	}
	x.tells("the role of a master", got.Master, x.leads())
	x.endsLog("the log's end", got.MasterCommitLogMaxOffset)
	x.Within("the number of slaves in sync", int64(got.InSyncSlaveNums), Span{-1, int64(x.setup.Brokers() - 1)})
	for _, c := range got.Connections {
		Is(x, "a slave's lag", c.Diff, int64(got.MasterCommitLogMaxOffset-c.SlaveAckOffset))
		x.Within("a slave's offset", int64(c.SlaveAckOffset), Span{0, int64(got.MasterCommitLogMaxOffset)})
	}
}

func allowsEpochs(x *Exchange) {
	got, ok := Body[wire.EpochCache](x)
	if !ok {
		return
	}
	Is(x, "the group", got.ClusterName+" "+got.BrokerName, setup.ClusterName+" "+x.group())
	x.endsLog("the log's end", got.MaxOffset)
	if x.epoch == 0 || x.truth.Mode() != broker.ModeController {
		return
	}
	Is(x, "the id", got.BrokerID, x.truth.ID(x.name))
	start := x.judge.BeginOf(x.group(), x.epoch)
	if past := x.truth.Past(x.group(), got.BrokerID, start); past != nil || start == 0 {
		want := wire.NewEpochCache(append(past, ha.EpochStart{Epoch: x.epoch, Start: start}), 0).EpochList
		if x.began() > 0 || len(x.broker.expiries) > 0 { // the oldest may have gone
			want = want[max(0, len(want)-max(len(got.EpochList), 1)):]
			x.SkipIf(len(got.EpochList) > len(want))
		}
		OneOf(x, "the list of epochs", got.EpochList, want)
	}
}

// allowsLeaderSwitch leaves the outcome of a switch in DLedger mode to the judges of Raft.
func allowsLeaderSwitch(x *Exchange) {
	x.SkipIf(x.Answer.Head.Code != wire.CodeSuccess)
	x.tells("the success", true, Known(x.truth.Mode() == broker.ModeDLedger))
}

func allowsRoleNotice(x *Exchange) {
	x.SkipIf(x.guarded())
	x.Succeeded()
}
