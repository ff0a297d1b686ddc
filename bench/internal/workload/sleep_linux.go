package workload

import (
	"os"
	"time"

	"golang.org/x/sys/unix"
)

// On Linux, Go's timers fire up to a millisecond late. These functions use the kernel's instead.

// block waits in a system call, as a flush does.
func block(d time.Duration) {
	left := unix.NsecToTimespec(d.Nanoseconds())
	for unix.Nanosleep(&left, &left) == unix.EINTR {
	}
}

// newTimer returns a replacement of [time.Sleep] for one goroutine. Unlike block, it leaves the thread to others.
func newTimer() (sleep func(time.Duration), release func()) {
	fd, err := unix.TimerfdCreate(unix.CLOCK_MONOTONIC, unix.TFD_NONBLOCK|unix.TFD_CLOEXEC)
	if err != nil {
		return time.Sleep, func() {}
	}
	file := os.NewFile(uintptr(fd), "timer")
	var expirations [8]byte
	sleep = func(d time.Duration) {
		due := time.Now().Add(d)
		if d > 0 && unix.TimerfdSettime(fd, 0, &unix.ItimerSpec{Value: unix.NsecToTimespec(d.Nanoseconds())}, nil) == nil {
			file.Read(expirations[:])
		}
		time.Sleep(time.Until(due)) // waits only after an error
	}
	return sleep, func() { file.Close() }
}
