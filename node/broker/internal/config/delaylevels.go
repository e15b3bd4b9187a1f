package config

import (
	"fmt"
	"strconv"
	"strings"
	"time"
)

const (
	// MaxDelay bounds every delay of a message.
	MaxDelay       = 366 * 24 * time.Hour
	maxDelayLevels = 256
)

// DelayLevels is RocketMQ's list of delays, such as "1s 5s 2m 1h 3d". Empty means DefaultDelayLevels.
type DelayLevels string

// DefaultDelayLevels are RocketMQ's levels 1 to 18.
const DefaultDelayLevels DelayLevels = "1s 5s 10s 30s 1m 2m 3m 4m 5m 6m 7m 8m 9m 10m 20m 30m 1h 2h"

// Delay returns the delay of a level from 1 on. A level above the last means the last.
func (l DelayLevels) Delay(level int64) time.Duration {
	last := ""
	for last = range strings.FieldsSeq(string(l)) {
		level--
		if level <= 0 {
			break
		}
	}
	if last == "" {
		return DefaultDelayLevels.Delay(level)
	}
	return parseDelay(last)
}

// UnmarshalText reads the value of messageDelayLevel.
func (l *DelayLevels) UnmarshalText(text []byte) error {
	if err := DelayLevels(text).check(); err != nil {
		return err
	}
	*l = DelayLevels(text)
	return nil
}

func (l DelayLevels) check() error {
	words := strings.Fields(string(l))
	if len(words) > maxDelayLevels {
		return fmt.Errorf("%d levels, at most %d", len(words), maxDelayLevels)
	}
	for i, word := range words {
		if parseDelay(word) == 0 {
			return fmt.Errorf("level %d is %.40q: write delays from 1s to 366d in s, m, h or d, separated by blanks", i+1, word)
		}
	}
	return nil
}

// parseDelay returns 0 for a word that is no delay.
func parseDelay(word string) time.Duration {
	unit := [...]time.Duration{0, time.Second, time.Minute, time.Hour, 24 * time.Hour}[1+strings.IndexByte("smhd", word[len(word)-1])]
	n, err := strconv.ParseUint(word[:len(word)-1], 10, 32)
	if err != nil || unit == 0 || time.Duration(n) > MaxDelay/unit {
		return 0
	}
	return time.Duration(n) * unit
}
