package core

import (
	"slices"

	"github.com/quorate/quorate/internal/shared/event"
)

// Changes of the voter set, by one voter at a time (KIP-853): AddRaftVoter, RemoveRaftVoter and
// UpdateRaftVoter. The order of the checks is Kafka's. First, the leader must have committed a record of
// its epoch, and no other set may be uncommitted: otherwise two leaders could count disjoint majorities.

// caughtUpWithin is the maximum age of a prospective voter's last fetch (LeaderState.isReplicaCaughtUp).
const caughtUpWithin Ticks = 3_600_000

// voterChange is the voter addition or removal in progress. Only one runs at a time.
type voterChange struct {
	active  bool
	client  ClientID
	voter   Voter // the voter to add
	removes bool
	early   bool   // respond when the record is written, not when it is committed
	record  Offset // offset of the new set, or UnknownOffset while the voter is being checked
	// answered is set once the client has its response. The change then only blocks other changes.
	answered bool
	deadline Ticks
}

// isWritten reports whether the new set is in the log. The change may then take effect even if it fails here.
func (c *voterChange) isWritten() bool { return c.record != UnknownOffset }

// addVoter performs the first part of AddRaftVoter, before the new voter is contacted
// (AddVoterHandler.handleAddVoterRequest).
func (r *Replica) addVoter(in *Input) {
	refused := r.checkVoterChange(in)
	if v, is := r.voterSet.Find(in.Voter.Key.ID); refused.Error == None && is {
		refused = Result{Error: DuplicateVoter, Reason: "the replica is already a voter"}
		if v.Key != in.Voter.Key {
			refused.Reason = "a voter with the same id and a different directory id exists: remove that voter first"
		}
	}
	if refused.Error != None {
		r.complete(in.Client, refused)
		return
	}
	r.change = voterChange{
		active: true, client: in.Client, voter: in.Voter, early: in.Early,
		record: UnknownOffset, deadline: r.now + r.cfg.RequestTimeout,
	}
	o := r.op(OpCheckVoter)
	o.Client, o.Voter = in.Client, in.Voter
}

// voterChecked continues AddRaftVoter once the new voter has reported its versions. The voter must have caught up,
// or it could delay commits. (handleApiVersionsResponse)
func (r *Replica) voterChecked(in *Input) {
	c := &r.change
	awaitsCheck := c.active && !c.removes && !c.isWritten()
	if !awaitsCheck || c.client != in.Client {
		return // the change was abandoned
	}
	refused := Result{Error: in.Error, Reason: in.Reason}
	if refused.Error == None {
		refused = r.caughtUp(c.voter.Key)
	}
	if refused.Error != None {
		r.endVoterChange(refused)
		return
	}
	if in.Voter.Info != "" {
		c.voter.Info = in.Voter.Info
	}
	set := append(slices.Clone(r.voterSet.Voters), c.voter)
	slices.SortFunc(set, func(a, b Voter) int { return int(a.Key.ID - b.Key.ID) })
	c.record = r.log.end
	r.appendVoters(actAddVoter, set, c.voter.Key)
	if c.early {
		r.answerVoterChange(Result{Offset: c.record})
	}
}

// caughtUp returns an error result unless the observer has the leader's entire log, or had it recently.
func (r *Replica) caughtUp(key ReplicaKey) Result {
	refused := Result{Error: RequestTimedOut}
	switch p := r.lead.progressOf(key); {
	case p == nil || p.LastFetch == Never:
		refused.Reason = "no replica with this id and directory id is fetching from the leader"
	case r.now-p.LastFetch > caughtUpWithin:
		refused.Reason = "the replica has not fetched from the leader recently"
	case p.LastCaughtUp == Never:
		refused.Reason = "the replica has not caught up with the leader yet"
	default:
		return Result{}
	}
	return refused
}

// removeVoter implements RemoveRaftVoter. A leader may remove itself. (RemoveVoterHandler)
func (r *Replica) removeVoter(in *Input) {
	refused := r.checkVoterChange(in)
	at := slices.Index(r.voters, in.Voter.Key)
	switch {
	case refused.Error != None:
	case at < 0:
		refused = Result{Error: VoterNotFound, Reason: noSuchVoter}
	case len(r.voters) == 1:
		refused = Result{Error: VoterNotFound, Reason: "the only voter cannot be removed"}
	}
	if refused.Error != None {
		r.complete(in.Client, refused)
		return
	}
	r.change = voterChange{
		active: true, client: in.Client, removes: true,
		record: r.log.end, deadline: r.now + r.cfg.RequestTimeout,
	}
	set := slices.Delete(slices.Clone(r.voterSet.Voters), at, at+1)
	r.appendVoters(actRemoveVoter, set, in.Voter.Key)
}

// updateVoter implements UpdateRaftVoter, which changes a voter's endpoints or supported versions. It responds
// before the record is committed, because the commit may need a fetch from the voter that is waiting for the
// response. (UpdateVoterHandler)
func (r *Replica) updateVoter(in *Input) {
	refused := r.checkVoterChange(in)
	at := slices.Index(r.voters, in.Voter.Key) // giving an entry a directory id would be a removal and an addition
	switch {
	case refused.Error != None:
	case in.Error != None:
		refused = Result{Error: in.Error, Reason: in.Reason}
	case at < 0:
		refused = Result{Error: VoterNotFound, Reason: noSuchVoter}
	}
	if refused.Error != None {
		r.complete(in.Client, refused)
		return
	}
	set := slices.Clone(r.voterSet.Voters)
	set[at] = in.Voter
	record := r.log.end
	r.appendVoters(actUpdateVoter, set, in.Voter.Key)
	r.complete(in.Client, Result{Offset: record})
}

const noSuchVoter = "no voter has this id and directory id"

// checkVoterChange performs the checks common to all changes. Error is None if they pass.
func (r *Replica) checkVoterChange(in *Input) Result {
	key := in.Voter.Key
	switch {
	case in.Kind == InputUpdateVoter && in.Epoch < r.epoch:
		return Result{Error: FencedLeaderEpoch, Reason: "the request's epoch is older than the leader's"}
	case in.Kind == InputUpdateVoter && in.Epoch > r.epoch:
		return Result{Error: UnknownLeaderEpoch, Reason: "the request's epoch is newer than this node's"}
	case r.role != Leader:
		return Result{Error: NotLeaderOrFollower, Reason: "only the leader can change the voter set"}
	case key.ID < 0:
		return Result{Error: InvalidRequest, Reason: "the voter's id must not be negative"}
	case key.Directory == DirectoryID{}:
		return Result{Error: InvalidRequest, Reason: "the directory id of the voter is missing"}
	case in.Voter.Info == "" && in.Reason != "": // the driver could not encode the voter, and says why
		return Result{Error: InvalidRequest, Reason: in.Reason}
	case in.Kind != InputRemoveVoter && in.Voter.Info == "":
		return Result{Error: InvalidRequest, Reason: "the voter has no endpoint for the quorum's listener name"}
	}
	r.expireVoterChange()
	switch {
	case r.change.active:
		return Result{Error: RequestTimedOut, Reason: "another voter change is in progress"}
	case r.hw == UnknownOffset:
		return Result{Error: RequestTimedOut, Reason: "the leader has not committed a record of its epoch yet"}
	case !r.voterSet.Dynamic():
		return Result{Error: UnsupportedVersion, Reason: "the voter set is static: upgrade kraft.version to 1 first"}
	case r.voterSet.Offset == ZeroCheckpoint, r.voterSet.Offset >= r.hw:
		return Result{Error: RequestTimedOut, Reason: "the previous voter change is not committed yet"}
	}
	return Result{}
}

// appendVoters appends a KRaftVoters record. The new voter set takes effect immediately.
func (r *Replica) appendVoters(action string, set []Voter, about ReplicaKey) {
	r.assert(r.role == Leader, "a replica that is not the leader changed the voter set")
	r.assert(r.hw > r.lead.epochStart, "changed the voter set before a record of the epoch was committed")
	r.assert(r.voterSet.Offset < r.hw, "two voter sets are uncommitted")
	r.assert(r.history.mayFollow(set), "the new voter set differs by more than one voter")
	base := r.log.end
	r.grow(base + 1)
	o := r.op(OpAppendVoters)
	o.Base, o.End, o.Epoch, o.VoterSet = base, r.log.end, r.epoch, set
	r.history.add(base, set)
	r.recordVoters(base, r.epoch, r.history.last())
	r.takeEffect()
	node := about.event()
	r.finish(action, event.Args{Voter: &node}, nil, nil)
}

// completeVoterChange completes a change whose record is committed or that has timed out. After a timeout, the
// record may still be committed.
func (r *Replica) completeVoterChange() {
	if c := &r.change; c.active && c.isWritten() && c.record < r.hw {
		r.endVoterChange(Result{Offset: c.record})
	}
	r.expireVoterChange()
}

func (r *Replica) expireVoterChange() {
	c := &r.change
	if !c.active || r.now < c.deadline {
		return
	}
	late := Result{Error: RequestTimedOut, Reason: "the voter did not report its supported versions in time"}
	if c.isWritten() {
		late.Unknown = true
		late.Reason = "no majority of the new voter set replicated the change in time"
	}
	r.endVoterChange(late)
}

// failVoterChange ends a change on the loss of leadership.
func (r *Replica) failVoterChange() {
	if r.change.active {
		r.endVoterChange(Result{Error: NotLeaderOrFollower, Unknown: r.change.isWritten(), Reason: "the leader has stepped down"})
	}
}

func (r *Replica) endVoterChange(result Result) {
	r.answerVoterChange(result)
	r.change = voterChange{}
}

func (r *Replica) answerVoterChange(result Result) {
	if c := &r.change; !c.answered {
		c.answered = true
		r.complete(c.client, result)
	}
}

// isOwnRemovalCommitted reports whether the leader has left the voter set for good. It then resigns, and the remaining
// voters elect a successor. Until then it leads without counting itself, since the others may lack the record.
func (r *Replica) isOwnRemovalCommitted() bool {
	return r.self < 0 && r.voterSet.Offset < r.hw
}
