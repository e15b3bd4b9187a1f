// Package mixed tests this build beside a release, on real processes:
//
//	LOCKSTEP_RELEASE=/path/to/released/lockstep LOCKSTEP_RELEASE_LEVEL=2 go test -tags release ./chaos/mixed
//
// The level is the highest feature level of that release, 0 by default.
package mixed
