package promise

import (
	"cmp"
	"slices"
	"strconv"
	"strings"

	"lockstep/node/wire"
	"lockstep/node/wire/acl"
)

// Changes of topics, groups, users and settings (M5).
var _ = declare(
	Promise{"topic update", []int32{wire.ReqCreateTopic}, withHeader(func(h *wire.CreateTopicRequest) *Claim {
		return setsRow(TopicRow(h.Topic), func(value string) bool {
			c := FromJSON[wire.TopicConfig](value)
			sameQueues := c.ReadQueueNums == h.ReadQueueNums && c.WriteQueueNums == h.WriteQueueNums
			return value != "" && sameQueues && c.Perm == h.Perm && c.Order == h.Order
		})
	})},
	Promise{"topic deletion", []int32{wire.ReqDeleteTopicInBroker}, withHeader(func(h *wire.TopicRequest) *Claim {
		claim := setsRow(TopicRow(h.Topic), is(""))
		// A slave answers with success, because mqadmin asks every broker and stops at a refusal.
		// It may have become a slave in the step that brought the request.
		claim.Unlogged = func(w *Watch, made Made) bool {
			serving, _ := w.judge.Serving(made.Node)
			return made.Epoch == 0 || (serving == 0 && made.Arrival.At == w.world.Now())
		}
		return claim
	})},
	Promise{"group update", []int32{wire.ReqUpdateGroup}, readGroupUpdate},
	Promise{"group deletion", []int32{wire.ReqDeleteGroup}, withHeader(func(h *wire.DeleteGroupRequest) *Claim {
		return setsRow(GroupRow(h.GroupName), is(""))
	})},
	Promise{"user change", []int32{
		wire.ReqCreateUser, wire.ReqUpdateUser, wire.ReqDeleteUser, wire.ReqCreateACL, wire.ReqUpdateACL, wire.ReqDeleteACL,
	}, readUserChange},
	Promise{"settings change", []int32{wire.ReqUpdateBrokerConfig}, readSettings},
)

// withHeader decodes a request's header for read. A broker refuses one that does not decode.
func withHeader[H any](read func(h *H) *Claim) func(*wire.Frame) *Claim {
	return func(f *wire.Frame) *Claim {
		h, kept := new(H), wire.Frame{Head: f.Head}
		kept.Head.Ext = slices.Clone(f.Head.Ext)
		if kept.Header(h) != nil {
			return nil
		}
		return read(h)
	}
}

func readGroupUpdate(f *wire.Frame) *Claim {
	want := wire.NewSubscriptionGroup("")
	if wire.UnmarshalBody(f.Body, &want) != nil {
		return nil
	}
	return setsRow(GroupRow(want.GroupName), func(value string) bool {
		c := FromJSON[wire.SubscriptionGroupConfig](value)
		return value != "" && c.RetryMaxTimes == want.RetryMaxTimes && c.RetryQueueNums == want.RetryQueueNums && c.ConsumeEnable == want.ConsumeEnable
	})
}

func storedUser(value string) *acl.User {
	if u, err := acl.DecodeUser([]byte(value)); err == nil {
		return u
	}
	return &acl.User{}
}

func hasRule(value, resource string) bool {
	return slices.ContainsFunc(storedUser(value).ACL("").Policies, func(p wire.PolicyInfo) bool {
		return slices.ContainsFunc(p.Entries, func(e wire.PolicyEntry) bool { return resource == "" || e.Resource == resource })
	})
}

func readUserChange(f *wire.Frame) *Claim {
	field := func(key string) string {
		value, _ := f.Head.Ext.Get(key)
		return strings.Clone(value)
	}
	row := UserRow(cmp.Or(field("username"), strings.TrimPrefix(field("subject"), acl.SubjectPrefix)))
	switch f.Head.Code {
	case wire.ReqDeleteUser:
		return setsRow(row, is(""))
	case wire.ReqDeleteACL:
		resource := field("resource")
		return setsRow(row, func(value string) bool { return !hasRule(value, resource) })
	case wire.ReqCreateACL, wire.ReqUpdateACL:
		asked := FromJSON[wire.ACLInfo](string(f.Body)).Policies
		return setsRow(row, func(value string) bool {
			return !slices.ContainsFunc(asked, func(p wire.PolicyInfo) bool {
				return slices.ContainsFunc(p.Entries, func(e wire.PolicyEntry) bool { return !hasRule(value, e.Resource) })
			})
		})
	}
	asked := FromJSON[wire.UserInfo](string(f.Body))
	return setsRow(row, func(value string) bool {
		u := storedUser(value)
		return value != "" &&
			(asked.Password == "" || string(u.Secret) == asked.Password) &&
			(asked.UserStatus == "" || u.Info().UserStatus == asked.UserStatus)
	})
}

// readSettings compares whole numbers only: the log may spell other values differently.
func readSettings(f *wire.Frame) *Claim {
	asked := slices.DeleteFunc(strings.Fields(string(f.Body)), func(line string) bool {
		_, value, _ := strings.Cut(line, "=")
		_, err := strconv.Atoi(value)
		return err != nil
	})
	return setsRow(OverridesRow, func(value string) bool {
		stored := strings.Fields(value)
		return !slices.ContainsFunc(asked, func(line string) bool { return !slices.Contains(stored, line) })
	})
}
