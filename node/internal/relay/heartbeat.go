package relay

import (
	"bytes"
	"slices"
	"strings"
	"time"

	"lockstep/node"
	"lockstep/node/wire"
)

const (
	maxHeartbeatBytes = 1 << 20           // a larger one is passed on and not saved
	heartbeatLifetime = 120 * time.Second // brokers forget a silent client after this
)

// heartbeat is a client's last full heartbeat, less the groups that it has left since.
type heartbeat struct {
	head  wire.Head
	data  *wire.HeartbeatData
	bytes int64
	seen  node.Time // of the last heartbeat of either form
	// signed is replayed in place of data, which cannot be signed here: the heartbeat as it
	// came, then the requests by which the client left groups.
	signed []wire.Frame
}

func (h *heartbeat) live(now node.Time) bool {
	return h.data != nil && now.Sub(h.seen) < heartbeatLifetime
}

// changesMembership reports a heartbeat or its end. A signed one-way end has no answer to wait for,
// and each broker checks it in the replay.
func changesMembership(f *wire.Frame) bool {
	if f.Head.Code == wire.ReqUnregisterClient {
		return !f.Head.Oneway() || !f.Signed()
	}
	return f.Head.Code == wire.ReqHeartbeat
}

// countsAsMembership reports whether an answered request may change a signed replay. A heartbeat
// needs a broker's success. A client that leaves during an outage must not be replayed, so its
// signed request counts unless it is denied.
func (t *tunnel) countsAsMembership(q *request, answer int32) bool {
	leaves := q.frame.Head.Code == wire.ReqUnregisterClient && q.frame.Signed() && answer != wire.CodeNoPermission
	newestSuccess := answer == wire.CodeSuccess && q.seq >= t.membershipSeq
	if !newestSuccess && !leaves {
		return false
	}
	t.membershipSeq = max(t.membershipSeq, q.seq)
	return true
}

// trackMembership follows codes 34 and 35. Malformed ones are for the broker to refuse.
func (t *tunnel) trackMembership(f *wire.Frame) {
	switch saved := t.heartbeat.data; {
	case f.Head.Code == wire.ReqHeartbeat && t.target.Group != "":
		t.saveHeartbeat(f)
	case f.Head.Code == wire.ReqUnregisterClient && saved != nil:
		var h wire.UnregisterClientRequest
		if f.Header(&h) == nil && h.ClientID == saved.ClientID {
			groups := len(saved.ConsumerDataSet) + len(saved.ProducerDataSet)
			saved.ConsumerDataSet = slices.DeleteFunc(saved.ConsumerDataSet, func(d wire.ConsumerData) bool { return d.GroupName == h.ConsumerGroup })
			saved.ProducerDataSet = slices.DeleteFunc(saved.ProducerDataSet, func(d wire.ProducerData) bool { return d.GroupName == h.ProducerGroup })
			if t.heartbeat.signed != nil && len(saved.ConsumerDataSet)+len(saved.ProducerDataSet) < groups {
				t.saveSigned(f)
			}
		}
	}
}

func (t *tunnel) saveHeartbeat(f *wire.Frame) {
	h, data, size := &t.heartbeat, &wire.HeartbeatData{}, sizeOf(f)
	if size <= maxHeartbeatBytes && (wire.UnmarshalRequest(f.Body, data) != nil || data.ClientID == "") {
		return
	}
	if data.WithoutSub && h.data != nil && data.HeartbeatFingerprint == h.data.HeartbeatFingerprint {
		h.seen = t.relay.now
		return
	}
	t.charge(-h.bytes)
	*h = heartbeat{}
	if size <= maxHeartbeatBytes && !data.WithoutSub && t.fits(size) {
		head := wire.Head{Code: wire.ReqHeartbeat, Flag: wire.FlagOneway, Language: strings.Clone(f.Head.Language), Version: f.Head.Version, Sealed: f.Head.Sealed}
		*h = heartbeat{head, data, size, t.relay.now, nil}
		t.charge(size)
		if f.Signed() {
			t.saveSigned(f)
		}
	}
}

// saveSigned adds a request to the replay. If it does not fit, nothing is replayed.
func (t *tunnel) saveSigned(f *wire.Frame) {
	h, size := &t.heartbeat, sizeOf(f)
	if !t.fits(size) {
		t.charge(-h.bytes)
		*h = heartbeat{}
		return
	}
	saved := wire.Frame{Head: h.head, Body: bytes.Clone(f.Body)}
	saved.Head.Code, saved.Head.Remark = f.Head.Code, t.from
	for _, field := range f.Head.Ext {
		saved.Head.Ext.Set(strings.Clone(field.Key), strings.Clone(field.Value))
	}
	h.signed, h.bytes = append(h.signed, saved), h.bytes+size
	t.charge(size)
}

// replayHeartbeat registers the client on a new connection, ahead of its pulls.
func (t *tunnel) replayHeartbeat() {
	if h := &t.heartbeat; h.live(t.relay.now) && t.client != 0 {
		for _, f := range h.signed {
			t.replay(f)
		}
		if h.signed == nil {
			t.replay(wire.Frame{Head: h.head, Body: wire.MarshalBody(h.data)})
		}
	}
}

func (t *tunnel) replay(f wire.Frame) {
	f.Head.Sealed = t.seals(&f)
	t.relay.out.Send(t.upstream, f)
}
