package rocketmq

import (
	"slices"
	"strings"
)

// defaults has RocketMQ's default for each key. Where its daemons differ, a | separates theirs.
type defaults map[string]string

// behaviour is ignored keys with one consequence.
type behaviour struct {
	keys    defaults
	instead string
}

// Behaviour describes an ignored key that changes behaviour in RocketMQ.
type Behaviour struct {
	Defaults []string // RocketMQ's
	Instead  string   // what Lockstep does, whatever the value
}

// BehaviourOf classes an ignored key. It reports false for a tuning key.
func BehaviourOf(key string) (Behaviour, bool) {
	for _, b := range behaviours {
		if values, listed := b.keys[key]; listed {
			return Behaviour{strings.Split(values, "|"), b.instead}, true
		}
	}
	return Behaviour{}, false
}

// Caution returns the warning for an ignored behaviour key that differs from its default, or "". It never
// quotes the value, which may be a secret.
func Caution(key, value string) string {
	b, listed := BehaviourOf(key)
	isDefault := slices.ContainsFunc(b.Defaults, func(v string) bool { return strings.EqualFold(v, value) })
	if !listed || value == "" || isDefault {
		return ""
	}
	return key + " has no effect: " + b.Instead
}
