// Package consume answers consumers: heartbeats, pulls, long polls, queue offsets and locks.
package consume
