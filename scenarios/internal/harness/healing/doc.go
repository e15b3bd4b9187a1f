// Package healing ends the faults of a run and judges whether the cluster converges.
package healing
