// Package boot makes the machines of a setup and opens their stores.
package boot
