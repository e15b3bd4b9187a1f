package security

import (
	"crypto/fips140"
	"fmt"
)

// Need is a use of an algorithm that RocketMQ's protocols prescribe, and that GODEBUG=fips140=only forbids.
type Need string

// The needs.
const (
	Signatures Need = "access control signs requests with HMAC-SHA1"
	Digests    Need = "a proxy gives each gRPC message an MD5 digest"
)

// Forbidden returns an error if this process would panic at the first such use.
func (n Need) Forbidden() error {
	if !fips140.Enforced() {
		return nil
	}
	return fmt.Errorf("%s, which GODEBUG=fips140=only forbids: use fips140=on, or see docs/operate/security.md#fips-mode", n)
}
