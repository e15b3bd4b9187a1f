package node

import "strings"

// DialRefused reports whether the reason of a SessionDown says that the far host answered
// and nothing listens on the port. Hosts spell that as ECONNREFUSED does.
func DialRefused(reason string) bool { return strings.Contains(reason, "connection refused") }
