// Package extremes puts ordinary but extreme loads on a real cluster with the default limits and time-outs,
// and measures what they do to a bystander. See docs/reference/limits.md.
//
// The bystander sends and reads at most 50 messages a second. The memory cap is ulimit -d, with
// GOMEMLIMIT at nine tenths of it. A step's time by the clock includes its wait for a core, so run the
// rows on a quiet machine: starved daemons hold elections without any load. "drill extremes --help"
// lists the rows, and make extremes ARGS='--rows tenants' runs one. With LOCKSTEP_STEP_CPU=1, any
// daemon reports lockstep_loop_slowest_batch_cpu_seconds.
//
// In one run of release 0.6.0 on two cores, beside a sweep at the lowest priority, no step took more than
// 223 ms, or 91 ms of CPU time. The peak memory was 385 MiB, and the worst p99 of the bystander 1.6 s.
package extremes
