package broker

import (
	"fmt"
	"time"

	"lockstep/internal/event"
	"lockstep/internal/ha"
	"lockstep/node"
	"lockstep/node/wire"
)

// notice is what a notice of an election (code 1008) said that is not settled yet; at
// 0 there is none.
type notice struct {
	view view
	at   node.Time // it came
}

const (
	// noticePatience is how long the controllers have for an answer to what a notice
	// made this broker ask; without one the notice is believed as it is.
	noticePatience = 500 * time.Millisecond
	// maxNoticeJump bounds how far the epoch of a notice may lie above what controllers
	// have answered.
	maxNoticeJump = 64
)

// roleNotice takes a notice: a hint, sent once and one-way. The port takes them from
// anybody, and an epoch that was believed cannot be given back, so a notice first
// makes this broker ask the controllers, whose record overrules it. Only where they
// do not answer it counts alone. The error is what is wrong with the frame itself.
func (b *Broker) roleNotice(f *wire.Frame) error {
	var h wire.RoleChanged
	var body wire.SyncStateSetBody
	if err := f.Header(&h); err != nil {
		return err
	}
	if err := wire.UnmarshalBody(f.Body, &body); err != nil {
		return err
	}
	if h.BrokerName != "" && h.BrokerName != b.o.BrokerName {
		return fmt.Errorf("the notice is for group %q, this broker is of %s", h.BrokerName, b.o.BrokerName)
	}
	if h.MasterEpoch <= 0 {
		return fmt.Errorf("masterEpoch %d: a notice names the epoch of an election, from 1", h.MasterEpoch)
	}
	b.takeNotice(&h, body)
	return nil
}

func (b *Broker) takeNotice(h *wire.RoleChanged, body wire.SyncStateSetBody) {
	body.SyncStateSetEpoch = max(body.SyncStateSetEpoch, h.SyncStateSetEpoch)
	v := viewOf(h.MasterBrokerID, h.MasterAddress, h.MasterEpoch, body, h.MasterView)
	g := &b.reg
	switch {
	case v.epoch < b.highest:
	case v.minInSync < 0 || v.minInSync > maxReplicas:
		b.emit(event.Event{Kind: event.RequestRefused, Epoch: v.epoch, Broker: v.master,
			Text: fmt.Sprintf("a notice of minInSyncReplicas %d is not believed: 0 to %d; asking the controllers", v.minInSync, maxReplicas)})
		g.pollNow()
	case v.epoch > max(g.told, b.role.epoch)+maxNoticeJump || v.setEpoch > b.view.setEpoch+maxNoticeJump:
		b.emit(event.Event{Kind: event.RequestRefused, Epoch: v.epoch, SetEpoch: v.setEpoch, Broker: v.master,
			Text: fmt.Sprintf("a notice of epoch %d and set epoch %d is not believed, the controllers told of %d and %d: asking them", v.epoch, v.setEpoch, g.told, b.view.setEpoch)})
		g.pollNow()
	case v.epoch == b.view.epoch:
		if v.disputes(&b.view) {
			b.believe(v) // which says so
		} else if v.setEpoch > b.view.setEpoch {
			g.pollNow() // a set is what its master was answered, or the record says
		}
	case g.notice.at == 0 || v.epoch > g.notice.view.epoch:
		g.notice = notice{v, max(b.now.Mono, 1)}
		g.pollNow()
	}
}

// settleNotice believes a notice that no controller has spoken to.
func (b *Broker) settleNotice() {
	n := &b.reg.notice
	if n.at == 0 || b.now.Mono < n.at.Add(noticePatience) {
		return
	}
	v := n.view
	*n = notice{}
	b.believe(v)
}

// noticeDeadline is when settleNotice has something to do.
func (b *Broker) noticeDeadline() node.Time {
	if b.reg.notice.at == 0 {
		return node.Never
	}
	return b.reg.notice.at.Add(noticePatience)
}

// believeAnswer takes into account what a controller answered.
func (b *Broker) believeAnswer(v view) {
	b.reg.told = max(b.reg.told, v.epoch)
	b.reg.learnLevel(v.level)
	b.believe(v)
}

// disputes reports whether both name a master for one epoch, and not the same.
func (v *view) disputes(old *view) bool {
	return v.epoch == old.epoch && v.master != old.master && v.master != ha.NoBroker && old.master != ha.NoBroker
}
