package broker

import (
	"fmt"
	"slices"
	"strings"

	"lockstep/internal/health"
	"lockstep/node"
	"lockstep/node/broker/internal/monitor"
	"lockstep/node/wire"
	"lockstep/node/wire/acl"
	"lockstep/storage"
)

// ShowWarnings sets the warnings that lockstep admin doctor repeats. They must hold no secret.
func (b *Broker) ShowWarnings(warnings []string) { b.monitor.warnings = warnings }

// serveNotices answers with the broker's warnings and, as master, with all parked messages.
func (b *Broker) serveNotices(_ node.Now, s node.SessionID, f *wire.Frame) {
	warnings := slices.Concat(b.monitor.warnings, b.monitor.unread.Warnings(b.env.Now.Mono), b.log.Scrub.Warnings())
	if n := b.repair.Stats().Undelivered; n > 0 {
		warnings = append(warnings, fmt.Sprintf("since its start it has cut %d messages from its log, which no consumer gets: lockstep store salvaged lists them", n))
	}
	for _, group := range b.consume.GroupsWithSharedIDs() {
		warnings = append(warnings, sharedIDWarning(group))
	}
	b.answerNotices(s, f, "", append(warnings, b.consume.FilterWarnings()...))
}

// serveGroupNotices answers with what concerns one consumer group.
func (b *Broker) serveGroupNotices(_ node.Now, s node.SessionID, f *wire.Frame) {
	var h wire.ConsumerGroupRequest
	if !b.env.Header(s, f, &h) {
		return
	}
	if h.ConsumerGroup == "" {
		b.env.Reject(s, f, wire.CodeInvalidParameter, "consumerGroup is empty")
		return
	}
	var warnings []string
	if b.consume.SharesID(h.ConsumerGroup) {
		warnings = []string{sharedIDWarning(h.ConsumerGroup)}
	}
	if warning := b.consume.FilterWarning(h.ConsumerGroup); warning != "" {
		warnings = append(warnings, warning)
	}
	b.answerNotices(s, f, strings.Clone(h.ConsumerGroup), warnings)
}

func sharedIDWarning(group string) string {
	return "consumers of group " + group + " share a client id, so they read the same queues: give each its own instanceName"
}

func (b *Broker) answerNotices(s node.SessionID, f *wire.Frame, group string, warnings []string) {
	request, caller := wire.Frame{Head: f.Head}, f.Caller
	answer := func(n health.Notices) {
		n.Warnings = warnings
		if group == "" {
			n.Refusals, n.NearlyFull = b.env.Unseen.Recent(b.env.Now.Mono), health.NearlyFull(b.tables())
		}
		b.env.Reply(s, &request, wire.CodeSuccess, "", nil, n.Encode())
	}
	if !b.role.Serving() {
		answer(health.Notices{})
		return
	}
	visible := func(topic string) bool {
		return group == "" || strings.HasSuffix(topic, "%"+group) || acl.May(caller, acl.Sub|acl.Get, topic)
	}
	query := monitor.ParkedQuery{Source: b.usageSource(), Readers: &b.consume, Level: b.replog.GroupLevel(), Permission: b.o.BrokerPermission,
		Group: group, Visible: visible}
	query.Run(func(n health.Notices) {
		open := b.pending.Count(storage.HalfQueue)
		if producers := b.transactions.Unasked(); producers != "" && group == "" && open > 0 {
			n.Parked = append(n.Parked, health.Parked{Reason: health.ParkedNoProducer, Group: producers, Messages: open})
		}
		answer(n)
	})
}
