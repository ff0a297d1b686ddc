//go:build !linux

package workload

import "time"

func block(d time.Duration) { time.Sleep(d) }

func newTimer() (sleep func(time.Duration), release func()) { return time.Sleep, func() {} }
