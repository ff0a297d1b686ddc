package proofs

import (
	"fmt"

	"github.com/quorate/quorate/checker/contract"
	"github.com/quorate/quorate/spec/kraft"
)

// Limits of the tested states. Steps to a higher epoch or offset are skipped: see proofSteps.
const (
	proofReplicas = 4
	proofMessages = 3 // two in flight, plus one that a step sends
	proofEpochs   = 5 // from 0
	proofEnd      = 6 // maximum log length
)

// ProofState is a state of the whole system together with its history.
type ProofState struct {
	// Voters is the voter set, a prefix of the N replicas.
	Voters   kraft.Set
	N        int
	Replicas [proofReplicas]kraft.Replica
	Messages int
	Network  [proofMessages]kraft.Msg
	History
	derived
}

// History holds the ghost variables of the proofs, which no action reads.
type History struct {
	// These arrays are indexed by epoch. Logs is the leader's log when it last led, Begin is the epoch start
	// offset, and Exposed is the leader's highest high watermark, or 0.
	Logs    [proofEpochs]kraft.Log
	Begin   [proofEpochs]kraft.Offset
	Exposed [proofEpochs]kraft.Offset
	// Left is the log that a replica had flushed when it left an epoch. It is empty for epochs that it skipped or
	// has not left.
	Left [proofReplicas][proofEpochs]kraft.Log
	// Gave holds every candidate that a replica's quorum-state file recorded a vote for in an
	// epoch. Led holds every replica that led the epoch.
	Gave [proofReplicas][proofEpochs]kraft.Set
	Led  [proofEpochs]kraft.Set
	//lint:ignore U1000 what a checker fingerprints has no padding
	spare [7]uint8
}

// derived holds values that the facts use and that follow from the rest of the state.
type derived struct {
	// kept is the length of the prefix of Logs[e] that a voter had flushed when it was last in
	// epoch e. It is -1 if the voter has not reached e.
	kept [proofReplicas][proofEpochs]kraft.Offset
	// choosable has bit o set if o is after the start of epoch e, and a majority of voters have kept, or may yet
	// keep, all of Logs[e] below o.
	choosable [proofEpochs]uint8
	// chosen is the largest offset after the start of epoch e up to which a majority has kept Logs[e], or 0 if
	// there is none.
	chosen [proofEpochs]kraft.Offset
}

func (s *ProofState) replicas() []kraft.Replica { return s.Replicas[:s.N] }

func (s *ProofState) network() []kraft.Msg { return s.Network[:s.Messages] }

func (s *ProofState) replica(id kraft.ID) *kraft.Replica { return &s.Replicas[id.Index()] }

// led reports whether epoch e has ever had a leader.
func (h *History) led(e kraft.Epoch) bool { return h.Led[e] != 0 }

// flushed returns the part of the log that survives every crash.
func flushed(r *kraft.Replica) kraft.Log { return r.Log.Slice(0, r.FlushedEnd()) }

// derive recomputes the derived values.
func (s *ProofState) derive() {
	s.derived = derived{}
	for i := range s.replicas() {
		r := &s.Replicas[i]
		for e := range kraft.Epoch(proofEpochs) {
			switch {
			case e > r.Election.Epoch:
				s.kept[i][e] = -1
			case !s.led(e):
			case e == r.Election.Epoch:
				s.kept[i][e] = min(r.FlushedEnd(), kraft.CommonPrefix(&r.Log, &s.Logs[e]))
			default:
				s.kept[i][e] = kraft.CommonPrefix(&s.Left[i][e], &s.Logs[e])
			}
		}
	}
	for e := range kraft.Epoch(proofEpochs) {
		for o := s.Begin[e] + 1; s.led(e) && o <= s.Logs[e].End(); o++ {
			var may, have kraft.Set
			for i := range s.replicas() {
				id := kraft.ID(i + 1)
				if s.kept[i][e] >= o {
					have = have.With(id)
				}
				if s.kept[i][e] >= o || s.Replicas[i].Election.Epoch <= e {
					may = may.With(id)
				}
			}
			if isMajority(may, s.Voters) {
				s.choosable[e] |= 1 << o
			}
			if isMajority(have, s.Voters) {
				s.chosen[e] = o
			}
		}
	}
}

// mostChoosable returns the largest choosable offset of epoch e that is at most the given one, or
// 0.
func (s *ProofState) mostChoosable(e kraft.Epoch, most kraft.Offset) kraft.Offset {
	for o := most; o > s.Begin[e]; o-- {
		if s.choosable[e]>>o&1 == 1 {
			return o
		}
	}
	return 0
}

// isMajority reports whether s is a true majority, independently of the rule, which a mutation may
// change.
func isMajority(s, voters kraft.Set) bool { return 2*(s&voters).Len() > voters.Len() }

// isGrant reports whether m grants a vote, not a pre-vote.
func isGrant(m *kraft.Msg) bool {
	return m != nil && m.Kind == kraft.Vote && m.Response && m.Granted && !m.PreVote
}

// asksVote reports whether m requests a vote, not a pre-vote.
func asksVote(m *kraft.Msg) bool { return m.Kind == kraft.Vote && !m.Response && !m.PreVote }

// isFetchResult reports whether m is a leader's response to a valid fetch, with or without records.
func isFetchResult(m *kraft.Msg) bool {
	return m.Kind == kraft.Fetch && m.Response && m.Error == kraft.NoErrorCode && !m.Diverging
}

// stands reports whether r has voted for itself in its epoch and knows no leader. It may then
// become leader, even after a restart.
func stands(r *kraft.Replica) bool {
	return r.Election.Voted == r.ID && r.Election.Leader == kraft.Nobody
}

// note updates the history after a step of a replica from old to now.
func (h *History) note(old, now *kraft.Replica) {
	i, e := now.ID.Index(), now.Election.Epoch
	if before := old.Election.Epoch; before < e {
		h.Left[i][before] = flushed(old)
	}
	if v := now.Stored.Voted; v != kraft.Nobody {
		h.Gave[i][now.Stored.Epoch] = h.Gave[i][now.Stored.Epoch].With(v)
	}
	if now.Role != kraft.Leader {
		return
	}
	if !h.led(e) {
		h.Logs[e], h.Begin[e] = now.Log, now.Log.End()
	}
	h.Led[e] = h.Led[e].With(now.ID)
	if kraft.CommonPrefix(&h.Logs[e], &now.Log) == h.Logs[e].End() {
		h.Logs[e] = now.Log // the leader has appended
	}
	h.Exposed[e] = max(h.Exposed[e], min(now.HighWatermark, now.Log.End()))
}

// fits reports whether the state after a step is within the limits of a ProofState.
func (s *ProofState) fits(r *kraft.Replica, sent int) bool {
	return r.Election.Epoch < proofEpochs && r.Stored.Epoch < proofEpochs &&
		r.Log.End() <= proofEnd && r.Disk.End() <= proofEnd && s.Messages+sent <= proofMessages
}

// proofSteps takes steps from states, under a variant of the protocol.
type proofSteps struct {
	sys  *kraft.System
	next ProofState
	// Scratch space, reused for every step.
	now  kraft.Replica
	took kraft.Msg
	list []kraft.Args
}

// roomy is a model whose only bounds are those of ProofState.
var roomy = kraft.Model{Name: "proof", Voters: 3, Observers: 1, Epochs: proofEpochs, InFlight: proofMessages, StaysDown: true, Bootstrap: true}

func newProofSteps(v kraft.Variant) *proofSteps { return &proofSteps{sys: kraft.NewSystem(&roomy, v)} }

// Steps implements contract.Domain.
func (p *proofSteps) Steps(s *ProofState, f func(m contract.Move, next *ProofState)) {
	p.sys.Ctx.Voters = s.Voters
	p.sys.Ctx.Old = 0
	for i := range s.replicas() {
		r := &s.Replicas[i]
		if r.Version&kraft.PreVote == 0 {
			p.sys.Ctx.Old = p.sys.Ctx.Old.With(r.ID)
		}
	}
	for i := range s.replicas() {
		r := &s.Replicas[i]
		for a := kraft.ActionID(0); a < kraft.ActionHandleVoteRequest; a++ {
			if !proofsTry(a) {
				continue
			}
			for _, args := range p.args(a, s, r) {
				p.take(s, r, -1, a, args, f)
			}
		}
	}
	for x := range s.network() {
		m := &s.Network[x]
		r := s.replica(m.Dst)
		a := kraft.HandlerOf(m)
		if a == kraft.ActionHandleFetchRequest {
			for k := int64(0); k <= int64(r.Log.End()); k++ {
				p.take(s, r, x, a, kraft.Args{Count: k}, f)
			}
			p.take(s, r, x, a, kraft.Args{Park: true}, f)
		} else {
			p.take(s, r, x, a, kraft.Args{}, f)
		}
		p.networkSteps(s, x, f)
	}
}

// args lists the parameters of a local action, including those that its guards refuse.
func (p *proofSteps) args(a kraft.ActionID, s *ProofState, r *kraft.Replica) []kraft.Args {
	all := p.list[:0]
	switch a {
	case kraft.ActionSendVoteRequest, kraft.ActionSendBeginQuorumEpoch, kraft.ActionSendEndQuorumEpoch, kraft.ActionSendFetch:
		for i := range s.replicas() {
			all = append(all, kraft.Args{Dst: kraft.ID(i + 1)})
		}
	case kraft.ActionFlush:
		for o := r.FlushedEnd(); o <= r.Log.End(); o++ {
			all = append(all, kraft.Args{Count: int64(o)})
		}
	case kraft.ActionAppend:
		all = append(all, kraft.Args{Count: 1}, kraft.Args{Count: 2})
	case kraft.ActionCrash:
		for k := range kraft.Survivors(r) {
			all = append(all, kraft.Args{Keep: k})
		}
	default:
		all = append(all, kraft.Args{})
	}
	p.list = all
	return all
}

func (p *proofSteps) take(s *ProofState, r *kraft.Replica, x int, a kraft.ActionID, args kraft.Args, f func(contract.Move, *ProofState)) {
	p.now = *r
	now := &p.now
	if x >= 0 {
		p.took = s.Network[x]
	}
	if !p.sys.Take(a, now, &p.took, args) {
		return
	}
	sent, reached := p.sys.Scratch.Messages(), p.sys.Ctx.Reached
	if !s.fits(now, len(sent)) {
		return
	}
	t := &p.next
	*t = *s
	if x >= 0 && !args.Park {
		t.remove(x)
	}
	t.Replicas[r.ID.Index()] = *now
	for i := range sent {
		t.Network[t.Messages] = sent[i]
		t.Messages++
	}
	t.note(r, now)
	t.derive()
	f(contract.Move{
		Instance: contract.Instance{Action: contract.ActionID(a), Args: kraft.Pack(args)},
		Process:  int8(r.ID.Index()), Message: int8(x), Reached: reached | kraft.ReachStep(a, r, now),
	}, t)
}

func (s *ProofState) remove(x int) {
	s.Messages--
	copy(s.Network[x:], s.Network[x+1:s.Messages+1])
	s.Network[s.Messages] = kraft.Msg{}
}

// networkSteps takes the steps of the network on message x.
func (p *proofSteps) networkSteps(s *ProofState, x int, f func(contract.Move, *ProofState)) {
	var fates contract.Fates[kraft.Msg]
	p.sys.Network(&s.Network[x], &fates)
	for _, fate := range fates.List {
		t := &p.next
		*t = *s
		t.remove(x)
		if t.Messages+int(fate.N) > proofMessages {
			continue
		}
		t.Messages += copy(t.Network[t.Messages:], fate.Becomes[:fate.N])
		f(contract.Move{Instance: fate.Instance, Process: -1, Message: int8(x)}, t)
	}
}

// Size implements contract.Domain. Smaller counterexamples are preferred.
func (p *proofSteps) Size(s *ProofState) int {
	n := 10*s.N + 8*s.Messages
	for i := range s.replicas() {
		r := &s.Replicas[i]
		n += int(r.Log.End()+r.Disk.End()) + 2*int(r.Election.Epoch) + r.Granted.Len()
		if r.Role != kraft.Unattached && r.Role != kraft.Down {
			n++
		}
		for e := range s.Gave[i] {
			n += s.Gave[i][e].Len() + int(s.Left[i][e].End())
		}
		for _, end := range r.End {
			if end > 0 {
				n++
			}
		}
	}
	for i := range s.network() {
		n += int(s.Network[i].Records.End())
	}
	for e := range s.Led {
		n += 3*s.Led[e].Len() + int(s.Logs[e].End()+s.Exposed[e])
	}
	return n
}

// Describe implements contract.Domain.
func (p *proofSteps) Describe(s *ProofState) []contract.Field {
	fields := []contract.Field{{Path: "voters", Value: s.Voters.String()}}
	add := func(path, format string, a ...any) {
		fields = append(fields, contract.Field{Path: path, Value: fmt.Sprintf(format, a...)})
	}
	for i := range s.replicas() {
		for _, f := range kraft.Describe(&s.Replicas[i]) {
			add(kraft.ID(i+1).String()+"."+f.Path, "%s", f.Value)
		}
	}
	for i := range s.network() {
		add(fmt.Sprintf("message.%d", i+1), "%s", s.Network[i].String())
	}
	for e := range kraft.Epoch(proofEpochs) {
		if s.led(e) {
			add(fmt.Sprintf("history.epoch %d", e), "led by %s, its log %s, begins at %d, exposed %d", s.Led[e], s.Logs[e].String(), s.Begin[e], s.Exposed[e])
		}
	}
	for i := range s.replicas() {
		for e := range kraft.Epoch(proofEpochs) {
			if g := s.Gave[i][e]; g != 0 {
				add(fmt.Sprintf("history.%s's votes in %d", kraft.ID(i+1), e), "%s", g)
			}
			if l := &s.Left[i][e]; l.End() > 0 {
				add(fmt.Sprintf("history.%s left %d with", kraft.ID(i+1), e), "%s", l.String())
			}
		}
	}
	return fields
}

// Tell implements contract.Domain.
func (p *proofSteps) Tell(s *ProofState, m contract.Move) string {
	text := kraft.FormatStep(&roomy, int(m.Process), m.Instance)
	if m.Process >= 0 {
		text = kraft.ID(m.Process+1).String() + " " + text
	}
	if m.Message >= 0 {
		text += " of " + s.Network[m.Message].String()
	}
	return text
}

// proofsTry reports whether the proofs cover an action. They exclude LoseDisk, LoseRecords, snapshots and voter
// changes.
func proofsTry(a kraft.ActionID) bool {
	return a.Recorded() == a && a != kraft.ActionLoseDisk && a != kraft.ActionLoseRecords && !a.AboutSnapshots() && !a.AboutMembership()
}

// actionsOfProof returns the actions that the proofs cover.
func actionsOfProof() []kraft.ActionID {
	var all []kraft.ActionID
	for a := kraft.ActionID(0); a < kraft.NumReplicaActions; a++ {
		if proofsTry(a) {
			all = append(all, a)
		}
	}
	return all
}
