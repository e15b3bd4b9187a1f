package migrate

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"lockstep/node/wire"
)

const (
	keyPermission     = "brokerPermission"
	keyFilter         = "enablePropertyFilter"
	keyAuthentication = "authenticationEnabled"
	keyNamesrv        = "namesrvAddr"
	nameAllUsers      = "users"
)

// comparison reports whether the new group's value of a key gives clients less than the old group's.
type comparison func(key string, from, to *inventory) bool

// A Java broker without a key lacks the feature, as 4.9 lacks timers.
func turnedOff(key string, from, to *inventory) bool { return from.on(key) && !to.on(key) }
func turnedOn(key string, from, to *inventory) bool  { return turnedOff(key, to, from) }

func lowered(key string, from, to *inventory) bool {
	before, _ := from.number(key)
	after, known := to.number(key)
	return known && after < before
}

func changed(key string, from, to *inventory) bool {
	before, after := strings.Fields(from.config[key]), strings.Fields(to.config[key])
	return len(before) > 0 && len(after) > 0 && !slices.EqualFunc(before, after, strings.EqualFold)
}

// otherLevels compares lists of delays by their meaning: 60s is 1m.
func otherLevels(key string, from, to *inventory) bool {
	return changed(key, from, to) && !slices.EqualFunc(strings.Fields(from.config[key]), strings.Fields(to.config[key]), func(a, b string) bool {
		return a == b || (delayOf(a) > 0 && delayOf(a) == delayOf(b))
	})
}

// delayOf returns 0 for a level that it cannot read.
func delayOf(level string) time.Duration {
	number, days := strings.CutSuffix(level, "d")
	if days {
		return 24 * delayOf(number+"h")
	}
	d, _ := time.ParseDuration(level)
	return d
}

// setting is a key that clients depend on. The table holds for either direction of a move.
type setting struct {
	key    string
	worse  comparison // nil if a difference is only noted
	effect string     // of a worse value
}

var settings = []setting{
	{"maxMessageSize", lowered, "larger messages would be refused"},
	{"timerWheelEnable", turnedOff, "timer messages would be refused, or delivered at once"},
	{"timerMaxDelaySec", lowered, "later timers would be refused"},
	{"messageDelayLevel", otherLevels, "delayed messages and retries would arrive at other times"},
	{"rejectTransactionMessage", turnedOn, "transactional messages would be refused"},
	{"autoCreateTopicEnable", turnedOff, "a producer could not send to a new topic"},
	{"autoCreateSubscriptionGroup", turnedOff, "a new consumer group could not consume"},
	{key: keyFilter}, // see filters
	{key: "brokerClusterName"},
	{key: "fileReservedTime"},
	{key: "recallMessageEnable"},
	{key: "traceTopicEnable"},
	{key: "transactionCheckMax"},
}

func knownSetting(key string) bool {
	others := []string{keyPermission, keyAuthentication, keyNamesrv, keyMaxTopics, keyMaxOffsetRows, nameAllUsers}
	return slices.Contains(others, key) || slices.ContainsFunc(settings, func(s setting) bool { return s.key == key })
}

func (p *planner) settings() {
	var unreported []string
	for _, s := range settings {
		switch {
		case p.source.withholds(s.key) || p.target.withholds(s.key):
			unreported = append(unreported, s.key)
		case s.worse != nil && s.worse(s.key, p.source, p.target):
			p.refuse(KindSetting, s.key, "it is "+p.values(s.key)+", so "+s.effect)
		case changed(s.key, p.source, p.target):
			p.note(s.key + " is " + p.values(s.key))
		}
	}
	if len(unreported) > 0 {
		p.note("an earlier release of Lockstep does not report these settings, so compare them yourself: " + strings.Join(unreported, ", "))
	}
	p.filters()
	p.permission()
	if len(p.unlisted) > 0 {
		p.refuse(KindSetting, keyNamesrv, fmt.Sprintf("%s is not registered with the name server %s", p.To, summary(p.unlisted)))
	}
	if p.source.on("autoCreateTopicEnable") && p.source.permission()&wire.PermWrite != 0 {
		p.note(fmt.Sprintf("producers can create topics on %s until the drain ends (autoCreateTopicEnable): repeat the switch if drain finds one", p.From))
	}
}

// withholds reports whether a broker has a setting and does not show it.
func (in *inventory) withholds(key string) bool { return !in.java && in.config[key] == "" }

func (p *planner) values(key string) string {
	value := func(in *inventory) string {
		if text := in.config[key]; text != "" {
			return text + " on " + in.name
		}
		return "absent on " + in.name
	}
	return value(p.source) + " and " + value(p.target)
}

// filters refuses a new group without SQL92, unless every group is seen to do without it.
func (p *planner) filters() {
	if !turnedOff(keyFilter, p.source, p.target) {
		return
	}
	var filtering, unknown []string
	for _, topic := range p.source.topicsThat(p.source.moves) {
		for _, r := range p.source.readersOf(topic) {
			subscribed, announced := p.source.consumers[r.group].SubscriptionTable[topic]
			switch {
			case p.left[typeTopic.of(topic)]:
			case announced && subscribed.ExpressionType == "SQL92":
				filtering = append(filtering, r.group)
			case !announced && !p.left[typeGroup.of(r.group)]:
				unknown = append(unknown, r.group)
			}
		}
	}
	why := "it is " + p.values(keyFilter) + ", so SQL92 consumers would get nothing"
	switch {
	case len(filtering) > 0:
		p.refuse(KindSetting, keyFilter, why+": "+summary(filtering))
	case len(unknown) > 0:
		p.refuse(KindSetting, keyFilter, why+", and the filters of these groups are not known: "+summary(unknown))
	}
}

// permission opens a group that an earlier move has sealed. All of its topics are closed then, so none opens with it.
func (p *planner) permission() {
	perm := p.target.commonPermission()
	if perm == readWrite {
		return
	}
	topics := p.target.topicsThat(p.target.moves)
	sealed := perm == wire.PermRead && len(topics) > 0 && !slices.ContainsFunc(topics, p.target.takesWrites)
	if !sealed {
		why := fmt.Sprintf("it is %d on %s, which must be readable and writable: set it to 6 on each broker", perm, p.To)
		if opened := p.target.topicsThat(func(topic string) bool { return p.target.moves(topic) && p.target.takesWrites(topic) }); len(opened) > 0 {
			why += ", which also opens these topics there: " + summary(opened)
		}
		p.refuse(KindSetting, keyPermission, why)
		return
	}
	p.add(Item{Kind: KindSetting, Name: keyPermission, Detail: "back to 6, as before the move away from " + p.To,
		missing: "the permission to write", requests: []wire.Frame{setBrokerPermission(readWrite)}})
}
