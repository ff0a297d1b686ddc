//go:build unix

// Package lock keeps a log directory for one process, in the way that Kafka does.
package lock

import (
	"errors"
	"os"
	"runtime"
	"slices"
	"sync"
	"syscall"
)

var (
	errLocked = errors.New("another process uses it")
	errHeld   = errors.New("this process uses it already")
)

// setLock is F_SETLK; on Linux it is F_OFD_SETLK, a lock of the open file and not of the process,
// so that no other part of the process can lose it. Kafka's and this one exclude each other.
func setLock() int {
	if runtime.GOOS == "linux" {
		return 37
	}
	return syscall.F_SETLK
}

// held are the .lock files that this process has locked.
var held struct {
	sync.Mutex
	files []os.FileInfo
}

// Dir takes the .lock of a log directory, which goes with the process. The lock is the
// one that Kafka takes: Java's FileChannel.tryLock is fcntl, of all bytes, on every Unix.
// No flock beside it: on macOS and the BSDs the two would block each other here.
//
// Systems give such a lock to a process twice, and take it away when the process closes any
// descriptor of the file. So what is in held is refused before it is opened.
func Dir(dir string) (unlock func(), err error) { return lockDir(dir, setLock()) }

func lockDir(dir string, command int) (unlock func(), err error) {
	held.Lock()
	defer held.Unlock()
	name := dir + "/.lock"
	if found, err := os.Stat(name); err == nil && slices.ContainsFunc(held.files, func(h os.FileInfo) bool { return os.SameFile(h, found) }) {
		return nil, errHeld
	}
	f, err := os.OpenFile(name, os.O_CREATE|os.O_RDWR, 0o640)
	if err != nil {
		return nil, err
	}
	whole := syscall.Flock_t{Type: syscall.F_WRLCK} // length 0: to the end, however far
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
		f.Close()
		held.files = slices.DeleteFunc(held.files, func(h os.FileInfo) bool { return h == mine })
	}, nil
}
