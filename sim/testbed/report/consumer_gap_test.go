package report

import (
	"testing"
	"time"

	"lockstep/checker"
)

func TestAHealthyConsumerHidesNoOthersOutage(t *testing.T) {
	read := func(client int, at time.Duration) checker.Op {
		return checker.Op{Kind: checker.Read, Client: client, Return: int64(at)}
	}
	ops := []checker.Op{read(1, 0), read(1, 30*time.Second)}
	for at := range 31 {
		ops = append(ops, read(2, time.Duration(at)*time.Second))
	}
	if got := LongestConsumerGap(ops); got != 30*time.Second {
		t.Errorf("the longest gap is %v, want 30s", got)
	}
}
