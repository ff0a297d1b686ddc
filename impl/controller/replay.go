package controller

import "github.com/quorate/quorate/impl/image"

// Replay applies snapshots and batches as a controller does, but without a quorum. It is for tools that read a
// stopped node's log, and is not safe for concurrent use.
type Replay struct{ state }

// NewReplay returns a Replay with empty metadata.
func NewReplay() *Replay { return &Replay{newState()} }

// Image returns the metadata so far, without the records of an open transaction.
func (r *Replay) Image() *image.Image { return r.image }

// InTransaction reports whether the last transaction is still open.
func (r *Replay) InTransaction() bool { return r.transaction != nil }
