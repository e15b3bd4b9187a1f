// Package setup describes a run's cluster: its shape, the names of its nodes, the daemons' options and the load.
// A setup is drawn from a seed, or read from a plan, the command line or configuration files.
package setup
