package broker

import (
	"strconv"
	"testing"
	"time"

	"lockstep/node/broker/internal/names"
	"lockstep/node/wire"
)

func TestNoTemplateCreatesATopicWhenThatIsOff(t *testing.T) {
	o := benchOptions()
	o.AutoCreateTopicEnable = false
	h := newBench(t, o)
	own := topicHeader("Template", 1)
	own.Perm |= wire.PermInherit
	h.ok(h.call(wire.ReqCreateTopic, own, nil))
	for _, template := range []string{names.TemplateTopic, o.BrokerClusterName, o.BrokerName, own.Topic} {
		header := sendHeader("New", 0, "")
		header.DefaultTopic = template
		h.want(h.call(wire.ReqSendMessage, header, []byte("m")), wire.CodeTopicNotExist, "not exist")
	}
}

func TestTimerOfTheONSClient(t *testing.T) {
	const property = "__STARTDELIVERTIME"
	h := newPendingBench(t, benchOptions())
	h.ok(h.sendWith("later", property, strconv.FormatInt(h.now.Wall+4000, 10)))
	h.wantDueIn("T", 4*time.Second)
	h.ok(h.sendWith("past", property, "1"))
	h.want(h.sendWith("m", property, "soon"), wire.CodeMessageIllegal, "whole number")
	h.want(h.sendWith("m", property, "9223372036854775807"), wire.CodeMessageIllegal, "timerMaxDelaySec")
	h.b.o.TimerWheelEnable = false
	h.ok(h.sendWith("unset", property, "0"))
	h.wantQueue("T", "later", "past", "unset")
}
