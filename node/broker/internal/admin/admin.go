package admin

import (
	"cmp"
	"fmt"
	"strconv"
	"strings"

	"lockstep/node"
	"lockstep/node/broker/internal/commitlog"
	"lockstep/node/broker/internal/config"
	"lockstep/node/broker/internal/env"
	"lockstep/node/wire"
	"lockstep/storage"
)

// ServeBrokerConfig answers code 26: the settings as "key=value" lines, those that
// tools and operators ask for.
func (ad *Service) ServeBrokerConfig(_ node.Now, s node.SessionID, f *wire.Frame) {
	role := "SLAVE"
	if ad.log.IsMaster() {
		role = ad.o.BrokerRole.String()
	}
	var text strings.Builder
	for _, p := range []struct{ key, value string }{
		{"brokerName", ad.o.BrokerName},
		{"brokerClusterName", ad.o.BrokerClusterName},
		{"brokerAddr", ad.o.Address},
		{"namesrvAddr", strings.Join(ad.o.NamesrvAddr, ";")},
		{"controllerAddr", strings.Join(ad.o.ControllerAddr, ";")},
		{"enableControllerMode", strconv.FormatBool(ad.o.Mode == config.ModeController)},
		{"enableDLegerCommitLog", strconv.FormatBool(ad.o.Mode == config.ModeDLedger)},
		{"runtimeOverrides", string(ad.overrides)},
		{"brokerRole", role},
		{"flushDiskType", ad.o.FlushDiskType.String()},
		{"allAckInSyncStateSet", strconv.FormatBool(ad.o.AllAckInSyncStateSet)},
		{"inSyncReplicas", strconv.Itoa(ad.o.InSyncReplicas)},
		{"minInSyncReplicas", strconv.Itoa(ad.o.MinInSync())},
		{"totalReplicas", strconv.Itoa(ad.o.TotalReplicas)},
		{"writeLease", ad.o.WriteLease.String()},
		{"mappedFileSizeCommitLog", strconv.FormatInt(ad.o.MappedFileSizeCommitLog, 10)},
		{"maxMessageSize", strconv.Itoa(ad.o.MaxMessageSize)},
		{"traceOn", strconv.FormatBool(ad.o.TraceOn)},
		{"regionId", ad.o.RegionID},
		{"maxOffsetRows", strconv.Itoa(ad.o.MaxOffsetRows)},
		{"messageDelayLevel", string(cmp.Or(ad.o.MessageDelayLevel, config.DefaultDelayLevels))},
		{"timerWheelEnable", strconv.FormatBool(ad.o.TimerWheelEnable)},
		{"timerMaxDelaySec", strconv.FormatInt(ad.o.TimerMaxDelaySec, 10)},
		{"recallMessageEnable", strconv.FormatBool(ad.o.RecallMessageEnable)},
		{"rejectTransactionMessage", strconv.FormatBool(ad.o.RejectTransactionMessage)},
		{"defaultMessageRequestMode", ad.o.DefaultMessageRequestMode},
		{"transactionCheckMax", fmt.Sprint(ad.o.TransactionCheckMax)},
	} {
		fmt.Fprintf(&text, "%s=%s\n", p.key, p.value)
	}
	fmt.Fprintln(&text, strings.ReplaceAll(string(config.Values(ad.o, config.RuntimeKeys)), " ", "\n"))
	version := string(wire.MarshalBody(ad.metadata.State().TopicsVersion)) // each override moves it
	ad.env.Reply(s, f, wire.CodeSuccess, "", wire.EncodeExt(&wire.BrokerConfigResponse{Version: version}), []byte(text.String()))
}

// ServeRuntimeInfo answers code 28.
func (ad *Service) ServeRuntimeInfo(now node.Now, s node.SessionID, f *wire.Frame) {
	request := wire.Frame{Head: f.Head}
	ad.readEarliest(now, func(now node.Now, earliest int64) {
		ad.env.ReplyBody(s, &request, wire.KVTable{Table: ad.runtimeInfo(now, earliest)})
	})
}

// readEarliest finds the store time of the log's first record: the present one for a log that
// is empty or cannot be read now.
func (ad *Service) readEarliest(now node.Now, done func(now node.Now, earliest int64)) {
	if ad.log.Min() == ad.log.End() || ad.log.ReadsFull() {
		done(now, now.Wall)
		return
	}
	ad.log.Read(storage.Op{Kind: storage.OpRead, Off: ad.log.Min(), Max: 1}, func(now node.Now, res storage.Result) {
		earliest := now.Wall
		if rec, reason := storage.DecodeRecord(commitlog.FirstRecord(res.Bytes)); res.Err == nil && reason == "" {
			earliest = rec.StoreMillis
		}
		done(now, earliest)
	})
}

// runtimeInfo are the numbers of code 28. clusterList aborts when
// earliestMessageTimeStamp or commitLogDiskRatio is missing or no number
// (trap 47); what this broker does not measure is 0.
func (ad *Service) runtimeInfo(now node.Now, earliest int64) map[string]string {
	t := map[string]string{}
	t["getFoundTps"] = ad.rates.text(ad.rateNow(now), func(s *rateSample) int64 { return s.found })
	t["getMissTps"] = ad.rates.text(ad.rateNow(now), func(s *rateSample) int64 { return s.missed })
	t["getTotalTps"] = ad.rates.text(ad.rateNow(now), func(s *rateSample) int64 { return s.found + s.missed })
	t["putTps"] = ad.rates.text(ad.rateNow(now), func(s *rateSample) int64 { return s.put })
	t["getTransferredTps"] = ad.rates.text(ad.rateNow(now), func(s *rateSample) int64 { return s.sent })
	for _, k := range []string{"sendThreadPoolQueue", "pullThreadPoolQueue", "litePullThreadPoolQueue", "queryThreadPoolQueue", "ackThreadPoolQueue"} {
		t[k+"Size"], t[k+"HeadWaitTimeMills"] = "0", "0"
	}
	for _, k := range []string{"timerOffsetBehind", "dispatchBehindBytes", "EndTransactionQueueSize", "dispatchMaxBuffer", "remainTransientStoreBufferNumbs", "startAcceptSendRequestTimeStamp"} {
		t[k] = "0"
	}
	ad.timerInfo(now, t)
	ad.latencyInfo(now, t)
	number := func(key string, v int64) { t[key] = strconv.FormatInt(v, 10) }
	t["brokerVersionDesc"] = "V5_3_3"
	number("brokerVersion", env.BrokerVersion)
	number("queryThreadPoolQueueCapacity", int64(ad.o.MaxDiskReads))
	t["brokerActive"] = strconv.FormatBool(ad.log.IsMaster())
	ratio := strconv.FormatFloat(ad.store.Usage().Ratio(), 'f', 4, 64)
	t["commitLogDiskRatio"], t["consumeQueueDiskRatio"] = ratio, ratio
	number("earliestMessageTimeStamp", earliest)
	number("bootTimestamp", ad.bootMillis(now))
	t["runtime"] = runtimeText(int64(now.Mono.Sub(ad.bootTime).Seconds()))
	number("sendThreadPoolQueueSize", int64(ad.log.Waiting()))
	number("sendThreadPoolQueueCapacity", int64(ad.o.MaxWaiters))
	number("pullThreadPoolQueueSize", int64(ad.log.ReadsWaiting()))
	number("pullThreadPoolQueueCapacity", int64(ad.o.MaxDiskReads))
	number("putMessageTimesTotal", ad.produce.Sent().Sends)
	number("putMessageFailedTimes", ad.produce.Sent().SendsRefused)
	number("putMessageSizeTotal", ad.produce.Sent().SendBytes)
	number("putMessageAverageSize", ad.produce.Sent().SendBytes/max(ad.produce.Sent().Sends, 1))
	number("pageCacheLockTimeMills", ad.env.DiskSilence().Milliseconds())
	if waited := ad.produce.LongestWait(now.Mono); waited > 0 {
		number("sendThreadPoolQueueHeadWaitTimeMills", waited.Milliseconds())
	}
	t["commitLogDirCapacity"] = fmt.Sprintf("Total : %d MiB, Free : %d MiB.", ad.store.Usage().Total>>20, ad.store.Usage().Free>>20)
	ad.noteDay(now)
	number("msgPutTotalYesterdayMorning", ad.days.yesterday.put)
	number("msgGetTotalYesterdayMorning", ad.days.yesterday.sent)
	number("msgPutTotalTodayMorning", ad.days.today.put)
	number("msgGetTotalTodayMorning", ad.days.today.sent)
	number("msgPutTotalTodayNow", ad.produce.Sent().Sends)
	number("msgGetTotalTodayNow", ad.consume.Served().Pulled)
	number("commitLogMinOffset", int64(ad.log.Min()))
	number("commitLogMaxOffset", int64(ad.log.End()))
	number(wire.InfoInvisibleRecords, ad.log.Invisible())
	number("remainHowManyDataToCommit", 0)
	number("remainHowManyDataToFlush", int64(ad.log.End()-ad.log.Durable()))
	return t
}

// bootMillis is the wall time of the start, computed backwards because only
// differences of the monotonic clock mean anything.
func (ad *Service) bootMillis(now node.Now) int64 {
	return now.Wall - now.Mono.Sub(ad.bootTime).Milliseconds()
}

// runtimeText is RocketMQ's spelling of a run time.
func runtimeText(seconds int64) string {
	return fmt.Sprintf("[ %d days, %d hours, %d minutes, %d seconds ]", seconds/86400, seconds/3600%24, seconds/60%60, seconds%60)
}
