//go:build !linux

package stream

import (
	"errors"
	"os"
)

func newPollSet() (*os.File, error) { return nil, errors.ErrUnsupported }

func watch(uintptr, uintptr, pollKey) error { return errors.ErrUnsupported }

func unwatch(uintptr, uintptr) error { return errors.ErrUnsupported }

type pollEvents struct{}

func (*pollEvents) ready(uintptr, []pollKey) ([]pollKey, error) { return nil, errors.ErrUnsupported }
