package simcluster

// This file has the sources of a run's choices. Each client and event has its own, so that leaving one out changes no
// other.

import (
	"encoding/binary"
	"math/rand/v2"
	"time"
)

// Random is a source of choices.
type Random struct{ *rand.Rand }

// NewRandom returns the source of a seed.
func NewRandom(seed uint64) Random { return Random{rand.New(rand.NewPCG(seed, 1))} }

// Fork returns an independent source, so that the choices of one client or event do not shift those of another.
func (r Random) Fork() Random { return NewRandom(r.Uint64()) }

// OneIn returns true once in n times.
func (r Random) OneIn(n int) bool { return r.IntN(n) == 0 }

// UpTo returns a positive duration of at most d, or a nanosecond.
func (r Random) UpTo(d time.Duration) time.Duration {
	return 1 + time.Duration(r.Int64N(max(1, int64(d))))
}

// Pick returns one of some values.
func Pick[T any](r Random, of ...T) T { return of[r.IntN(len(of))] }

// Bytes returns n random bytes.
func (r Random) Bytes(n int) []byte {
	b := make([]byte, 0, n+8)
	for len(b) < n {
		b = binary.LittleEndian.AppendUint64(b, r.Uint64())
	}
	return b[:n]
}
