//go:build !linux || race

package stream

import "syscall"

// The race detector learns from these calls that a write happens before its read.

func readSocket(fd uintptr, b []byte) (int, error) { return syscall.Read(int(fd), b) }

func writeSocket(fd uintptr, b []byte) (int, error) { return syscall.Write(int(fd), b) }
