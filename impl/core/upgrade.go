package core

import (
	"slices"
	"strconv"

	"github.com/quorate/quorate/internal/shared/event"
)

// The upgrade from a static to a dynamic quorum (KIP-853). The new set has the same members, so majorities do not change. It
// binds each voter to the disk from which that voter has fetched in this epoch, so every voter must have done so.

// upgradeKRaftVersion makes a static quorum dynamic: it appends kraft.version 1 and the configured
// voters, each with the directory id from its fetches. The client is completed when that batch
// commits. (LeaderState.maybeAppendUpgradedKRaftVersion)
func (r *Replica) upgradeKRaftVersion(in *Input) {
	set, result := r.upgradedVoters(in.VoterSet)
	if set == nil || in.ValidateOnly {
		r.complete(in.Client, result)
		return
	}
	base := r.log.end
	votersAt := base + 1 // after the KRaftVersion record
	r.change = voterChange{active: true, client: in.Client, record: votersAt, deadline: r.now + r.cfg.RequestTimeout}
	r.grow(votersAt + 1)
	o := r.op(OpAppendVoters)
	o.Base, o.End, o.Epoch = base, r.log.end, r.epoch
	o.VoterSet = set
	o.Dynamic = true // makes the driver write the KRaftVersion record
	r.history.add(votersAt, set)
	r.recordAppend(base, r.epoch, event.KRaftVersion, 1)
	r.recordVoters(base, r.epoch, r.history.last())
	r.takeEffect()
	r.done(actUpgradeKRaftVersion, nil)
}

// upgradedVoters returns the voter set that an upgrade writes, with each Info taken from described.
// It returns no set, and the client's result, if the upgrade is refused or already committed.
func (r *Replica) upgradedVoters(described []Voter) ([]Voter, Result) {
	switch {
	case r.role != Leader:
		return nil, Result{Error: NotLeaderOrFollower, Reason: "only the leader can upgrade kraft.version"}
	case r.hw == UnknownOffset:
		return nil, Result{Error: RequestTimedOut, Reason: "the leader has not committed a record of its epoch yet"}
	case r.history.at(r.hw).Dynamic(): // an upgrade is committed, so this one succeeds without a record
		return nil, Result{}
	case r.voterSet.Dynamic():
		return nil, Result{Error: RequestTimedOut, Unknown: true, Reason: "an earlier upgrade is not committed yet"}
	}
	var set []Voter
	for i, key := range r.voters {
		key.Directory = r.lead.voters[i].directory
		if i == r.self {
			key.Directory = r.cfg.Directory
		}
		at := slices.IndexFunc(described, func(v Voter) bool { return v.Key.ID == key.ID })
		voter := "voter " + strconv.Itoa(int(key.ID))
		switch {
		case i != r.self && r.lead.voters[i].end == UnknownOffset:
			reason := voter + " has not fetched from this leader's log yet: try again when it has caught up"
			return nil, Result{Error: RequestTimedOut, Reason: reason}
		case key.Directory == DirectoryID{}:
			return nil, Result{Error: InvalidRequest, Reason: voter + " has no directory id: restart it with one"}
		case at < 0 || described[at].Info == "":
			return nil, Result{Error: InvalidRequest, Reason: voter + " has no endpoint"}
		}
		set = append(set, Voter{Key: key, Info: described[at].Info})
	}
	slices.SortFunc(set, func(a, b Voter) int { return int(a.Key.ID - b.Key.ID) })
	return set, Result{}
}
