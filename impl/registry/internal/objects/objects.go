// Package objects stores images as immutable objects with unique names. [Dir] stores them in a directory. Cloud
// buckets are in impl/registry/cloud, which is a separate module because of its many dependencies.
package objects

import (
	"context"
	"errors"
	"io"
	"time"
)

// Store keeps objects. Keys are paths with forward slashes, of letters, digits and
// "-._/".
type Store interface {
	// Put writes an object from r. If it returns nil, the object is complete and durable. If it fails earlier,
	// there is no object. With ErrExist, nothing was changed.
	Put(ctx context.Context, key string, r io.Reader) error
	// Get reads an object. It returns ErrNotExist if there is none.
	Get(ctx context.Context, key string) (io.ReadCloser, error)
	// List returns the objects whose keys have a prefix, sorted by key.
	List(ctx context.Context, prefix string) ([]Object, error)
	// Delete deletes an object. A missing object is not an error.
	Delete(ctx context.Context, key string) error
}

// Sweeper is a store in which interrupted writes may leave files behind.
type Sweeper interface {
	// Sweep removes unfinished objects that are at least as old as age.
	Sweep(ctx context.Context, age time.Duration) error
}

// Object describes a stored object.
type Object struct {
	Key  string
	Size int64
	// Time is when the object was written, by the store's clock.
	Time time.Time
}

var (
	// ErrExist means that an object with that key exists.
	ErrExist = errors.New("object exists")
	// ErrNotExist means that there is no object with that key.
	ErrNotExist = errors.New("object does not exist")
)
