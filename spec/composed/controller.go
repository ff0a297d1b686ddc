package composed

import (
	"slices"

	"github.com/quorate/quorate/spec/bootstrap"
	"github.com/quorate/quorate/spec/clusterid"
	"github.com/quorate/quorate/spec/kraft"
)

// This file has the actions in which a process's controller uses its replica. steps.go offers them to the checker.

// replay applies the committed records, which are those below the replica's high watermark, to a standby's state machine. An
// active controller has already replayed its records when it wrote them.
func (s *System) replay(p *Process) bool {
	c := p.controller()
	if !s.boot.Replay(&c, p.known()) {
		return false
	}
	p.takeController(c)
	return true
}

// claim notifies a leader's state machine that it leads, once the first record of its epoch is committed. The state
// machine has then replayed every earlier record, so it knows whether there is a bootstrap. See QuorumController.claim.
func (s *System) claim(p *Process) bool {
	c := p.controller()
	if !s.boot.Claim(&c, p.known()) {
		return false
	}
	p.takeController(c)
	p.Claimed = uint8(p.Election.Epoch)
	return true
}

// activate makes a state machine that has claimed decide what to write: an abort if an earlier leader's transaction is open, and a
// bootstrap if none has taken effect. It runs first in the event queue, so nothing is written before it. See ActivationRecordsGenerator.
// If the bootstrap's metadata.version supports cluster ids but the bootstrap has none, no node could ever learn the id. The process then
// exits, unless it may draw an id (revision 2 of KIP-1262).
func (s *System) activate(p *Process) bool {
	c := p.controller()
	if !s.boot.Activate(&c) {
		return false
	}
	needsID := s.model.ClusterID && s.rules.NeedsID && c.Writes == bootstrap.Yes && knowsIDs(c.Source)
	if needsID && !s.require(Activate, bootstrapHasID, s.bootstrapID(p, c.Source) != clusterid.NoID) {
		s.boot.Fail(&c)
		s.end(p)
	}
	p.takeController(c)
	return true
}

// bootstrapID returns the cluster id that a leader writes with the bootstrap records of a source, or NoID. A static voter
// of revision 2 draws one, whatever its source has.
func (s *System) bootstrapID(p *Process, source bootstrap.Content) clusterid.ID {
	if s.ids.VotesWithoutID(&p.Node) {
		return drawnIn(p.Election.Epoch)
	}
	return idIn(source)
}

// appendChunk makes an activating state machine submit its next batch, which it replays at once. It may fail between any two batches, so
// a bootstrap of several is a transaction (KIP-868). After the last batch it is active. The cluster id is in the batch after the
// metadata.version, or in the only one. The replica accepts a batch only while it leads the claimed epoch, since another leader may have
// written a bootstrap after that. See RaftClient.prepareAppend.
func (s *System) appendChunk(p *Process) bool {
	c := p.controller()
	if !s.require(AppendChunk, inClaimedEpoch, s.rules.MayAppend(p)) || !s.boot.AppendChunk(&c) {
		return false
	}
	p.takeController(c)
	written := c.Log[p.Log.End()] // only the view has it so far
	r := record{Kind: kindOf(written), Source: written.Content()}
	if r.hasBootstrapRest() {
		r.ID = s.bootstrapID(p, r.Source)
	}
	return s.submit(p, r)
}

// kindOf returns the kind under which a replica stores a controller's record.
func kindOf(r bootstrap.Record) kraft.RecordKind {
	return kraft.RecordKind(slices.Index(controllerKinds[:], r.Kind()))
}

// stepDown notifies the state machine that its leadership has ended, at any time after the replica has learned that.
// It drops the effect of its uncommitted records, which the next leader may lack. See QuorumController.renounce.
func (s *System) stepDown(p *Process) bool {
	phase := p.Controller.Phase
	if !s.require(StepDown, hasClaimed, phase != bootstrap.Standby && phase != bootstrap.Fatal) ||
		!s.require(StepDown, epochEnded, !p.leadsClaimedEpoch()) {
		return false
	}
	c := p.controller()
	c.Leading = bootstrap.Yes // the controller's own belief, which is stale
	s.boot.StepDown(&c)
	p.takeController(c)
	return true
}

// isActive reports whether a process's controller has finished its activation in the epoch that its replica leads.
func (s *System) isActive(p *Process) bool {
	if !s.model.Bootstraps {
		return true
	}
	if p.Role != kraft.Leader {
		return false
	}
	c := p.controller()
	hasStaleClaim := c.Phase != bootstrap.Standby && !s.rules.MayAppend(p)
	return s.rules.Bootstrap.MayWrite(&c) && !hasStaleClaim
}

// upgradeFeatures makes the active controller handle UpdateFeatures, in a cluster whose log has no cluster id. It
// writes a metadata.version that supports ids, with its own id, or with one that it draws (revision 2). Both are in one
// batch, so that neither is committed without the other. See KIP-1262.
func (s *System) upgradeFeatures(p *Process) bool {
	if !s.require(UpgradeFeatures, servesClients, s.isActive(p)) ||
		!s.require(UpgradeFeatures, lacksID, p.contents(uint8(p.Log.End())).KnowsID != clusterid.SupportsIDs) {
		return false
	}
	id := drawnIn(p.Election.Epoch)
	if p.Node.Mem != clusterid.NoID {
		id = s.rules.ClusterID.UpgradeID(int(p.Node.Mem - clusterid.OfA)) // which is Mem
	}
	return s.submit(p, record{Kind: upgradeRecord, ID: id})
}

// downgradeFeatures makes the active controller return to a metadata.version without cluster ids, which drops the id from
// the metadata. Nodes keep theirs, so a later upgrade writes the same one.
func (s *System) downgradeFeatures(p *Process) bool {
	if !s.require(DowngradeFeatures, servesClients, s.isActive(p)) ||
		!s.require(DowngradeFeatures, hasID, p.contents(uint8(p.Log.End())).ID != clusterid.NoID) {
		return false
	}
	return s.submit(p, record{Kind: downgradeRecord})
}
