// Package workload has one file for each feature under test, with its set-up, load and check.
package workload
