package loop

import (
	"errors"
	"fmt"
	"runtime/debug"
	"time"

	"github.com/quorate/quorate/impl/core"
	"github.com/quorate/quorate/impl/driver"
	"github.com/quorate/quorate/impl/internal/catchup"
	"github.com/quorate/quorate/impl/log"
	"github.com/quorate/quorate/impl/node/internal/lifecycle"
	"github.com/quorate/quorate/impl/node/internal/peers"
	"github.com/quorate/quorate/impl/node/internal/server"
	"github.com/quorate/quorate/impl/wire"
	"github.com/quorate/quorate/traces/event"
)

// stepper is the part of a Loop that one goroutine holds at a time (turns.go): the core, the log and
// the trace.
type stepper struct {
	*Loop
	replica  *core.Replica
	effects  core.Effects
	steps    int64     // the driver's step count
	began    time.Time // start of the current step, if there is an Observer
	inbound  map[core.ConnID]*inboundRequest
	sends    []send
	buffer   log.Span         // for the records of a response to an observer
	shared   *server.Shared   // the records of the next response, if they are cached
	catchUp  *catchup.Tracker // tracks the replicas that fetch from this node
	voterSet *core.VoterSet   // as last passed to UseVoters
	followed *core.ReplicaID  // the first leader followed while the cluster id is unknown
	accepted acceptance

	complete map[core.SnapshotID]bool // the snapshots that may be sent, with Config.Incomplete

	// Operations of clients.
	client  core.ClientID
	waiting map[core.ClientID][]*Op
	results []finished
	batcher *batcher // writers of the last committed batch

	// When the next step is due, since the start. The timer may fire earlier, because resetting it
	// costs more than a needless wake-up.
	due     time.Duration
	fires   time.Duration // when the timer fires; 0: it has fired
	settled int64         // the step after which due was set

	flushes flushState

	tracing tracing
	known   core.Offset // the highest offset that was ever known to be committed

	// The state of a clean stop in progress.
	resigned bool
	deadline time.Time
}

// input is an input of the core, with its connection.
type input struct {
	core.Input
	link     driver.Link
	from     *peers.Conn  // InputResponse, InputRequestFailed
	buffer   []byte       // the memory of an InputResponse
	broken   error        // the error that closed the connection, if any
	accepted *server.Conn // InputRequest
	header   wire.Header
	cluster  string // the id in the request
	held     bool   // the loop has kept a copy until the end of a flush
}

// send is a message that is held back until the end of its step.
type send struct {
	to      *peers.Conn
	request peers.Request
	back    *server.Conn
	frame   *server.Frame
}

// inboundRequest is the last request on an accepted connection.
type inboundRequest struct {
	on       *server.Conn
	header   wire.Header
	link     driver.Link // the connection's name in the trace
	has      position    // the end of the sender's log
	stated   stated
	recorded *event.Request // stated as a recording has it, or nil if not converted yet
}

// do runs a step, unless the node has stopped.
func (l *stepper) do(step func() error) {
	if !l.group.Stopped() {
		l.settle(step())
	}
}

// settle passes on the flush that a step has requested, or stops the node if the step has failed. Then it
// sets the timer for the next step.
func (l *stepper) settle(err error) {
	if err == nil {
		err = l.checkpoint()
	}
	if err == nil {
		err = l.requestFlush()
	}
	if err != nil {
		l.group.Fail(err)
		return
	}
	if l.resigned && (l.replica.State().Role != core.Resigned || !l.pool.Busy() || !time.Now().Before(l.deadline)) {
		l.group.Fail(lifecycle.ErrStopped)
		return
	}
	batching := l.batcher.waiting()
	if busy := batching || l.replica.Busy(); l.settled != l.steps || busy != l.busy.Load() {
		l.settled = l.steps
		wake := l.untilWake()
		if batching {
			wake = min(wake, time.Until(l.batcher.until))
		}
		if busy {
			wake = min(wake, time.Duration(core.Patience)*time.Millisecond)
			l.refuse()
		}
		l.busy.Store(busy)
		l.due = time.Since(l.cfg.Start) + wake
	}
	if l.fires == 0 || l.due < l.fires {
		l.fires = l.due
		l.timer.Reset(l.due - time.Since(l.cfg.Start))
	}
}

// StepsWithin is the longest time between two steps. An idle sole voter has no timer, but its observer
// must see that it is alive.
const StepsWithin = time.Second

// untilWake is how long the loop may sleep.
func (l *stepper) untilWake() time.Duration {
	d := StepsWithin
	if l.effects.Wake != core.Never {
		// Ticks are rounded down, so wake in the following tick and never early.
		d = min(d, time.Duration(l.effects.Wake)*time.Millisecond-time.Since(l.cfg.Start))
	}
	if l.resigned {
		d = min(d, time.Until(l.deadline))
	}
	return max(d, 0)
}

// step gives the core an input and carries out the effects.
func (l *stepper) step(in *input) error {
	l.begin()
	now := l.Now()
	l.tracing.now = now
	switch in.Kind {
	case core.InputRequest:
		a := l.inbound[in.Conn]
		if a == nil {
			a = &inboundRequest{on: in.accepted}
			l.inbound[in.Conn] = a
		}
		a.header, a.link, l.tracing.received = in.header, in.link, a
		if m := in.Message; m != nil {
			if s := (stated{in.cluster, m.From, m.To}); s != a.stated {
				a.stated, a.recorded = s, nil
			}
			if l.hasOtherHistory(m) {
				l.refuseHistory(m, a)
				return nil
			}
			l.watchSender(in, now)
			l.cfg.Driver.Locate(m)
			l.catchUp.Request(now, in.Conn, m)
			m.MaxBytes = a.on.ResponseLimit(m.MaxBytes)
			l.withholdIncomplete(m)
			a.has = position{m.From.ID, m.Offset, m.LastEpoch, m.HighWatermark}
		}
	case core.InputFlushed:
		l.flushes.completed = in.Flush
	case core.InputDisconnected:
		if a := l.inbound[in.Conn]; a != nil {
			l.catchUp.Disconnected(a.has.of, in.Conn)
		}
		delete(l.inbound, in.Conn)
	case core.InputResponseArriving:
		if in.Peer == l.replica.State().Leader {
			l.RecordContact()
		}
	case core.InputResponse, core.InputRequestFailed:
		if err := l.checkHistory(in); err != nil {
			return err
		}
		if in.Kind == core.InputResponse {
			l.watchSender(in, now)
			l.cfg.Driver.Locate(in.Message)
			if in.Message.Error == core.None && in.from.Peer == l.replica.State().Leader {
				l.RecordContact()
			}
			if in.Message.Kind == core.BeginQuorumEpoch {
				in.Size = l.catchUp.InTransit(in.Peer)
			}
		}
		if l.pool.Finish(in.from, &in.Input, in.broken) && in.Kind == core.InputResponse {
			l.watchResponse(in.Message)
		}
	}
	if err := l.guarded(func() error {
		l.replica.Step(now, &in.Input, &l.effects)
		return nil
	}); err != nil {
		return err
	}
	if err := l.execute(in); err != nil {
		return err
	}
	if served, ok := l.cfg.Driver.Served(); ok {
		return l.step(&input{Input: served})
	}
	return l.loss()
}

// guarded calls the core. If an assertion fails, no effect of the step is carried out: the replica stops
// as after a storage failure, and the error lists the core's last inputs.
func (l *stepper) guarded(call func() error) (err error) {
	defer func() {
		switch p := recover().(type) {
		case nil:
		case string: // a failed assertion: "core: ..."
			err = fmt.Errorf("replica %d: %s", l.id, p)
		default:
			err = fmt.Errorf("replica %d: core: %v\n%s", l.id, p, debug.Stack())
		}
	}()
	return call()
}

// execute executes the effects of a step: storage and trace first, then messages and results.
func (l *stepper) execute(in *input) error {
	l.steps++
	if in == nil {
		in = &input{}
		if err := l.cfg.Driver.Apply(nil, in.link, l.effects.Ops, l); err != nil {
			return err
		}
	} else {
		if err := l.cfg.Driver.Apply(&in.Input, in.link, l.effects.Ops, l); err != nil {
			return err
		}
	}
	l.dispatch()
	news := l.publish()
	l.observe()
	if len(l.results) > 0 {
		news = true
		l.finish()
	}
	if news {
		lifecycle.Signal(l.Progress)
	}
	return nil
}

// dispatch sends the step's messages. It does not block, because connections have room for all the
// messages that may be in flight.
func (l *stepper) dispatch() {
	for i := range l.sends {
		s := &l.sends[i]
		if s.to != nil {
			s.to.Send(s.request)
		} else {
			s.back.Respond(s.frame)
		}
	}
	clear(l.sends)
	l.sends = l.sends[:0]
}

// publish stores the replica's state for other goroutines, and reports whether the applier must wake up.
func (l *stepper) publish() bool {
	if set := l.replica.VoterSet(); set != l.voterSet {
		l.voterSet = set
		l.cfg.UseVoters(set)
	}
	l.leadsUntil.Store(int64(l.replica.LeadsUntil()))
	l.publishUnreached()
	now := State{State: l.replica.State(), VoterSet: l.voterSet}
	was := l.state.Load()
	now.Committed = max(was.Committed, now.HighWatermark)
	if !l.oneLeader(now.Leader) || *was == now {
		return false
	}
	s := &now
	l.state.Store(s)
	l.known = max(l.known, s.HighWatermark)
	l.logTruncation(was, s)
	l.noteChange(was, s)
	return s.HighWatermark > was.HighWatermark || s.LogStart > was.LogStart ||
		s.Role != was.Role || s.Epoch != was.Epoch || s.Leader != was.Leader
}

// noteChange informs the cleaner and the stall monitor of a new state.
func (l *stepper) noteChange(was, is *State) {
	if is.Snapshot != was.Snapshot {
		l.stalls.installed = l.stalls.installed || is.Snapshot == was.Fetching
		lifecycle.Signal(l.Snapshotted)
	}
	if is.Epoch != was.Epoch {
		l.spans.clear()
		l.stalls.lost = 0
		l.endStall(false)
	}
}

// oneLeader stops a node without a cluster id that turns to a second leader, before any record of
// that leader is visible.
func (l *stepper) oneLeader(leader core.ReplicaID) bool {
	if !l.cfg.Discover || leader == core.NoReplica || l.cfg.Codec.Cluster() != "" {
		return true
	}
	if l.followed == nil {
		first := leader // so that the argument does not escape
		l.followed = &first
	}
	if *l.followed == leader {
		return true
	}
	l.group.Fail(fmt.Errorf("%w: replica %d, after replica %d", ErrOtherLeader, leader, *l.followed))
	return false
}

// begin records the start time of a step, if there is an Observer.
func (l *stepper) begin() {
	if l.cfg.Stepped != nil {
		l.began = time.Now()
	}
}

// observe reports the step to the Observer.
func (l *stepper) observe() {
	if l.cfg.Stepped != nil {
		l.cfg.Stepped(l.began, time.Now())
	}
}

// ErrOtherLeader stops a node without a cluster id that would follow a second leader.
var ErrOtherLeader = errors.New("the leader changed before the cluster id was known")
