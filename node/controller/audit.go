package controller

import (
	"slices"
	"strings"

	"lockstep/internal/event"
	"lockstep/internal/feature"
	"lockstep/node"
	"lockstep/node/wire"
	"lockstep/node/wire/acl"
)

const (
	// maxAudit bounds the records with a risk, and apart from them those without.
	maxAudit = 256
	// maxAuditName bounds a record's user, address and action, in bytes.
	maxAuditName = 96
)

// audited applies a command and records it in one log entry, so that neither exists alone.
type audited struct {
	record wire.AuditRecord
	inner  command // nil records an action that changes no replicated state
}

func (c *audited) kind() commandKind    { return kindAudited }
func (c *audited) needs() feature.Level { return feature.Operations }

func (c *audited) put(w *writer) {
	w.auditRecord(&c.record)
	if c.inner != nil {
		w.b = append(w.b, encodeCommand(origin{}, c.inner)...)
	}
}

func readAudited(r *reader) *audited {
	c := &audited{record: r.auditRecord()}
	switch {
	case r.Err != nil || len(r.Rest) == 0:
	case len(r.Rest) > 1 && commandKind(r.Rest[1]) == kindAudited:
		r.Fail()
	default:
		_, c.inner, r.Err = decodeCommand(r.Rest)
		r.Rest = nil
	}
	return c
}

func (c *audited) apply(s *State) (out outcome) {
	if c.inner != nil {
		out = c.inner.apply(s)
	}
	if !out.ok() {
		return out
	}
	s.appendAudit(c.record)
	return out.with(auditEvent(&c.record))
}

func auditEvent(r *wire.AuditRecord) event.Event {
	return event.Event{Kind: event.Audited, Text: r.Action + " " + r.Target + " by " + r.User}
}

// unwrap returns cmd without its audit record.
func unwrap(cmd command) command {
	if a, ok := cmd.(*audited); ok {
		return a.inner
	}
	return cmd
}

// appendAudit adds a record. Routine actions never push out one that could lose data.
func (s *State) appendAudit(r wire.AuditRecord) {
	s.Audit = append(s.Audit, r)
	alike := 0
	for i := len(s.Audit) - 1; i >= 0; i-- {
		if (s.Audit[i].Risk == "") != (r.Risk == "") {
			continue
		}
		if alike++; alike > maxAudit {
			s.Audit = slices.Delete(s.Audit, i, i+1)
		}
	}
}

func (w *writer) auditRecord(r *wire.AuditRecord) {
	w.int(r.UnixMillis)
	for _, s := range []string{r.User, r.From, r.Action, r.Target, r.Reason, r.Risk} {
		w.text(s)
	}
}

func (r *reader) auditRecord() wire.AuditRecord {
	return wire.AuditRecord{UnixMillis: r.Int(), User: r.text(), From: r.text(), Action: r.text(), Target: r.text(), Reason: r.text(), Risk: r.text()}
}

func clip(s string, limit int) string { return strings.ToValidUTF8(s[:min(len(s), limit)], "") }

func requester(id node.SessionID, f *wire.Frame) *read {
	return &read{session: id, frame: f, kind: f.Head.Code}
}

// auditRecord describes an action that r asks for.
func (c *Controller) auditRecord(now node.Now, r *read, k wire.Consent, action, target string) wire.AuditRecord {
	record := wire.AuditRecord{UnixMillis: now.Wall, User: clip(acl.UserName(r.frame), maxAuditName),
		Action: clip(action, maxAuditName), Target: clip(target, maxText), Reason: clip(k.Reason, wire.MaxReasonBytes)}
	if r.frame.Caller == nil && k.Login != "" {
		record.User = clip(k.Login, maxAuditName/2) + " (unverified)"
	}
	if s := c.sessions[r.session]; s != nil {
		record.From = clip(s.addr, maxAuditName)
	}
	return record
}

// accepted adds the risk to the record, or refuses a request that does not accept it.
func (c *Controller) accepted(r *read, k wire.Consent, record *wire.AuditRecord, risk string) bool {
	switch {
	case !c.mayLoseData(r):
	case !k.AcceptLoss || strings.TrimSpace(k.Reason) == "":
		c.reply(r.session, r.frame, answer{code: wire.CodeLossNotAccepted, remark: risk})
	default:
		record.Risk = clip(risk, maxText)
		return true
	}
	return false
}

func (c *Controller) mayLoseData(r *read) bool {
	ok := acl.Holds(r.frame, acl.DataLoss)
	if !ok {
		c.refuse(r.session, r.frame, wire.CodeNoPermission, "this action can lose data, and user %s lacks the right to that (clusterPerm: LoseData in aclFile)", acl.UserName(r.frame))
	}
	return ok
}

// upgraded refuses a request whose command an older controller could not read.
func (c *Controller) upgraded(r *read) bool {
	if c.state.Level < feature.Operations {
		c.refuse(r.session, r.frame, wire.CodeInvalidRequest, "this needs feature level %d and the controllers are at %d: run the current version on all of them, without holdFeatureLevel", feature.Operations, c.state.Level)
	}
	return c.state.Level >= feature.Operations
}

// withAudit attaches the record if the controllers can store it.
func (c *Controller) withAudit(cmd command, record wire.AuditRecord) command {
	if c.state.Level < feature.Operations {
		return cmd
	}
	return &audited{record, cmd}
}

func (c *Controller) auditRequest(_ node.Now, id node.SessionID, f *wire.Frame) {
	if c.phase != phaseMember {
		c.notLeader(id, f)
		return
	}
	c.reply(id, f, answer{body: wire.MarshalBody(wire.AuditLog{Records: c.state.Audit})})
}

func (c *Controller) appendAuditRequest(now node.Now, id node.SessionID, f *wire.Frame) {
	var h wire.AuditNote
	r := requester(id, f)
	if !c.decode(id, f, &h) || !c.upgraded(r) {
		return
	}
	if record := c.auditRecord(now, r, h.Consent, h.Action, h.Target); c.accepted(r, h.Consent, &record, h.Risk) {
		c.propose(now, &audited{record: record}, r)
	}
}
