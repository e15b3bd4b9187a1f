package stream

import (
	"errors"
	"os"
	"unsafe"

	"golang.org/x/sys/unix"
)

func newPollSet() (*os.File, error) {
	fd, err := unix.EpollCreate1(unix.EPOLL_CLOEXEC)
	if err != nil {
		return nil, os.NewSyscallError("epoll_create1", err)
	}
	if err := unix.SetNonblock(fd, true); err != nil {
		return nil, errors.Join(err, unix.Close(fd))
	}
	return os.NewFile(uintptr(fd), "epoll"), nil
}

// watch is level-triggered: what one read leaves, the end of the stream too, is reported again.
func watch(set, fd uintptr, key pollKey) error {
	return unix.EpollCtl(int(set), unix.EPOLL_CTL_ADD, int(fd), &unix.EpollEvent{Events: unix.EPOLLIN, Fd: int32(key)})
}

func unwatch(set, fd uintptr) error { return unix.EpollCtl(int(set), unix.EPOLL_CTL_DEL, int(fd), nil) }

type pollEvents [pollRound]unix.EpollEvent

// ready appends the keys of readable sockets. It does not wait, so no signal interrupts it.
func (e *pollEvents) ready(set uintptr, keys []pollKey) ([]pollKey, error) {
	n, _, errno := unix.RawSyscall6(unix.SYS_EPOLL_PWAIT, set, uintptr(unsafe.Pointer(e)), pollRound, 0, 0, 0)
	if errno != 0 {
		return keys, os.NewSyscallError("epoll_pwait", errno)
	}
	for i := range n {
		keys = append(keys, pollKey(e[i].Fd))
	}
	return keys, nil
}
