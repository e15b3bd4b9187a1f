//go:build !linux

package javamq

import "syscall"

func tied() *syscall.SysProcAttr { return nil }
