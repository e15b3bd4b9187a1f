package model

import (
	"bytes"
	"cmp"
	"slices"
	"strconv"
	"strings"
	"time"

	"lockstep/internal/ha"
	"lockstep/internal/properties"
	"lockstep/node/broker"
	"lockstep/node/wire"
	"lockstep/scenarios/internal/harness/judge"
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
	x.isBoundary(what, got)
}

// beginsLog demands the start of the oldest segment. A slave that has copied a log begins where that did.
func (x *Exchange) beginsLog(what string, got ha.LogOffset) {
	if int64(got)%x.setup.SegmentBytes != 0 {
		x.Malformed("%s is %d, where no segment begins", what, got)
	}
	if least, most := x.firstKept(); x.steady && !x.mayBeDamaged() {
		x.Within(what, int64(got), Span{int64(least), int64(most)})
	}
}

func allowsExpiry(x *Exchange) {
	// Retention waits only if there is a segment to delete, or for a checkpoint that the replicas have yet to confirm.
	hasOldSegment := int64(x.to) >= x.setup.SegmentBytes/2
	stepped := judge.Faults(x.truth.Truth).Clocks(x.Answered, setup.IsBroker).Wall > time.Minute
	expires := x.options().FileReservedTime < time.Hour || len(x.retentions) > 0 || x.guarded() || stepped
	x.RefusesIf(Maybe(hasOldSegment && (expires || !x.settled()) || !x.steady || !x.Calm(x.name, x.Asked)), wire.CodeSystemError, "")
	x.Succeeded()
}

func noteSettings(x *Exchange) {
	var o broker.Options
	if changes, err := properties.Parse("", x.Request.Body); err == nil && changes.Bind(&o) == nil && o.FileReservedTime != 0 {
		x.retentions = append(x.retentions, o.FileReservedTime.Milliseconds())
	}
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

// shownKeys are the options that a broker shows beside those that can change at run time, in the spelling of its file.
var shownKeys = []string{
	"brokerName", "brokerClusterName", "flushDiskType", "allAckInSyncStateSet", "inSyncReplicas", "totalReplicas", "writeLease",
	"mappedFileSizeCommitLog", "maxMessageSize", "traceOn", "regionId", "maxOffsetRows", "timerWheelEnable", "timerMaxDelaySec",
	"recallMessageEnable", "rejectTransactionMessage", "defaultMessageRequestMode", "transactionCheckMax",
}

func allowsSettings(x *Exchange) {
	head, ok := Header[wire.BrokerConfigResponse](x)
	if !ok {
		return
	}
	OneOf(x, "the version", promise.FromJSON[wire.DataVersion](head.Version), x.versions(promise.TopicsVersionRow)...)
	got := sortedSet(strings.Split(strings.TrimSpace(string(x.Answer.Body)), "\n"))
	overrides, keys := x.values(promise.OverridesRow), slices.Concat(shownKeys, broker.RuntimeKeys())
	var want []string
	for i, o := range x.settings() {
		want = append(properties.FormatSome(o, func(key string) bool { return slices.Contains(keys, key) }),
			"brokerAddr="+o.Address,
			"namesrvAddr="+strings.Join(o.NamesrvAddr, ";"),
			"controllerAddr="+strings.Join(o.ControllerAddr, ";"),
			"enableControllerMode="+strconv.FormatBool(o.Mode == broker.ModeController),
			"enableDLegerCommitLog="+strconv.FormatBool(o.Mode == broker.ModeDLedger),
			"runtimeOverrides="+overrides[i],
			"minInSyncReplicas="+strconv.Itoa(o.MinInSync()),
			"messageDelayLevel="+cmp.Or(string(o.MessageDelayLevel), rocketMQDelays),
			"brokerRole="+x.asMaster().BrokerRole.String())
		if x.epoch == 0 && (!x.ledEver || slices.Contains(got, slaveRole)) {
			want[len(want)-1] = slaveRole
		}
		if slices.Equal(got, sortedSet(want)) {
			return
		}
	}
	Lists(x, "the configuration", got, want, nil)
}

const (
	slaveRole      = "brokerRole=SLAVE"
	rocketMQDelays = "1s 5s 10s 30s 1m 2m 3m 4m 5m 6m 7m 8m 9m 10m 20m 30m 1h 2h"
)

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
