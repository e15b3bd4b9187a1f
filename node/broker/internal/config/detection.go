package config

import "time"

const (
	// detectionTime is the silence after which a member is suspected, unless a time is set.
	detectionTime = 1500 * time.Millisecond
	// detectionBeats is how many heartbeats fit into that time.
	detectionBeats = 6
)

// deriveTimes shortens the times of failure detection that were not chosen, in proportion to
// those that were. No time grows, so options that were valid stay valid.
func (o *Options) deriveTimes(chosen func(key string) bool) {
	if o.WriteLease == LeaseOff && !o.AllAckInSyncStateSet {
		return // a false suspicion could lose acknowledged messages
	}
	if !chosen("controllerHeartBeatTimeoutMills") {
		if !chosen("maxHeartbeatTimeoutMillis") {
			o.MaxHeartBeatTimeout = o.ControllerHeartBeatTimeout
		}
		timeout := detectionTime
		if chosen("brokerHeartbeatInterval") {
			timeout = max(timeout, detectionBeats*o.BrokerHeartbeatInterval)
		}
		o.ControllerHeartBeatTimeout = min(o.ControllerHeartBeatTimeout, timeout)
	}
	beat := max(o.ControllerHeartBeatTimeout/detectionBeats, time.Millisecond).Truncate(time.Millisecond)
	if !chosen("brokerHeartbeatInterval") {
		o.BrokerHeartbeatInterval = min(o.BrokerHeartbeatInterval, beat)
	}
	if !chosen("haSuspectSlaveMillis") && !chosen("haMaxTimeSlaveNotCatchup") {
		o.HASuspectSlave = o.ControllerHeartBeatTimeout
	}
	if o.HASuspectSlave > 0 {
		beat = max(min(beat, o.HASuspectSlave/detectionBeats), time.Millisecond)
	}
	if !chosen("haSendHeartbeatInterval") {
		o.HASendHeartbeatInterval = min(o.HASendHeartbeatInterval, beat)
	}
}
