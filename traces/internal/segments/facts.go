package segments

import (
	"maps"
	"math"
	"os"

	"github.com/quorate/quorate/traces/event"
)

// facts holds the evidence in some files about the run that they come from.
type facts struct {
	disks map[event.Node]bool // of the recording nodes
	// clusters has the ids that the recording nodes start with or learn, and voters the members of all their voter sets.
	clusters map[string]bool
	voters   map[int32]bool
	// formatted has the times of the files in which each node formats a disk, in Unix milliseconds.
	formatted map[int32]span
	// processes has the connection ranges of each incarnation that is recorded or heard from. They are random, and so
	// differ between runs whose ids are all equal.
	processes map[incarnation]map[int64]bool
	messages  map[connection]span // correlation ids
	events    map[recorded]span   // sequence numbers
	time, log span                // Unix milliseconds and offsets
	lives     map[event.Node]life
}

// life is what some files show of one disk.
type life struct {
	// firstStart is the lowest incarnation. shortest is the least end of its log, and committed the most that it has stored as committed.
	firstStart          int32
	shortest, committed int64
}

func (f *facts) noteLife(disk event.Node, l life) {
	if old, ok := f.lives[disk]; ok {
		l = life{min(l.firstStart, old.firstStart), min(l.shortest, old.shortest), max(l.committed, old.committed)}
	}
	f.lives[disk] = l
}

type incarnation struct{ node, inc int32 }

// connection omits the target, which its opener may not know.
type connection struct {
	incarnation
	n int64
}

// recorded is a replica's process, and the recorder that has written its events.
type recorded struct {
	connection
	recorder int64
}

// span is the numbers from first to last.
type span struct{ first, last int64 }

var noSpan = span{math.MaxInt64, math.MinInt64}

func (s span) with(o span) span     { return span{min(s.first, o.first), max(s.last, o.last)} }
func (s span) overlaps(o span) bool { return s.first <= o.last && o.first <= s.last }

func widen[K comparable](spans map[K]span, key K, s span) {
	if old, ok := spans[key]; ok {
		s = s.with(old)
	}
	spans[key] = s
}

func newFacts() *facts {
	return &facts{
		disks: map[event.Node]bool{}, formatted: map[int32]span{}, processes: map[incarnation]map[int64]bool{},
		clusters: map[string]bool{}, voters: map[int32]bool{},
		messages: map[connection]span{}, events: map[recorded]span{}, time: noSpan, log: noSpan, lives: map[event.Node]life{},
	}
}

// borrow opens a file that Find has closed, since it cannot keep the files of all runs open. If a node has renamed the
// file since, its parts yield nothing.
func (s *source) borrow() (release func()) {
	s.handle, _ = os.Open(s.Path) // reads of a nil file fail
	return s.closeHandle
}

// read adds the facts of a file.
func (f *facts) read(s *source) {
	defer s.borrow()()
	var c cursor
	defer c.close()
	file, now := int64(0), int64(0)
	for _, p := range s.parts {
		if p.header == nil {
			s.measure()
		} else if p.file != file {
			file, now = p.file, p.file
		}
		var own recorded
		clock := noSpan
		c.each(p, func(e *event.Entry) bool {
			if r := e.Replica; r != nil {
				own = recorded{connection{incarnation{p.node, r.Inc}, r.Conns}, p.process}
				f.noteProcess(own.connection)
				f.noteCluster(r.Cluster)
				for _, id := range r.Voters {
					f.voters[id] = true
				}
			}
			f.noteCluster(e.Cluster)
			if e.Setup != nil && (e.Setup.Action == "BeginFormat" || e.Setup.Action == "Format") {
				widen(f.formatted, p.node, span{file, file})
			}
			if e.Event != nil {
				f.noteEvent(e.Event, own)
				clock = clock.with(span{e.Millis, e.Millis})
			}
			return true
		})
		if p.header != nil && clock != noSpan { // the time between processes is unknown, so the end may be later
			now += clock.last - clock.first
			f.time = f.time.with(span{file, now})
		}
	}
}

func (f *facts) noteCluster(id string) {
	if id != "" {
		f.clusters[id] = true
	}
}

func (f *facts) noteEvent(e *event.Event, own recorded) {
	if own.recorder != 0 {
		widen(f.events, own, span{e.Seq, e.Seq})
	}
	f.disks[e.Node] = true
	f.noteLife(e.Node, life{e.Inc, e.State.LogEnd, min(e.State.HighWatermark, e.State.Flushed)})
	for _, v := range e.State.Voters {
		f.voters[v.ID] = true
	}
	f.log = f.log.with(span{e.State.LogEnd, e.State.LogEnd})
	if e.Recv != nil {
		f.noteMessage(e.Recv)
	}
	for i := range e.Send {
		f.noteMessage(&e.Send[i])
	}
}

func (f *facts) noteMessage(m *event.Message) {
	if m.External || m.Conn.N < event.ConnsPerProcess { // clients and earlier releases count from 1
		return
	}
	conn := connection{incarnation{m.Conn.From, m.Conn.Inc}, m.Conn.N}
	if _, known := f.messages[conn]; !known {
		f.noteProcess(conn)
	}
	widen(f.messages, conn, span{int64(m.Correlation), int64(m.Correlation)})
}

func (f *facts) noteProcess(c connection) {
	if f.processes[c.incarnation] == nil {
		f.processes[c.incarnation] = map[int64]bool{}
	}
	f.processes[c.incarnation][c.n/event.ConnsPerProcess] = true
}

func (f *facts) add(o *facts) {
	maps.Copy(f.disks, o.disks)
	maps.Copy(f.clusters, o.clusters)
	maps.Copy(f.voters, o.voters)
	for inc, ranges := range o.processes {
		for n := range ranges {
			f.noteProcess(connection{inc, n * event.ConnsPerProcess})
		}
	}
	for node, s := range o.formatted {
		widen(f.formatted, node, s)
	}
	for key, s := range o.events {
		widen(f.events, key, s)
	}
	for disk, l := range o.lives {
		f.noteLife(disk, l)
	}
	f.time, f.log = f.time.with(o.time), f.log.with(o.log)
}

// compare counts the incarnations that both know as the same process, and as different ones.
func (f *facts) compare(o *facts) (same, different int) { return f.compareExcept(o, nil) }

// compareExcept is compare without the differences of some nodes.
func (f *facts) compareExcept(o *facts, nodes map[int32]bool) (same, different int) {
	for inc, ranges := range f.processes {
		switch others := o.processes[inc]; {
		case intersect(ranges, others):
			same++
		case others != nil && !nodes[inc.node]:
			different++
		}
	}
	return same, different
}

// replaced returns the nodes that both have recorded, on different disks.
func (f *facts) replaced(o *facts) map[int32]bool {
	nodes := map[int32]bool{}
	for mine := range f.disks {
		for other := range o.disks {
			if mine.ID == other.ID && mine.Dir != other.Dir {
				nodes[mine.ID] = true
			}
		}
	}
	return nodes
}

// rewrites reports whether both have the same events from different recorders, as after trace shrink or trace degrade.
func (f *facts) rewrites(o *facts) bool {
	for a, mine := range f.events {
		for b, other := range o.events {
			if a.connection == b.connection && a.recorder != b.recorder && mine.overlaps(other) {
				return true
			}
		}
	}
	return false
}

func intersect[K comparable](a, b map[K]bool) bool {
	for key := range a {
		if b[key] {
			return true
		}
	}
	return false
}
