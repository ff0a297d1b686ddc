package bootstrap

// This file has the actions in which a leader's state machine writes the bootstrap.

// Claim notifies the state machine that it leads, once the leader's LeaderChange is committed and all earlier
// records are replayed. Until then the state machine does not learn of the leader change.
func (x *Ctx) Claim(c *Controller, hw uint8) bool {
	if !x.Require(Claim, IsUp, c.Up == Yes) ||
		!x.Require(Claim, IsLeader, c.Leading == Yes) ||
		!x.Require(Claim, IsStandby, c.Phase == Standby) ||
		!x.Require(Claim, EpochCommitted, x.Rules.Leads(c, hw)) {
		return false
	}
	for ; c.Loaded < hw; c.Loaded++ {
		c.Image = c.Image.Apply(c.Log[c.Loaded])
	}
	c.Phase = Claimed
	return true
}

// Activate makes a state machine that has claimed decide what to write: an abort if an earlier leader's transaction is
// open, and a bootstrap if none has taken effect. It runs first in the event queue, so nothing is written before it.
// See QuorumController.claim and ActivationRecordsGenerator.
func (x *Ctx) Activate(c *Controller) bool {
	if !x.Require(Activate, IsClaimed, c.Phase == Claimed) {
		return false
	}
	write, abort := x.Rules.MustWrite(c), x.Rules.MustAbort(c)
	if write && c.Source == Ancient && c.Old == No || abort && !x.Transactions {
		x.Fail(c) // the content is unusable, or a transaction cannot be ended
		return true
	}
	c.Writes, c.Aborts, c.Chunk = flagOf(write), flagOf(abort), 0
	c.Phase = Writing
	if x.rest(c) == 0 {
		c.Phase = Active
	}
	return true
}

// chunks returns the batches of the bootstrap that activation writes.
func (x *Ctx) chunks(c *Controller) []Kind {
	if c.Writes == No || c.Source == Empty {
		return nil
	}
	return x.Rules.Chunks(x.Transactions)
}

// rest returns the number of batches that activation has yet to write, including an abort.
func (x *Ctx) rest(c *Controller) int { return int(c.Aborts) + len(x.chunks(c)) - int(c.Chunk) }

// AppendChunk makes an activating leader write its next batch, which it replays at once. It may fail between any two
// batches, so a bootstrap of several is a transaction (KIP-868). After the last batch it is active.
func (x *Ctx) AppendChunk(c *Controller) bool {
	if !x.Require(AppendChunk, IsWriting, c.Phase == Writing) {
		return false
	}
	k, n := Abort, int(c.Chunk)
	if c.Aborts == No || n > 0 {
		k = x.chunks(c)[n-int(c.Aborts)]
	}
	content := NoContent
	if k == Version || k == Rest || k == Whole {
		content = c.Source
	}
	r := NewRecord(k, c.Epoch, content)
	c.append(r)
	c.Image = c.Image.Apply(r)
	c.Chunk++
	if x.rest(c) == 0 {
		c.Phase, c.Aborts, c.Writes, c.Chunk = Active, No, No, 0
	}
	return true
}

// AppendOrdinary makes an active controller append a client's record, which therefore follows the bootstrap.
func (x *Ctx) AppendOrdinary(c *Controller) bool {
	if !x.Require(AppendOrdinary, IsUp, c.Up == Yes) ||
		!x.Require(AppendOrdinary, IsLeader, c.Leading == Yes) ||
		!x.Require(AppendOrdinary, IsActive, x.Rules.MayWrite(c)) {
		return false
	}
	c.append(NewRecord(Ordinary, c.Epoch, NoContent))
	return true
}

// StepDown makes a leader a standby when it learns of a later epoch. Its state machine returns to the committed
// records, because the next leader may lack the others. See QuorumController.renounce.
func (x *Ctx) StepDown(c *Controller) {
	if c.Leading == No {
		return
	}
	c.Leading, c.Aborts, c.Writes, c.Chunk = No, No, No, 0
	if c.Phase != Standby && x.Rules.Reverts {
		c.Image = c.ImageAt(c.Loaded)
	}
	c.Phase = Standby
}

// LoadSnapshot replaces the state machine's state by the snapshot that its replica has installed.
func (x *Ctx) LoadSnapshot(c *Controller) {
	x.StepDown(c)
	if !x.Rules.IgnoresInstalled {
		c.Loaded, c.Image = c.Snap, c.ImageAt(c.Snap)
	}
}

// Replay applies the committed records, which are those below hw, to a standby's state machine. An active controller
// has already replayed its records when it wrote them.
func (x *Ctx) Replay(c *Controller, hw uint8) bool {
	if !x.Require(Replay, IsUp, c.Up == Yes) ||
		!x.Require(Replay, HasMore, hw > c.Loaded) {
		return false
	}
	if c.Phase == Standby {
		for i := c.Loaded; i < hw; i++ {
			c.Image = c.Image.Apply(c.Log[i])
		}
	}
	c.Loaded = hw
	return true
}

// TakeSnapshot makes a controller write a snapshot of the committed records that it has received. It waits until the
// bootstrap has taken effect, because the snapshot replaces the zero checkpoint. See KIP-630 and SnapshotGenerator.
func (x *Ctx) TakeSnapshot(c *Controller) bool {
	if !x.Require(TakeSnapshot, IsUp, c.Up == Yes) ||
		!x.Require(TakeSnapshot, SnapshotIsLater, c.Loaded > c.Snap) {
		return false
	}
	image := c.ImageAt(c.Loaded)
	if !x.Require(TakeSnapshot, StateIsStable, x.Rules.MaySnapshot(image)) {
		return false
	}
	c.Snap, c.SnapVersion, c.SnapRest = c.Loaded, image.Version, image.Rest
	return true
}

// AdvanceLogStart makes a controller delete the records that its snapshot covers.
func (x *Ctx) AdvanceLogStart(c *Controller) bool {
	if !x.Require(AdvanceLogStart, IsUp, c.Up == Yes) ||
		!x.Require(AdvanceLogStart, SnapshotIsLater, c.LogStart != c.Snap) {
		return false
	}
	c.LogStart = c.Snap
	return true
}
