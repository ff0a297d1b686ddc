package sessions

// This file specifies ApplyAsLeader. Two nodes take turns to lead, and a deposed one may not know it yet. A scheduler reads the
// epoch at a node that believes to lead, decides, and writes. Any time may pass between those steps.
//
//   - Append: the node appends the command to its own log, and only while it leads in the command's epoch.
//   - No retry: a command that is in doubt is neither proposed again nor forwarded.

const (
	numNodes, numDecisions = 2, 3
	lastEpoch              = 3
)

// decisionPhase is the progress of one call.
type decisionPhase uint8

const (
	undecided decisionPhase = iota
	decided                 // the scheduler has read the epoch
	admitted                // ApplyAsLeader has checked the epoch, and waits for room
	appended
)

type decision struct {
	Phase       decisionPhase
	Node, Epoch uint8
}

// epochRecord is a decision, numbered from 1, with the epoch of the leader that has appended it.
type epochRecord struct{ Decision, Epoch uint8 }

type epochLog struct {
	Records [numDecisions + 1]epochRecord // one is spare, for a retry
	End     uint8
}

type epochState struct {
	// Leader has won Epoch, the highest so far. Leads has the epoch in which each node believes to lead, or 0.
	Epoch, Leader uint8
	Leads         [numNodes]uint8
	Logs          [numNodes]epochLog
	// Committed is the executed part of the leader's log.
	Committed uint8
	Decisions [numDecisions]decision
}

func (l *epochLog) append(decision int, epoch uint8) bool {
	if int(l.End) == len(l.Records) {
		return false
	}
	l.Records[l.End] = epochRecord{uint8(decision + 1), epoch}
	l.End++
	return true
}

// elect lets a node win the next epoch. As in package kraft, it needs every committed record.
func (s *epochState) elect(node uint8) bool {
	hasCommitted := true
	for i, r := range s.Logs[s.Leader].Records[:s.Committed] {
		hasCommitted = hasCommitted && s.Logs[node].Records[i] == r
	}
	enabled := s.Epoch < lastEpoch && hasCommitted
	s.Epoch++
	s.Leader, s.Leads[node] = node, s.Epoch
	return enabled
}

// follow lets the other node learn of the leader, and take its log.
func (s *epochState) follow() bool {
	other := 1 - s.Leader
	enabled := s.Leads[other] != 0 || s.Logs[other] != s.Logs[s.Leader]
	s.Leads[other], s.Logs[other] = 0, s.Logs[s.Leader]
	return enabled
}

// decide reads the epoch of a node that believes to lead. The decisions are interchangeable, so they begin in order.
func (s *epochState) decide(i int, node uint8) bool {
	isNext := s.Decisions[i].Phase == undecided && (i == 0 || s.Decisions[i-1].Phase != undecided)
	s.Decisions[i] = decision{Phase: decided, Node: node, Epoch: s.Leads[node]}
	return isNext && s.Leads[node] != 0
}

// admit is the check at the beginning of ApplyAsLeader.
func (s *epochState) admit(i int) bool {
	d := &s.Decisions[i]
	enabled := d.Phase == decided && s.Leads[d.Node] == d.Epoch
	d.Phase = admitted
	return enabled
}

// propose appends a command to the log of its own node.
func (rules *Rules) propose(s *epochState, i int) bool {
	d := &s.Decisions[i]
	leads := s.Leads[d.Node]
	mayAppend := leads == d.Epoch || rules.AppendsInAnyEpoch && leads != 0
	enabled := d.Phase == admitted && mayAppend
	d.Phase = appended
	return enabled && s.Logs[d.Node].append(i, leads)
}

// forward retries a command at the current leader, as Apply would.
func (rules *Rules) forward(s *epochState, i int) bool {
	d := s.Decisions[i]
	isInDoubt := d.Phase == appended && s.Leads[d.Node] == 0
	return rules.ForwardsDecision && isInDoubt && s.Logs[s.Leader].append(i, s.Epoch)
}

// execute commits the leader's next record. It reports whether that follows a command which a later leader has appended.
func (s *epochState) execute() (enabled, isOutdated bool) {
	log := &s.Logs[s.Leader]
	if s.Committed == log.End {
		return false, false
	}
	next := log.Records[s.Committed]
	isCopy := false // the session skips it
	for _, earlier := range log.Records[:s.Committed] {
		isCopy = isCopy || earlier.Decision == next.Decision
		isOutdated = isOutdated || earlier.Epoch > s.Decisions[next.Decision-1].Epoch
	}
	s.Committed++
	return true, isOutdated && !isCopy
}
