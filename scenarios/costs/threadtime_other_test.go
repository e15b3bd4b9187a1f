//go:build !linux

package costs

import "time"

func threadTime() time.Duration { panic("-times needs Linux") }
