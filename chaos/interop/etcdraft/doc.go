// Package etcdraft runs the harness of sim/simtest/etcdraft against the released etcd-raft v3.6.0,
// which can serve a stale read. "make etcd-raft-bug" finds that.
package etcdraft
