package controller

import "github.com/quorate/quorate/impl/internal/replay"

// Replay applies snapshots and batches as a controller does, but without a quorum. It is for tools that read a
// stopped node's log, and is not safe for concurrent use.
type Replay struct{ replay.Log }

// NewReplay returns a Replay with empty metadata.
func NewReplay() *Replay { return &Replay{*replay.NewLog()} }
