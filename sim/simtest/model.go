package simtest

import (
	"context"
	"fmt"
	"runtime/debug"
	"sync/atomic"

	"github.com/anishathalye/porcupine"
)

// modelGuard catches the panics of a Model. Porcupine calls it from goroutines of its own, where a panic would end the process.
type modelGuard struct {
	first atomic.Pointer[string]
}

// wrap returns a model that refuses every step from its first panic on.
func (g *modelGuard) wrap(model porcupine.Model) porcupine.Model {
	guarded := model
	guarded.Step = nil
	guarded.StepContext = func(ctx context.Context, state, input, output any) (bool, any) {
		if g.first.Load() != nil {
			return false, state
		}
		hint := ""
		if output == nil {
			hint = " (the output of an operation that has not ended is nil)"
		}
		defer g.catch(hint)
		if model.StepContext != nil {
			return model.StepContext(ctx, state, input, output)
		}
		return model.Step(state, input, output)
	}
	guarded.Equal = func(a, b any) bool {
		if model.Equal == nil {
			defer g.catch(" (a state that is not comparable needs Equal)")
			return a == b
		}
		defer g.catch("")
		return model.Equal(a, b)
	}
	guarded.DescribeOperation = func(input, output any) (text string) {
		text = fmt.Sprintf("%+v -> %+v", input, output)
		if model.DescribeOperation == nil {
			return text
		}
		defer func() { _ = recover() }() // the plain text will do, and the finding matters more
		return model.DescribeOperation(input, output)
	}
	return guarded
}

// catch must be deferred.
func (g *modelGuard) catch(hint string) {
	if p := recover(); p != nil {
		g.first.CompareAndSwap(nil, new(fmt.Sprintf("Model: %v%s%s", p, hint, panicFrames(string(debug.Stack())))))
	}
}
