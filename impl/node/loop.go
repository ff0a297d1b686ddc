package node

import (
	"fmt"
	"runtime/debug"
	"time"

	"github.com/quorate/quorate/impl/core"
	"github.com/quorate/quorate/impl/driver"
	"github.com/quorate/quorate/impl/internal/catchup"
	"github.com/quorate/quorate/impl/node/internal/pending"
	"github.com/quorate/quorate/impl/wire"
	"github.com/quorate/quorate/traces/event"
)

// loop is the replica at work. One goroutine at a time has it (turns.go), and so the core, the log and
// the trace have one user. Others hand it inputs, operations of clients, or a function ([Node.ask]).
type loop struct {
	n        *Node
	replica  *core.Replica
	driver   *driver.Driver
	unlock   func() // the directory
	effects  core.Effects
	steps    int64     // as the driver counts them
	began    time.Time // of the step in progress, if there is an Observer
	peers    map[core.ReplicaID]*peer
	opened   int64 // connections to them
	inbound  map[core.ConnID]*inboundRequest
	sends    []send
	catchUp  *catchup.Tracker // of the replicas that fetch from this one
	voterSet *core.VoterSet   // in force, as others have been told
	followed *core.ReplicaID  // the leader so far, of a node without a cluster id

	// Operations of clients.
	client  core.ClientID
	waiting map[core.ClientID][]*clientOp
	results []finished
	batcher *batcher // of the batch that was committed last

	// When the next step is due, since the start. The timer fires then or before, as setting it costs
	// more than looking.
	due     time.Duration
	fires   time.Duration // 0: it has
	settled int64         // the step after which due was set

	flush *core.Input // what is to follow a flush that comes next; nil: none

	// The recording.
	trace    *event.Writer // nil: none
	pending  *pending.File // nil: no trace
	optional bool          // the node goes on if the trace cannot be written

	// A close in progress.
	resigned bool
	deadline time.Time
}

// input is an input of the core, with its connection.
type input struct {
	core.Input
	link     driver.Link
	from     *outConn // InputResponse, InputRequestFailed
	broken   error    // why from is of no more use; nil: it works
	accepted *inConn  // InputRequest
	header   wire.Header
}

// send is a message that is held back until the events of its step are written.
type send struct {
	to      *outConn
	request outRequest
	back    *inConn
	frame   *frame
}

// inboundRequest is the last request on an accepted connection.
type inboundRequest struct {
	on     *inConn
	header wire.Header
	link   driver.Link // as the trace names the connection
	has    position    // what the request says of a log
}

func newLoop(n *Node) *loop {
	l := &loop{
		n: n, unlock: func() {}, peers: map[core.ReplicaID]*peer{}, inbound: map[core.ConnID]*inboundRequest{}, waiting: map[core.ClientID][]*clientOp{},
	}
	l.catchUp = catchup.NewTracker(n.cfg.Core)
	l.effects.Reuse = true // an event is encoded within its step
	return l
}

// run begins, and ends with the node.
func (l *loop) run() {
	defer l.stopped()
	l.begin()
	l.settle(l.carryOut(nil))
	l.n.rest(l)
	l.n.flusher.run(l.n)
	l.n.worker()
	<-l.n.loop // for good
}

// do does a step, unless the node has ended: it may have failed.
func (l *loop) do(step func() error) {
	if l.n.ctx.Err() == nil {
		l.settle(step())
	}
}

// settle does the flush that a step has asked for, and ends the node if either fails. Then it sees when
// the next step is due.
func (l *loop) settle(err error) {
	if err == nil {
		err = l.flushed()
	}
	if err != nil {
		l.n.fail(err)
		return
	}
	if l.resigned && (!l.sendingEndQuorum() || !time.Now().Before(l.deadline)) {
		l.n.fail(ErrStopped)
		return
	}
	batching := l.batcher.waiting()
	if busy := batching || l.replica.Busy(); l.settled != l.steps || busy != l.n.busy.Load() {
		l.settled = l.steps
		wake := l.untilWake()
		if batching {
			wake = min(wake, time.Until(l.batcher.until))
		}
		if busy {
			wake = min(wake, time.Duration(core.Patience)*time.Millisecond)
			l.refuse()
		}
		l.n.busy.Store(busy)
		l.due = time.Since(l.n.start) + wake
	}
	if l.fires == 0 || l.due < l.fires {
		l.fires = l.due
		l.n.timer.Reset(l.due - time.Since(l.n.start))
	}
}

// StepsWithin is the longest time between two steps. An idle sole voter has no timer, but its [Observer]
// must see that it is alive.
const StepsWithin = time.Second

// untilWake is how long the loop may sleep.
func (l *loop) untilWake() time.Duration {
	d := StepsWithin
	if l.effects.Wake != core.Never {
		// Ticks are cut off: wake in the tick after, never before.
		d = min(d, time.Duration(l.effects.Wake)*time.Millisecond-time.Since(l.n.start))
	}
	if l.resigned {
		d = min(d, time.Until(l.deadline))
	}
	return max(d, 0)
}

// sendingEndQuorum reports whether a resigned leader still awaits a response to EndQuorumEpoch.
func (l *loop) sendingEndQuorum() bool {
	if l.replica.State().Role != core.Resigned {
		return false
	}
	for _, p := range l.peers {
		if p.busy {
			return true
		}
	}
	return false
}

// step gives the core an input and carries out the effects.
func (l *loop) step(in *input) error {
	l.begin()
	now := l.n.now()
	switch in.Kind {
	case core.InputRequest:
		a := l.inbound[in.accepted.id]
		if a == nil {
			a = &inboundRequest{on: in.accepted}
			l.inbound[in.accepted.id] = a
		}
		a.header, a.link = in.header, in.link
		if m := in.Message; m != nil {
			l.driver.Locate(m)
			l.catchUp.Request(now, in.Conn, m)
			a.has = position{m.From.ID, m.Offset, m.LastEpoch, m.HighWatermark}
		}
	case core.InputDisconnected:
		if a := l.inbound[in.Conn]; a != nil {
			l.catchUp.Disconnected(a.has.of, in.Conn)
		}
		delete(l.inbound, in.Conn)
	case core.InputResponseArriving:
		if in.Peer == l.replica.State().Leader {
			l.n.probe.recordContact(l.n.start)
		}
	case core.InputResponse, core.InputRequestFailed:
		if in.Kind == core.InputResponse {
			l.driver.Locate(in.Message)
			if in.Message.Error == core.None && in.from.peer == l.replica.State().Leader {
				l.n.probe.recordContact(l.n.start)
			}
			if in.Message.Kind == core.BeginQuorumEpoch {
				in.Size = l.catchUp.InTransit(in.Peer)
			}
		}
		if p := l.peers[in.from.peer]; p.conn == in.from {
			if in.Kind == core.InputResponse {
				l.watchResponse(in.Message)
			}
			if in.broken != nil {
				if p.busy {
					l.watchFailure(p.conn, in.broken)
				}
				p.conn, in.Correlation = nil, p.last
			}
			p.busy = false
			in.from.direct = in.from.direct || in.Kind == core.InputResponse && in.from.now.raw != nil
		}
	}
	if err := l.guarded(func() error {
		l.replica.Step(now, &in.Input, &l.effects)
		return nil
	}); err != nil {
		return err
	}
	if err := l.carryOut(in); err != nil {
		return err
	}
	return l.loss()
}

// guarded calls the core. If an assertion fails, no effect of the step is carried out: the replica stops
// as after a storage failure, and the error lists the core's last inputs.
func (l *loop) guarded(call func() error) (err error) {
	defer func() {
		switch p := recover().(type) {
		case nil:
		case string: // an assertion, which says "core: ..."
			err = fmt.Errorf("replica %d: %s", l.n.cfg.ID, p)
		default:
			err = fmt.Errorf("replica %d: core: %v\n%s", l.n.cfg.ID, p, debug.Stack())
		}
	}()
	return call()
}

// carryOut carries out the effects of a step: storage and trace first, then messages and results.
func (l *loop) carryOut(in *input) error {
	l.steps++
	if in == nil {
		in = &input{}
		if err := l.driver.Apply(nil, in.link, l.effects.Ops, l); err != nil {
			return err
		}
	} else {
		if l.pending != nil {
			if err := l.pending.Write(l.effects.Ops, l.steps, l.driver.Events(), in.link); err != nil {
				return err
			}
		}
		if err := l.driver.Apply(&in.Input, in.link, l.effects.Ops, l); err != nil {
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
		l.n.applier.awake()
	}
	return nil
}

// dispatch sends the step's messages. It does not block: a connection has one request or response at a
// time, and room for it.
func (l *loop) dispatch() {
	for i := range l.sends {
		s := &l.sends[i]
		if s.to != nil {
			s.to.send(s.request)
		} else {
			s.back.respond(s.frame)
		}
	}
	clear(l.sends)
	l.sends = l.sends[:0]
}

// publish stores the replica's state for other goroutines, and reports whether the applier must wake up.
func (l *loop) publish() bool {
	l.useVoters()
	now := State{State: l.replica.State(), ID: l.n.cfg.ID, Incarnation: l.n.incarnation, VoterSet: l.voterSet}
	was := l.n.state.Load()
	if was != nil && *was == now || !l.oneLeader(now.Leader) {
		return false
	}
	s := new(State)
	*s = now
	l.n.state.Store(s)
	if was != nil {
		l.logTruncation(was, s)
		l.noteChange(was, s)
	}
	return was == nil || s.HighWatermark > was.HighWatermark || s.LogStart > was.LogStart ||
		s.Role != was.Role || s.Epoch != was.Epoch || s.Leader != was.Leader
}

// noteChange informs the cleaner and the stall monitor of a new state.
func (l *loop) noteChange(was, is *State) {
	if is.Snapshot != was.Snapshot {
		l.n.stalls.installed = l.n.stalls.installed || is.Snapshot == was.Fetching
		select {
		case l.n.clean <- struct{}{}:
		default:
		}
	}
	if is.Epoch != was.Epoch {
		l.n.stalls.lost = 0
		l.n.endStall(false)
	}
}

// oneLeader ends a node that does not know its cluster id and turns to a second leader:
// before anything of that one can be seen.
func (l *loop) oneLeader(leader core.ReplicaID) bool {
	if !l.n.cfg.Discover || leader == core.NoReplica || l.n.codec.Cluster() != "" {
		return true
	}
	if l.followed == nil {
		first := leader // the argument stays where it is
		l.followed = &first
	}
	if *l.followed == leader {
		return true
	}
	l.n.fail(fmt.Errorf("%w: replica %d, after replica %d", ErrOtherLeader, leader, *l.followed))
	return false
}

// stopped ends everything after the loop.
func (l *loop) stopped() {
	l.n.cancel()
	close(l.n.ended)
	l.abandon() // who waits for an operation may be one of those that are waited for
	l.n.wg.Wait()
	l.release()
	close(l.n.done)
}

// begin records the start time of a step, if there is an Observer.
func (l *loop) begin() {
	if l.n.cfg.Observer != nil {
		l.began = time.Now()
	}
}

// observe reports the step to the Observer.
func (l *loop) observe() {
	if l.n.cfg.Observer != nil {
		l.n.cfg.Observer.Stepped(l.began, time.Now(), l.n.State())
	}
}
