package explore

// This file runs a System without interning or caches. It is the slow second engine against which the interned one is
// tested.

import (
	"bytes"
	"fmt"
	"slices"
	"sync"

	"github.com/quorate/quorate/checker/contract"
	"github.com/quorate/quorate/checker/internal/store"
	"github.com/quorate/quorate/checker/report"
)

// flatProcesses determines the size of a FlatState, so changing it invalidates checkpoints.
const flatProcesses = 6

// FlatState is a System's state as plain structs. Unused process and message entries are zero, and messages are
// sorted by their bytes.
type FlatState[R, M, G comparable] struct {
	Processes [flatProcesses]R
	Network   [contract.MaxMessages]M
	Ghost     G
	Spent     [contract.MaxBudgets]uint8
	Messages  uint8
}

// Flat turns a System into a specification over plain structs. It shares only the description of states with
// Interned, and caches nothing. It is slow, and serves as a reference in tests.
func Flat[R, M, G comparable](sys contract.System[R, M, G]) Spec[FlatState[R, M, G]] {
	erased := eraseSystem(sys)
	info := erased.info
	if err := systemError(info, erased.types); err != nil {
		panic(err)
	}
	if n := len(info.Processes); n > flatProcesses {
		panic(fmt.Errorf("%s has %d processes, but Flat supports at most %d: use Interned", info.Name, n, flatProcesses))
	}
	if info.AnyInFlight {
		panic(fmt.Errorf("%s sets AnyInFlight, but Flat holds at most %d messages: use Interned", info.Name, contract.MaxMessages))
	}
	return &flat[R, M, G]{sys: sys, erased: erased, checks: checksOf(sys), info: info, layout: layoutsOf[R, M, G]()}
}

// flat is the specification that Flat returns.
type flat[R, M, G comparable] struct {
	sys    contract.System[R, M, G]
	erased *system
	checks systemChecks[R, M, G]
	info   *contract.Info
	layout layouts[R, M, G]
	mu     sync.Mutex // a System need not be safe for concurrent use
}

func (f *flat[R, M, G]) Info() *contract.Info { return f.info }

// locks marks a specification whose Next takes a lock.
func (f *flat[R, M, G]) locks() {}

func (f *flat[R, M, G]) Init(out *Sink[FlatState[R, M, G]]) {
	f.sys.Init(func(processes []R, network []M, ghost G) {
		var s FlatState[R, M, G]
		copy(s.Processes[:], processes)
		s.Ghost = ghost
		s.Messages = uint8(len(network))
		copy(s.Network[:], network)
		f.sort(&s)
		*out.Slot() = s
		out.Commit(-1, contract.Instance{}, 0, 0)
	})
}

func (s *FlatState[R, M, G]) network() []M { return s.Network[:s.Messages] }

func (f *flat[R, M, G]) sort(s *FlatState[R, M, G]) {
	slices.SortFunc(s.network(), func(a, b M) int { return bytes.Compare(f.layout.message.bytes(&a), f.layout.message.bytes(&b)) })
}

// Fingerprint hashes part by part, so padding between parts does not matter.
func (f *flat[R, M, G]) Fingerprint(s *FlatState[R, M, G]) uint64 {
	h := uint64(0)
	for i := range f.info.Processes {
		h = store.HashBytes(f.layout.process.bytes(&s.Processes[i]), h)
	}
	for i := range s.network() {
		h = store.HashBytes(f.layout.message.bytes(&s.Network[i]), h+uint64(i))
	}
	h = store.HashBytes(f.layout.ghost.bytes(&s.Ghost), h)
	return store.HashBytes(s.Spent[:], h)
}

// FingerprintWithoutBudgets implements Projector.
func (f *flat[R, M, G]) FingerprintWithoutBudgets(s *FlatState[R, M, G]) uint64 {
	t := *s
	t.Spent = [contract.MaxBudgets]uint8{}
	return f.Fingerprint(&t)
}

// flatStep is a step in progress: its current state and its parts so far.
type flatStep[R, M, G comparable] struct {
	state    FlatState[R, M, G]
	process  int
	instance contract.Instance
	stepProps
	detail Detail
}

func (f *flat[R, M, G]) Next(s *FlatState[R, M, G], out *Sink[FlatState[R, M, G]]) {
	f.mu.Lock()
	defer f.mu.Unlock()
	for b := 1; b < len(f.info.Budgets); b++ {
		if limit := f.info.Budgets[b].Limit; limit > 0 && s.Spent[b] >= limit {
			out.Met |= 1 << (BudgetBit + b)
		}
	}
	for i := range f.info.Processes {
		for b := range max(1, len(f.info.Budgets)) {
			if b > 0 && s.Spent[b] >= f.info.Budgets[b].Limit {
				continue
			}
			var steps contract.Steps[R, M]
			f.sys.Local(&s.Processes[i], contract.Budget(b), &steps)
			out.Met |= uint64(steps.Bounded)
			for _, e := range steps.List {
				t := *s
				if b > 0 {
					t.Spent[b]++
				}
				f.start(out, flatStep[R, M, G]{state: t, process: i, instance: e.Instance}, &e)
			}
		}
	}
	for x, m := range s.network() {
		if x > 0 && m == s.Network[x-1] {
			continue
		}
		text := f.text(out, &m)
		rest := *s
		rest.Messages = uint8(len(slices.Delete(rest.network(), x, x+1)))
		dst := int(f.sys.Route(&m).Dst)
		var steps contract.Steps[R, M]
		f.sys.Deliver(&s.Processes[dst], &m, &steps)
		out.Met |= uint64(steps.Bounded)
		for _, e := range steps.List {
			t := rest
			if e.Keep {
				t = *s
			}
			f.start(out, flatStep[R, M, G]{
				state: t, process: dst, instance: e.Instance, detail: Detail{Message: text, Kept: e.Keep},
			}, &e)
		}
		f.environment(out, &m, rest, text)
	}
}

func (f *flat[R, M, G]) environment(out *Sink[FlatState[R, M, G]], m *M, rest FlatState[R, M, G], text string) {
	var networkSteps contract.Fates[M]
	f.sys.Network(m, &networkSteps)
	for _, a := range networkSteps.List {
		t := rest
		if a.Budget != 0 {
			if t.Spent[a.Budget] >= f.info.Budgets[a.Budget].Limit {
				continue
			}
			t.Spent[a.Budget]++
		}
		becomes := a.Becomes[:a.N]
		if !f.connectionsFree(&t, becomes) || !f.send(out, &t, becomes) {
			continue
		}
		out.Detail.Message, out.Detail.Sends = text, f.sent(out, becomes)
		*out.Slot() = t
		out.Commit(-1, a.Instance, 0, 0)
	}
}

// send puts messages in flight, if there is room for all.
func (f *flat[R, M, G]) send(out *Sink[FlatState[R, M, G]], s *FlatState[R, M, G], messages []M) bool {
	if int(s.Messages)+len(messages) > f.info.MaxInFlight {
		out.Met |= 1 << InFlightBit
		return false
	}
	s.Messages += uint8(copy(s.Network[s.Messages:], messages))
	f.sort(s)
	return true
}

// text describes a message, if the sink needs details.
func (f *flat[R, M, G]) text(out *Sink[FlatState[R, M, G]], m *M) string {
	if !out.Explains() {
		return ""
	}
	return f.sys.DescribeMessage(m)
}

// sent describes the messages that a step sends, if the sink needs details.
func (f *flat[R, M, G]) sent(out *Sink[FlatState[R, M, G]], messages []M) (list []report.Sent) {
	if !out.Explains() {
		return nil
	}
	for i := range messages {
		list = append(list, report.Sent{Message: f.sys.DescribeMessage(&messages[i]), To: int(f.sys.Route(&messages[i]).Dst)})
	}
	return list
}

func (f *flat[R, M, G]) connectionsFree(s *FlatState[R, M, G], sends []M) bool {
	used := map[uint16]bool{}
	for i := range s.network() {
		used[f.sys.Route(&s.Network[i]).Conn] = true
	}
	for i := range sends {
		conn := f.sys.Route(&sends[i]).Conn
		if conn != 0 && used[conn] {
			return false
		}
		used[conn] = true
	}
	return true
}

// flatPending is an immediate message that waits to be delivered.
type flatPending[M any] struct {
	message  M
	response bool
}

func (f *flat[R, M, G]) start(out *Sink[FlatState[R, M, G]], a flatStep[R, M, G], e *contract.Step[R, M]) {
	if waiting, ok := f.apply(out, &a, a.process, e, false); ok {
		a.detail.Sends = f.sent(out, e.Sends[:e.SendN])
		f.finish(out, a, waiting, 0)
	}
}

// apply carries out a step of process i, and returns the immediate messages
// that it sends.
func (f *flat[R, M, G]) apply(out *Sink[FlatState[R, M, G]], a *flatStep[R, M, G], i int, e *contract.Step[R, M], response bool) ([]flatPending[M], bool) {
	t := &a.state
	sends := e.Sends[:e.SendN]
	if !f.connectionsFree(t, sends) {
		return nil, false
	}
	var waiting []flatPending[M]
	var queued []M
	for _, m := range sends {
		if f.sys.Route(&m).Immediate {
			waiting = append(waiting, flatPending[M]{m, response})
		} else {
			queued = append(queued, m)
		}
	}
	if !f.send(out, t, queued) {
		return nil, false
	}
	old := t.Processes[i]
	t.Processes[i] = e.Next
	a.include(f.checks.step(e))
	if e.Observe {
		v := contract.View[R]{N: len(f.info.Processes), Actor: i, Old: &old}
		for j := range v.N {
			v.P[j] = &t.Processes[j]
		}
		a.violated = a.violated.Or(f.checks.observe(&t.Ghost, &v))
	}
	return waiting, true
}

// finish delivers the immediate messages depth first, in sending order, and explores every way to handle each of
// them.
func (f *flat[R, M, G]) finish(out *Sink[FlatState[R, M, G]], a flatStep[R, M, G], waiting []flatPending[M], deep int) {
	if len(waiting) == 0 {
		out.lost = false
		for _, in := range a.detail.Inner {
			if in.Lost {
				out.lost = true
			} else if !out.Explains() {
				out.Within[in.Instance.Action]++
			}
		}
		out.Detail = a.detail
		*out.Slot() = a.state
		out.CommitSets(a.process, a.instance, a.violated, a.reached)
		return
	}
	if deep == maxInner {
		panic(fmt.Errorf("checker: one step leads to more than %d immediate messages", maxInner))
	}
	p, rest := waiting[0], waiting[1:]
	dst := int(f.sys.Route(&p.message).Dst)
	text := f.text(out, &p.message)
	with := func(in report.InnerStep) flatStep[R, M, G] {
		next := a
		next.detail.Inner = append(slices.Clone(a.detail.Inner), in)
		return next
	}
	if p.response {
		f.finish(out, with(report.InnerStep{Process: dst, Message: text, Lost: true}), rest, deep+1)
	}
	var steps contract.Steps[R, M]
	f.sys.Deliver(&a.state.Processes[dst], &p.message, &steps)
	out.Met |= uint64(steps.Bounded)
	for _, e := range steps.List {
		next := with(report.InnerStep{Process: dst, Instance: e.Instance, Message: text, Sends: f.sent(out, e.Sends[:e.SendN])})
		if more, ok := f.apply(out, &next, dst, &e, true); ok {
			f.finish(out, next, append(more, rest...), deep+1)
		}
	}
}

func (f *flat[R, M, G]) Check(s *FlatState[R, M, G]) (violated, reached contract.Props) {
	return f.check(s).First, 0
}

// CheckMore implements contract.MoreChecker.
func (f *flat[R, M, G]) CheckMore(s *FlatState[R, M, G]) (violated, reached contract.MoreProps) {
	return f.check(s).More, 0
}

func (f *flat[R, M, G]) check(s *FlatState[R, M, G]) (violated contract.PropSet) {
	for i := range f.info.Processes {
		violated = violated.Or(f.checks.one(&s.Processes[i], &s.Ghost))
		for j := i + 1; j < len(f.info.Processes); j++ {
			violated = violated.Or(f.checks.pair(&s.Processes[i], &s.Processes[j]))
		}
	}
	return violated
}

func (f *flat[R, M, G]) Describe(s *FlatState[R, M, G]) []contract.Field {
	processes, network, ghost := f.parts(s)
	return describe(f.erased, *(*[]value)(value(&processes)), *(*[]value)(value(&network)), value(ghost), func(b contract.Budget) uint8 { return s.Spent[b] })
}

func (f *flat[R, M, G]) Env(s *FlatState[R, M, G]) map[string]any {
	return f.sys.Env(f.parts(s))
}

func (f *flat[R, M, G]) parts(s *FlatState[R, M, G]) (processes []*R, network []*M, ghost *G) {
	for i := range f.info.Processes {
		processes = append(processes, &s.Processes[i])
	}
	for i := range s.network() {
		network = append(network, &s.Network[i])
	}
	return processes, network, &s.Ghost
}
