package simtest

import (
	"encoding/json"
	"fmt"
	"path/filepath"
	"reflect"
	"runtime"
	"strings"
)

// input is what one handler of a node is called for. With no other field than node, it is the start.
type input struct {
	node   string
	id     messageID // of a message, like the next two
	from   string
	body   []byte
	timer  func()
	synced func(error)
}

// describeInput names a message by its text, and a callback by its place in the source.
func describeInput[M any](in input) string {
	switch {
	case in.from != "":
		return fmt.Sprintf("the message from %s: %s", in.from, describe[M](in.body))
	case in.timer != nil:
		return "the timer " + placeOf(reflect.ValueOf(in.timer))
	case in.synced != nil:
		return "the end of a sync, in " + placeOf(reflect.ValueOf(in.synced))
	}
	return "its start"
}

func kindOfStep[M any](in input) stepKind {
	var message M
	if in.from == "" || json.Unmarshal(in.body, &message) != nil {
		return stepKind{node: in.node, other: describeInput[M](in)}
	}
	return stepKind{node: in.node, from: in.from, message: shapeOf(message)}
}

// placeOf names a function. A method value has no line of its own.
func placeOf(function reflect.Value) string {
	f := runtime.FuncForPC(function.Pointer())
	name := strings.TrimSuffix(filepath.Base(f.Name()), "-fm")
	file, line := f.FileLine(f.Entry())
	if !strings.HasSuffix(file, ".go") {
		return name
	}
	return fmt.Sprintf("%s (%s:%d)", name, filepath.Base(file), line)
}
