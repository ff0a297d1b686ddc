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

// These are F_OFD_GETLK and F_OFD_SETLK of Linux.
const getOFDLock, setOFDLock = 36, 37

// setLock returns F_SETLK, or F_OFD_SETLK on Linux. An OFD lock belongs to the open file instead of the process, so
// other code in the process cannot release it by accident. It still conflicts with Kafka's lock.
func setLock() int {
	if runtime.GOOS == "linux" {
		return setOFDLock
	}
	return syscall.F_SETLK
}

// held lists the .lock files and the directories that this process has locked.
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
//
// Start scripts delete .lock, so Dir also locks the directory itself. That excludes other processes only on Linux, and neither
// Kafka nor the releases up to 0.9.
func Dir(dir string) (unlock func(), err error) { return lockDir(dir, setLock()) }

func lockDir(dir string, command int) (unlock func(), err error) {
	held.Lock()
	defer held.Unlock()
	name := dir + "/.lock"
	if isHeld(name) || isHeld(dir) {
		return nil, errHeld
	}
	if isDirLocked(dir) { // checked first, so that a refusal creates no file
		return nil, errLocked
	}
	// Of two processes that race, the file's lock admits one. The directory's alone could refuse both.
	releaseFile, err := lockFile(name, command)
	if err != nil {
		return nil, err
	}
	releaseDir, err := lockDirItself(dir, command)
	if err != nil {
		releaseFile()
		return nil, err
	}
	return func() {
		held.Lock()
		defer held.Unlock()
		releaseDir()
		releaseFile()
	}, nil
}

func lockFile(name string, command int) (release func(), err error) {
	f, err := fs.Create(name, false)
	if err != nil {
		return nil, err
	}
	whole := syscall.Flock_t{Type: syscall.F_WRLCK} // length 0 covers the whole file, even if it grows
	err = syscall.FcntlFlock(f.Fd(), command, &whole)
	if errors.Is(err, syscall.EAGAIN) || errors.Is(err, syscall.EACCES) {
		err = errLocked
	}
	if err != nil {
		f.Close()
		return nil, err
	}
	return hold(f, command)
}

// lockDirItself takes a shared lock, since a directory cannot be opened for writing, and then looks for another holder.
// flock would be exclusive, but would also refuse a node that a script starts under "flock DIR".
func lockDirItself(dir string, command int) (release func(), err error) {
	d, err := os.Open(dir)
	if err != nil {
		return nil, err
	}
	if command == setOFDLock { // the process would lose any other lock at its next flush of the directory
		_ = syscall.FcntlFlock(d.Fd(), command, &syscall.Flock_t{Type: syscall.F_RDLCK}) // not every file system has it
		if hasOtherHolder(d, getOFDLock) {
			d.Close()
			return nil, errLocked
		}
	}
	return hold(d, command)
}

// hold adds a locked file to held, whose mutex the callers of hold and of release have.
func hold(f *os.File, command int) (release func(), err error) {
	mine, err := f.Stat()
	if err != nil {
		f.Close()
		return nil, err
	}
	held.files = append(held.files, mine)
	return func() {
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
	name := dir + "/.lock"
	if isHeld(name) || isHeld(dir) {
		return true
	}
	return isLocked(name) || isDirLocked(dir)
}

func isDirLocked(dir string) bool { return setLock() == setOFDLock && isLocked(dir) }

func isLocked(name string) bool {
	f, err := os.Open(name)
	if err != nil {
		return false
	}
	defer f.Close()
	return hasOtherHolder(f, syscall.F_GETLK)
}

func hasOtherHolder(f *os.File, command int) bool {
	whole := syscall.Flock_t{Type: syscall.F_WRLCK}
	return syscall.FcntlFlock(f.Fd(), command, &whole) == nil && whole.Type != syscall.F_UNLCK
}

// Track returns a function that reports whether dir still leads to the file that the caller has locked with [Dir]. No other
// lock counts, not even one of this process. Each call costs one stat, and is valid until the lock is released.
func Track(dir string) (inPlace func() bool) { return track(dir + "/.lock") }

// TrackDir is [Track] for the directory itself, whatever has become of its .lock file.
func TrackDir(dir string) (inPlace func() bool) { return track(dir) }

func track(name string) (inPlace func() bool) {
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
