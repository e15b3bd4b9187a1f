// Package kv has what a simtest of a key-value store needs besides the store: a client that
// retries, and a model of registers.
package kv

import (
	"fmt"
	"maps"
	"slices"

	"github.com/anishathalye/porcupine"
)

// Op is a put, or a get if it has no Value. The answer to a get has the value that was read.
type Op struct {
	Client string
	// Number rises with each operation of the client. A retry has the same number, and so has
	// a repeated message: a store must apply a put only if its number is the client's highest so far.
	Number int
	Key    string
	Value  string `json:",omitempty"`
}

// String names the operation, with its value if it has one.
func (op Op) String() string {
	if op.Value == "" {
		return fmt.Sprintf("%s#%d %s", op.Client, op.Number, op.Key)
	}
	return fmt.Sprintf("%s#%d %s=%s", op.Client, op.Number, op.Key, op.Value)
}

// Model is a linearizable register for each key, which is empty at first. An operation's input
// is an Op, and the output of a get is the value as a string.
func Model() *porcupine.Model {
	return &porcupine.Model{Partition: byKey, Init: func() any { return "" }, Step: step, DescribeOperation: describe}
}

func step(state, input, output any) (bool, any) {
	if op := input.(Op); op.Value != "" {
		return true, op.Value
	}
	return output == nil || output == state, state
}

func describe(input, output any) string {
	switch op := input.(Op); {
	case op.Value != "":
		return fmt.Sprintf("put %s = %q", op.Key, op.Value)
	case output == nil:
		return "get " + op.Key
	default:
		return fmt.Sprintf("get %s = %q", op.Key, output)
	}
}

func byKey(history []porcupine.Operation) (parts [][]porcupine.Operation) {
	ops := map[string][]porcupine.Operation{}
	for _, op := range history {
		key := op.Input.(Op).Key
		ops[key] = append(ops[key], op)
	}
	for _, key := range slices.Sorted(maps.Keys(ops)) {
		parts = append(parts, ops[key])
	}
	return parts
}
