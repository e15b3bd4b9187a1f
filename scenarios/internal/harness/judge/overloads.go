package judge

import (
	"slices"
	"strings"
	"time"

	"lockstep/node/wire"
)

// refusalPause is the longest time without a refusal that still belongs to one overload.
const refusalPause = 3 * time.Second

// Overload is a period in which a broker refused the sends that exceeded its group's capacity.
type Overload struct {
	Node     string
	From, To int64 // its first and last refusal
	Refusals int
}

func (j *Judge) noteOverload(broker string, answer *wire.Frame) {
	if !strings.HasPrefix(answer.Head.Remark, wire.RemarkSaturated) {
		return
	}
	now := j.now()
	i := slices.IndexFunc(j.Overloads, func(o Overload) bool { return o.Node == broker && now-o.To <= int64(refusalPause) })
	if i < 0 {
		i, j.Overloads = len(j.Overloads), append(j.Overloads, Overload{Node: broker, From: now})
	}
	j.Overloads[i].To = now
	j.Overloads[i].Refusals++
}
