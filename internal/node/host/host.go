// Package host is the only way in which a node reaches files, the network, names, variables and signals. [OS] is the
// real computer; package simhost supplies simulated ones. Time needs no entry, because testing/synctest replaces the
// clock.
package host

import (
	"context"
	"net"
	"net/netip"
	"os"
	"time"

	"github.com/quorate/quorate/impl/fs"
)

// Host is the operating system as one process sees it.
type Host struct {
	// Process identifies a simulated process, also in the copies of its host.
	Process any

	FS fs.FS
	// Lock locks an existing directory until unlock is called or the process ends. InUse reports whether any process
	// holds that lock.
	Lock  func(dir string) (unlock func(), err error)
	InUse func(dir string) bool
	// TrackLock is called after Lock. Its result reports whether dir still leads to that lock, which a mount can change.
	// Without such a lock, it reports false.
	TrackLock func(dir string) (inPlace func() bool)
	// TrackDir is TrackLock for the directory itself, whatever has become of its lock file.
	TrackDir func(dir string) (inPlace func() bool)
	// ReadText reads a configuration file, which may be read-only or a pipe.
	ReadText func(name string) ([]byte, error)

	// Listen and Dial open TCP sockets.
	Listen func(addr string) (Listener, error)
	Dial   func(ctx context.Context, network, addr string) (net.Conn, error)
	// CanListen returns the error that Listen would return. Meanwhile the port keeps refusing connections.
	CanListen func(addr string) error
	// Name returns the name by which other hosts know this one. Lookup returns the addresses of a name.
	Name   func() string
	Lookup func(ctx context.Context, name string) ([]netip.Addr, error)
	// Names holds the answers that [Host.Connect] remembers. The copies of a host share it.
	Names *Names

	// Environ returns the variables, as KEY=VALUE.
	Environ func() []string
	// Notify relays signals to a channel until stop is called.
	Notify func(to chan<- os.Signal, signals ...os.Signal) (stop func())
}

// Listener is a socket whose Accept can be interrupted by a deadline.
type Listener interface {
	net.Listener
	SetDeadline(time.Time) error
}

// OrOS returns h, or [OS] if h is nil.
func (h *Host) OrOS() *Host {
	if h == nil {
		return OS
	}
	return h
}

// WithFS returns a copy of h with another file system, whose directories are not locked.
func (h Host) WithFS(fsys fs.FS) *Host {
	h.FS = fsys
	h.Lock = func(string) (func(), error) { return func() {}, nil }
	h.InUse = func(string) bool { return false }
	h.TrackLock = func(string) func() bool { return func() bool { return true } }
	h.TrackDir = h.TrackLock
	return &h
}

type contextKey struct{}

// NewContext returns a context that makes a command run on h.
func NewContext(ctx context.Context, h *Host) context.Context {
	return context.WithValue(ctx, contextKey{}, h)
}

// FromContext returns the host of [NewContext], or nil.
func FromContext(ctx context.Context) *Host {
	h, _ := ctx.Value(contextKey{}).(*Host)
	return h
}
