// Package cluster is a running cluster as drills and workloads see it: roles, zones, faults and operator actions.
package cluster
