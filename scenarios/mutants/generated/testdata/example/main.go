// Command example has a place for each operator in cut. Everything else in it is left out.
package main

import (
	"fmt"

	"lockstep/internal/invariant"
)

type offset int

type log struct {
	first, last offset
	open        bool
	counts      struct{ cuts int }
}

func (l log) cut(at offset) offset {
	if l.open && at >= l.first {
		l.last = min(at-1, l.last)
		l.counts.cuts++
	}
	if at < 0 {
		l.assertOrder()
	}
	return l.last
}

func (l log) assertOrder() {
	size := l.last - l.first
	invariant.That(size >= 0, "%v", l)
}

func (l log) text() string {
	if l.open {
		return "open"
	}
	return "closed"
}

func main() {
	open, closed := log{first: 2, last: 5, open: true}, log{first: 2, last: 5}
	fmt.Println(open.cut(1), open.cut(2), open.cut(3), open.cut(5), closed.cut(3))
}
