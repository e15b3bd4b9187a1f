package wire

import (
	"fmt"
	"reflect"

	"lockstep/internal/ha"
)

// limits are the least and greatest value of a number whose type bounds it; the zero
// limits allow all.
type limits struct{ lo, hi int64 }

// typeLimits holds the numbers that fence, order or place: one absurd value that was
// believed would outlast whoever said it. Java says -1 for an epoch or offset that it
// does not have.
var typeLimits = map[reflect.Type]limits{
	reflect.TypeFor[ha.MasterEpoch](): {-1, int64(ha.MaxEpoch)},
	reflect.TypeFor[ha.SetEpoch]():    {-1, int64(ha.MaxSetEpoch)},
	reflect.TypeFor[ha.LogOffset]():   {-1, int64(ha.MaxLogOffset)},
	reflect.TypeFor[ha.Boot]():        {0, int64(ha.MaxBoot)},
}

func limitsOf(t reflect.Type) limits { return typeLimits[t] }

func (l limits) bounded() bool { return l != limits{} }

func (l limits) allow(n int64) bool { return !l.bounded() || n >= l.lo && n <= l.hi }

// String is what was wanted, for an error.
func (l limits) String() string { return fmt.Sprintf("a whole number from %d to %d", l.lo, l.hi) }

// MaxBodyBytes is the most that maxMessageSize may allow. It leaves a record, with its properties, room
// in a replication frame.
const MaxBodyBytes = 11 << 20
