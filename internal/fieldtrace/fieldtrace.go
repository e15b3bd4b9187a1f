// Package fieldtrace lets a test learn from a handler which fields its request has, so that a new
// request or field is tried without an edit of that test.
package fieldtrace

import "reflect"

// Listener is told of everything that package wire is asked to decode.
type Listener interface {
	// Header is the type of a typed header.
	Header(reflect.Type)
	// Body is the type of a JSON body.
	Body(reflect.Type)
	// Field is the key of a header field that is looked up alone.
	Field(key string)
}

// To is nil in every daemon. A test may set it while nothing else decodes.
var To Listener
