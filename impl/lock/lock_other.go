//go:build !unix

// Package lock locks a log directory for one process, compatibly with Kafka.
package lock

import "errors"

// Dir is not supported.
func Dir(string) (func(), error) {
	return nil, errors.New("locks are not supported on this system")
}

// InUse reports false, because no directory can be locked.
func InUse(string) bool { return false }
