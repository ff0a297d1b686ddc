package bootstrap

// Rules holds the named decisions of a controller. A mutation overrides one of them.
type Rules struct {
	// FormatSteps is the order of the disk steps of format.
	FormatSteps []Action
	// KeepsZero reports whether a run of format keeps an existing zero checkpoint.
	KeepsZero func(c *Controller) bool
	// LoadsAsCommitted reports whether the zero checkpoint's records are replayed as committed state.
	LoadsAsCommitted func(c *Controller) bool
	// LoadsZero reports whether the zero checkpoint is the latest snapshot, and is therefore passed to the state
	// machine.
	LoadsZero func(c *Controller) bool
	// SourceOf chooses between bootstrap.checkpoint and the records loaded from the zero checkpoint.
	SourceOf func(legacy Content, zero ZeroFile) Content
	// Warns reports whether the controller logs a warning that there are two sources.
	Warns func(c *Controller) bool
	// ForgetsSource makes a process discard its bootstrap source when it stops.
	ForgetsSource bool
	// DecodesAtStart requires a usable bootstrap.checkpoint even if it is not needed.
	DecodesAtStart bool
	// WritesVoters reports whether the leader writes the voters after its LeaderChange, as the first leader must.
	WritesVoters func(c *Controller) bool
	// Leads reports whether a leader's state machine may take over, which requires hw to cover the leader's
	// LeaderChange.
	Leads func(c *Controller, hw uint8) bool
	// MustWrite reports whether no bootstrap has been written yet.
	MustWrite func(c *Controller) bool
	// MustAbort reports whether an earlier leader's transaction is open.
	MustAbort func(c *Controller) bool
	// Chunks returns the batches of a bootstrap, written either in a transaction or atomically.
	Chunks func(transactions bool) []Kind
	// MayWrite reports whether the controller may serve clients.
	MayWrite func(c *Controller) bool
	// Reverts makes a former leader discard its uncommitted state.
	Reverts bool
	// AnswersZero reports whether the leader sends the zero checkpoint to a follower without records.
	AnswersZero func(l *Controller) bool
	// IgnoresInstalled leaves the state machine as it is when the replica installs a snapshot.
	IgnoresInstalled bool
	// MaySnapshot reports whether an image may be written as a snapshot.
	MaySnapshot func(m Image) bool
	// MayDeleteZero and MayDeleteLegacy report whether the file is no longer needed.
	MayDeleteZero, MayDeleteLegacy func(c *Controller) bool
	// Reports returns the finalized version in ApiVersions, or false if it is not known yet.
	Reports func(c *Controller) (Content, bool)

	kafka *Kafka // see released.go
}

// withTransaction and atomically are the two batch sequences in which a bootstrap can be written.
var (
	withTransaction = []Kind{Begin, Version, Rest, End}
	atomically      = []Kind{Whole}
)

// CleanRules returns the rules of KIP-1170, with the MustWrite predicate as the KIP intends it.
func CleanRules() *Rules {
	return &Rules{
		FormatSteps: []Action{
			WriteZeroPart, FlushZeroPart, RenameZero, FlushZeroDirectory,
			WriteMetaTemp, FlushMetaTemp, RenameMeta, FlushMetaDirectory,
		},
		KeepsZero:        func(*Controller) bool { return false },
		LoadsAsCommitted: func(c *Controller) bool { return c.Old == Yes },
		LoadsZero:        func(c *Controller) bool { return c.Snap == 0 && c.Zero != NoZero },
		SourceOf: func(legacy Content, zero ZeroFile) Content {
			switch {
			case zero.Content() != NoContent:
				return zero.Content()
			case legacy != NoContent:
				return legacy
			}
			return Default
		},
		Warns:         func(c *Controller) bool { return c.Zero.Content() != NoContent && c.Legacy != NoContent },
		ForgetsSource: true,
		WritesVoters:  func(c *Controller) bool { return !c.hasVoters() },
		Leads: func(c *Controller, hw uint8) bool {
			return hw > 0 && c.Log.end() >= hw && c.Log[hw-1].Epoch() == c.Epoch
		},
		MustWrite: func(c *Controller) bool { return c.Image.Stable().Version == NoContent },
		MustAbort: func(c *Controller) bool { return c.Image.Tx == Yes },
		Chunks: func(transactions bool) []Kind {
			if transactions {
				return withTransaction
			}
			return atomically
		},
		MayWrite:    func(c *Controller) bool { return c.Phase == Active },
		Reverts:     true,
		AnswersZero: func(*Controller) bool { return false },
		MaySnapshot: func(m Image) bool { return m.Tx == No && m.Version != NoContent },
		MayDeleteZero: func(c *Controller) bool {
			return c.Snap > 0 && c.LogStart == c.Snap
		},
		MayDeleteLegacy: func(c *Controller) bool { return c.Snap > 0 && c.SnapVersion != NoContent },
		Reports: func(c *Controller) (Content, bool) {
			v := c.ImageAt(c.Loaded).Stable().Version
			return v, v != NoContent
		},
	}
}
