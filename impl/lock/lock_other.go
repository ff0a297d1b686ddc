//go:build !unix

// Package lock locks a log directory for one process, compatibly with Kafka.
package lock

import (
	"errors"

	"github.com/quorate/quorate/impl/fs"
)

// Dir is not supported.
func Dir(string) (func(), error) {
	return nil, errors.New("locks are not supported on this system")
}

// Track returns a function that reports false, because no directory can be locked.
func Track(string) (inPlace func() bool) { return func() bool { return false } }

// TrackDir is like [Track].
func TrackDir(dir string) (inPlace func() bool) { return Track(dir) }

// File grants every lock.
func File(fs.File) (unlock func(), err error) { return func() {}, nil }

// InUse reports false, because no directory can be locked.
func InUse(string) bool { return false }
