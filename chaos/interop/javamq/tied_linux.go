package javamq

import "syscall"

// tied makes a child die with this program.
func tied() *syscall.SysProcAttr { return &syscall.SysProcAttr{Pdeathsig: syscall.SIGKILL} }
