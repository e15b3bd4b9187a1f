// Package fifo is a queue in a ring buffer.
package fifo
