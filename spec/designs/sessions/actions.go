// Package sessions specifies forwarding, exactly-once retries and reads at a follower. It is the design
// of package impl/replicated.
//
// A follower issues two concurrent commands and two reads. It forwards them to the leader, and retries.
// Requests and responses may be lost, delayed or reordered. The log is abstract: a record is committed and
// applied at the leader in one step, which package kraft justifies. A change of leader appears as a
// request that fails after it has taken effect.
//
// In a stream, the commands must take effect in their order. The follower then sends one batch at a time, of one or both.
// order.go has the rules that only longer streams need.
//
// With restarts, the follower's machine is on disk. It keeps its state, while its sessions return to the last
// checkpoint. It then replays the log, and executes only the commands above its index.
package sessions

const (
	numCommands = 2
	numReads    = 2
	maxSessions = 2
	maxLog      = 10
)

// Phase is the progress of a command or a read.
type Phase uint8

// The phases. Only commands are Abandoned, and only reads are Asked or Indexed.
const (
	Idle Phase = iota
	Pending
	Asked   // the read waits for the response to a read index request
	Indexed // the read waits until the follower has applied up to its index
	Done
	Abandoned
)

// Record is a log record. A record with Seq 0 opens Session, or evicts all sessions if Session is 0.
type Record struct {
	Session, Seq uint8
	// Floor is the lowest sequence number whose result the client still needs.
	Floor uint8
	// Command is the index of the command.
	Command uint8
}

// Replica is a state machine with its table of sessions.
type Replica struct {
	Applied uint8
	// Session is the one open session, or 0. Results has bit Seq for each result that it keeps.
	Session, Floor, Results uint8
	// Runs counts how often the machine has executed each command.
	Runs [numCommands]uint8
}

// Command is the client's state of a command.
type Command struct {
	Phase  Phase
	Record Record
	Sends  uint8
	// Doubt is set if an attempt has ended without a response.
	Doubt bool
	// Waiting is the number of the attempt whose response the client awaits, or 0.
	Waiting uint8
	// InFlight has the record of each attempt that may still reach the leader.
	InFlight [3]Record
}

// Read is a linearizable read at the follower. It must see the log below Needs.
type Read struct {
	Phase        Phase
	Needs, Index uint8
}

// State is the state of the system.
type State struct {
	Log              [maxLog]Record
	Leader, Follower Replica
	// Session is the client's session, or 0. Opened and Evictions count the records that open and evict sessions.
	Session, Opened, Evictions uint8
	// Seq is the client's last sequence number in its session.
	Seq      uint8
	Commands [numCommands]Command
	Reads    [numReads]Read
	// Asking is set while a read index request is in flight. Answered is set while its response, which carries
	// Index, is in flight.
	Asking, Answered bool
	Index            uint8
	// Checkpoint is the follower at its last checkpoint. Stored is the index of its machine on disk.
	Checkpoint       Replica
	Stored, Restarts uint8
	_                [7]uint8
}

// Rules enables mistakes in the protocol.
type Rules struct {
	SnapshotOmitsResults, ReopensSession, AcceptsBelowFloor, FloorIsOwnSeq, RenewsInDoubt bool
	ReplayExecutes, ReplaySkipsSessions                                                   bool
	ReadSkipsWait, ReadSharesRequest                                                      bool
	BatchesOverlap, RetryKeepsFloor, LeaderReordersBatch                                  bool
	RetrySpansGap, ApplySkipsFence, ReturnsBeforeCommitIsKnown                            bool
	AppendsInAnyEpoch, ForwardsDecision                                                   bool
}

// outcome is the result of applying a command's record.
type outcome uint8

const (
	executed outcome = iota
	duplicate
	stale
	expired
)

// apply applies the next record at a replica.
func (rules *Rules) apply(r *Replica, record Record) outcome {
	r.Applied++
	if record.Seq == 0 || rules.ReopensSession && r.Session == 0 {
		r.Session, r.Floor, r.Results = record.Session, 0, 0
	}
	switch {
	case record.Seq == 0:
		return executed
	case record.Session != r.Session:
		return expired
	}
	r.Floor = max(r.Floor, record.Floor)
	r.Results &^= 1<<r.Floor - 1
	switch {
	case record.Seq < r.Floor && !rules.AcceptsBelowFloor:
		return stale
	case r.Results>>record.Seq&1 == 1:
		return duplicate
	}
	r.Results |= 1 << record.Seq
	r.Runs[record.Command]++
	return executed
}

// applyOnDisk applies the next record at a follower whose machine is on disk.
func (rules *Rules) applyOnDisk(s *State) {
	f := &s.Follower
	record, before := s.Log[f.Applied], f.Runs
	replays := f.Applied < s.Stored
	if replays && record.Seq != 0 && rules.ReplaySkipsSessions {
		f.Applied++
		return
	}
	rules.apply(f, record)
	if replays && !rules.ReplayExecutes {
		f.Runs = before
	} else if f.Runs != before {
		s.Stored = f.Applied
	}
}

// restart returns the follower's sessions to its checkpoint. Its machine keeps what it has executed.
func restart(s *State) {
	runs := s.Follower.Runs
	s.Follower = s.Checkpoint
	s.Follower.Runs = runs
	s.Restarts++
}

// commit appends a record, and applies it at the leader.
func (rules *Rules) commit(s *State, record Record) outcome {
	s.Log[s.Leader.Applied] = record
	return rules.apply(&s.Leader, record)
}

// open registers a session for a client that has none.
func (rules *Rules) open(s *State) bool {
	if s.Session != 0 || s.Opened == maxSessions {
		return false
	}
	s.Opened++
	s.Session, s.Seq = s.Opened, 0
	rules.commit(s, Record{Session: s.Session})
	return true
}

// send forwards a command for the first time or as a retry. A retry has the same session and sequence number.
func (rules *Rules) send(s *State, i int, limit uint8) bool {
	c := &s.Commands[i]
	if c.Phase > Pending || c.Sends == limit || c.Phase == Idle && (s.Session == 0 || i > 0 && s.Commands[i-1].Phase == Idle) {
		return false
	}
	if c.Phase == Idle {
		s.Seq++
		c.Phase, c.Record = Pending, Record{Session: s.Session, Seq: s.Seq, Floor: s.Seq, Command: uint8(i)}
		if other := &s.Commands[1-i]; other.Phase == Pending && other.Record.Session == s.Session && !rules.FloorIsOwnSeq {
			c.Record.Floor = other.Record.Seq
		}
	}
	c.Doubt = c.Doubt || c.Waiting != 0
	c.InFlight[c.Sends] = c.Record
	c.Sends++
	c.Waiting = c.Sends
	return true
}

// sendBatch makes an attempt at the batch of a stream that ends with command last. Its floor is its first command.
func (rules *Rules) sendBatch(s *State, last int, limit uint8) bool {
	first, second := &s.Commands[0], &s.Commands[1]
	switch {
	case last == 0:
		return second.Phase != Pending && rules.send(s, 0, limit)
	case first.Phase > Pending || first.Phase == Pending && rules.BatchesOverlap && second.Phase == Idle:
		return rules.sendWithFloor(s, 1, limit, second)
	}
	isOneBatch := first.Phase == second.Phase && first.Sends == second.Sends && !rules.BatchesOverlap
	return isOneBatch && rules.send(s, 0, limit) && rules.sendWithFloor(s, 1, limit, first)
}

// sendWithFloor is send with the number of a command as the floor of this attempt.
func (rules *Rules) sendWithFloor(s *State, i int, limit uint8, floor *Command) bool {
	c := &s.Commands[i]
	isRetry := c.Phase == Pending
	if !rules.send(s, i, limit) {
		return false
	}
	if keeps := isRetry && rules.RetryKeepsFloor || rules.BatchesOverlap; !keeps {
		c.InFlight[c.Sends-1].Floor = floor.Record.Seq
	}
	return true
}

// followsInBatch reports whether an attempt of a command must wait for the command before it in its batch.
func (rules *Rules) followsInBatch(s *State, i, attempt int) bool {
	record, before := s.Commands[i].InFlight[attempt], s.Commands[0].InFlight[attempt]
	isOneBatch := i == 1 && record.Floor < record.Seq && before.Seq != 0 && !rules.BatchesOverlap
	return isOneBatch && !rules.LeaderReordersBatch
}

// respond gives the client the outcome of the attempt that it awaits. A command whose session has expired
// may move to a new one only if no earlier attempt can have been executed.
func (rules *Rules) respond(s *State, c *Command, o outcome) {
	c.Waiting = 0
	switch {
	case o == executed || o == duplicate:
		c.Phase = Done
	case o == expired && (!c.Doubt || rules.RenewsInDoubt):
		c.Phase = Idle
	default:
		c.Phase = Abandoned
	}
	if o == expired && s.Session == c.Record.Session {
		s.Session = 0
	}
}

// install replaces the follower's state by the leader's snapshot.
func (rules *Rules) install(s *State) bool {
	behind := s.Follower.Applied < s.Leader.Applied
	s.Follower = s.Leader
	if rules.SnapshotOmitsResults {
		s.Follower.Results = 0
	}
	return behind
}

// beginRead starts a read, which must see everything committed so far.
func (rules *Rules) beginRead(s *State, i int) bool {
	if s.Reads[i].Phase != Idle || i > 0 && s.Reads[i-1].Phase == Idle {
		return false
	}
	s.Reads[i] = Read{Phase: Pending, Needs: s.Leader.Applied}
	if s.Asking && rules.ReadSharesRequest {
		s.Reads[i].Phase = Asked
	}
	return true
}

// moveReads advances the reads that are in one phase, and reports whether there were any.
func moveReads(s *State, from, to Phase, index uint8) (moved bool) {
	for i := range s.Reads {
		if r := &s.Reads[i]; r.Phase == from {
			r.Phase, r.Index, moved = to, index, true
		}
	}
	return moved
}
