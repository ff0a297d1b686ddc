//go:build unix

// Package lock locks a log directory for one process, compatibly with Kafka.
package lock

import (
	"errors"
	"os"
	"runtime"
	"slices"
	"sync"
	"syscall"

	"github.com/quorate/quorate/impl/fs"
)

var (
	errLocked = errors.New("another process is using it")
	errHeld   = errors.New("this process is already using it")
)

// setLock returns F_SETLK, or F_OFD_SETLK on Linux. An OFD lock belongs to the open file instead of the process, so
// other code in the process cannot release it by accident. It still conflicts with Kafka's lock.
func setLock() int {
	if runtime.GOOS == "linux" {
		return 37
	}
	return syscall.F_SETLK
}

// held lists the .lock files that this process has locked.
var held struct {
	sync.Mutex
	files []os.FileInfo
}

// Dir locks the .lock file of a log directory. The lock is released when the process exits. It is the same lock
// that Kafka takes: on every Unix, Java's FileChannel.tryLock is an fcntl lock on the whole file. Dir does not also
// call flock, because the two locks would conflict on macOS and the BSDs.
//
// The system grants an fcntl lock to the same process twice, and releases it when the process closes any descriptor
// of the file. Dir therefore refuses a file that is in held before opening it.
func Dir(dir string) (unlock func(), err error) { return lockDir(dir, setLock()) }

func lockDir(dir string, command int) (unlock func(), err error) {
	held.Lock()
	defer held.Unlock()
	name := dir + "/.lock"
	if isHeld(name) {
		return nil, errHeld
	}
	f, err := fs.Create(name, false)
	if err != nil {
		return nil, err
	}
	whole := syscall.Flock_t{Type: syscall.F_WRLCK} // length 0 covers the whole file, even if it grows
	err = syscall.FcntlFlock(f.Fd(), command, &whole)
	if errors.Is(err, syscall.EAGAIN) || errors.Is(err, syscall.EACCES) {
		err = errLocked
	}
	var mine os.FileInfo
	if err == nil {
		mine, err = f.Stat()
	}
	if err != nil {
		f.Close()
		return nil, err
	}
	held.files = append(held.files, mine)
	return func() {
		held.Lock()
		defer held.Unlock()
		// Closing is not enough while a child process that is starting shares the descriptor.
		_ = syscall.FcntlFlock(f.Fd(), command, &syscall.Flock_t{Type: syscall.F_UNLCK})
		f.Close()
		held.files = slices.DeleteFunc(held.files, func(h os.FileInfo) bool { return h == mine })
	}, nil
}

// InUse reports whether this or another process has locked a log directory. It creates no file and takes no lock.
func InUse(dir string) bool {
	held.Lock()
	defer held.Unlock()
	if isHeld(dir + "/.lock") {
		return true
	}
	f, err := os.Open(dir + "/.lock")
	if err != nil {
		return false
	}
	defer f.Close()
	whole := syscall.Flock_t{Type: syscall.F_WRLCK}
	return syscall.FcntlFlock(f.Fd(), syscall.F_GETLK, &whole) == nil && whole.Type != syscall.F_UNLCK
}

// Track returns a function that reports whether dir still leads to the file that the caller has locked with [Dir]. No other
// lock counts, not even one of this process. Each call costs one stat, and is valid until the lock is released.
func Track(dir string) (inPlace func() bool) {
	name := dir + "/.lock"
	mine, err := os.Stat(name)
	held.Lock()
	defer held.Unlock()
	if err != nil || !isHeldFile(mine) {
		return func() bool { return false }
	}
	return func() bool {
		found, err := os.Stat(name)
		return err == nil && os.SameFile(mine, found)
	}
}

// File locks a file that is open for writing. It fails only if the file is locked already: a file system without locks
// grants every one. Call unlock before closing the file.
func File(f fs.File) (unlock func(), err error) {
	set := func(lock syscall.Flock_t) error {
		if real, ok := f.(interface{ Fd() uintptr }); ok {
			return syscall.FcntlFlock(real.Fd(), setLock(), &lock)
		}
		return nil
	}
	err = set(syscall.Flock_t{Type: syscall.F_WRLCK})
	if errors.Is(err, syscall.EAGAIN) || errors.Is(err, syscall.EACCES) {
		return nil, errLocked
	}
	// Closing is not enough while a child process that is starting shares the descriptor.
	return func() { set(syscall.Flock_t{Type: syscall.F_UNLCK}) }, nil
}

// isHeld reports whether a file is in held, whose mutex the caller holds.
func isHeld(name string) bool {
	found, err := os.Stat(name)
	return err == nil && isHeldFile(found)
}

func isHeldFile(found os.FileInfo) bool {
	return slices.ContainsFunc(held.files, func(h os.FileInfo) bool { return os.SameFile(h, found) })
}
