package explore

// This file presents an interned System to package sets.

import (
	"slices"

	"github.com/quorate/quorate/checker/contract"
	"github.com/quorate/quorate/checker/internal/sets"
	"github.com/quorate/quorate/checker/internal/store"
)

// numberedSystem is an interned System as package sets sees it. Both engines share its numbers and its cached transitions, so
// they can exchange states.
type numberedSystem struct {
	*tupleWorker
	spec    *Erased
	renamed map[renamedValue]uint32
}

// renamedValue is a key of the cache of renamings. The address of a permutation identifies it.
type renamedValue struct {
	kind int
	perm *uint8
	id   uint32
}

func newNumberedSystem(spec *Erased, s *interned) *numberedSystem {
	return &numberedSystem{tupleWorker: s.Fork().(*internedWorker).w, spec: spec, renamed: map[renamedValue]uint32{}}
}

// beginCallTests makes the search test its calls, under the renamings that it uses.
func (n *numberedSystem) beginCallTests(selected contract.PropSet, renamings []contract.Perm) {
	n.tests = newCallTests(keptChecks, selected)
	n.tests.perms = renamings
	n.tests.rename = func(c *component, k int, id uint32) uint32 {
		if c == n.procs {
			return n.RenameProcess(renamings[k], id)
		}
		return n.rename(c, renamings[k], id, 0)
	}
}

func (n *numberedSystem) stateOf(state State) sets.State {
	t := store.As[Tuple](state)
	s := sets.State{Messages: slices.Clone(n.network(t)), Ghost: t.ghost()}
	copy(s.Processes[:n.size], t[:])
	for _, b := range n.counters {
		s.Spent[b] = t.budget(b)
	}
	return s
}

func (n *numberedSystem) tupleOf(s sets.State) *Tuple {
	t := &Tuple{tupleGhost: s.Ghost}
	copy(t[:n.size], s.Processes[:])
	n.setNetwork(t, s.Messages)
	for _, b := range n.counters {
		for range s.Spent[b] {
			t.spend(b)
		}
	}
	return t
}

// locatePanic is deferred to add the processes that the System was given to its panic. There is no single state to show.
func (n *numberedSystem) locatePanic(processes ...uint32) {
	p := recover()
	if p == nil {
		return
	}
	err := AsError(p)
	if e, ok := err.(*ModelError); ok && e.site != nil && e.site.fields == nil {
		e.site.during = panicContext(n.info, e.site.frames)
		for _, id := range processes {
			name := n.info.ProcessName(int(n.processes.At(id).position))
			e.site.fields = append(e.site.fields, prefixedFields(name, n.sys.describeProcess(n.procs.At(id)))...)
		}
	}
	panic(err)
}

// Info implements sets.System.
func (n *numberedSystem) Info() *contract.Info { return n.info }

// Initial implements sets.System.
func (n *numberedSystem) Initial() (list []sets.State) {
	for _, c := range successors(n.spec, nil, true) {
		list = append(list, n.stateOf(c.State))
	}
	return list
}

// Local implements sets.System.
func (n *numberedSystem) Local(process uint32, b contract.Budget) ([]sets.Step, uint32) {
	defer n.locatePanic(process)
	return n.stepsOf(n.localList(process, b))
}

// Deliver implements sets.System.
func (n *numberedSystem) Deliver(process, message uint32) ([]sets.Step, uint32) {
	defer n.locatePanic(process)
	return n.stepsOf(n.deliverList(process, message))
}

func (n *numberedSystem) stepsOf(l listing) (steps []sets.Step, bounds uint32) {
	steps = make([]sets.Step, l.len())
	for i, e := range n.lists.list(l) {
		p := n.props.At(uint32(e.props))
		steps[i] = sets.Step{
			Action: e.action, Next: e.next, Sends: e.out, Keep: e.flags&flagKeep != 0, Observe: e.flags&flagObserve != 0,
			Violated: p.violated, Reached: p.reached,
		}
	}
	return steps, uint32(n.lists.bounds(l))
}

// Network implements sets.System.
func (n *numberedSystem) Network(message uint32) (fates []sets.Fate) {
	n.fillNetworkSteps(message)
	for _, f := range n.inFlight.At(message).networkSteps {
		fates = append(fates, sets.Fate{Action: f.instance.Action, Budget: f.budget, Becomes: f.becomes})
	}
	return fates
}

// Route implements sets.System.
func (n *numberedSystem) Route(message uint32) contract.Route { return n.inFlight.At(message).route }

// Outline implements sets.System.
func (n *numberedSystem) Outline(process uint32, of contract.Sight) uint32 {
	return n.processes.At(process).outline[of]
}

// Observe implements sets.System.
func (n *numberedSystem) Observe(ghost uint32, actor int, old uint32, now sets.Processes) (uint32, contract.PropSet) {
	defer n.locatePanic(now[actor])
	t := Tuple{tupleGhost: ghost}
	var watched [contract.MaxProcesses]uint32
	for i, id := range now[:n.size] {
		t[i], watched[i] = id, n.Outline(id, contract.SightWatched)
	}
	return n.observe(&t, actor, old, n.Outline(old, contract.SightActing), n.Outline(now[actor], contract.SightActing), &watched)
}

// CheckOne implements sets.System.
func (n *numberedSystem) CheckOne(process, ghost uint32) contract.PropSet {
	defer n.locatePanic(process)
	return n.checkOne(process, ghost)
}

// CheckPair implements sets.System.
func (n *numberedSystem) CheckPair(a, b uint32) contract.PropSet {
	defer n.locatePanic(a, b)
	return n.checkPair(a, b)
}

// RenameProcess implements sets.System.
func (n *numberedSystem) RenameProcess(p contract.Perm, process uint32) uint32 {
	return n.rename(n.procs, p, process, int(p[n.processes.At(process).position]))
}

// RenameMessage implements sets.System.
func (n *numberedSystem) RenameMessage(p contract.Perm, message uint32) uint32 {
	return n.rename(n.messages, p, message, 0)
}

// RenameGhost implements sets.System.
func (n *numberedSystem) RenameGhost(p contract.Perm, ghost uint32) uint32 {
	return n.rename(n.ghosts, p, ghost, 0)
}

func (n *numberedSystem) rename(c *component, p contract.Perm, id uint32, position int) uint32 {
	key := renamedValue{c.kind, &p[0], id}
	if n.renamed[key] == 0 {
		n.mu.Lock()
		defer n.mu.Unlock()
		image := c.newValue()
		n.sys.permute[c.kind](image, p, c.clone(id))
		n.renamed[key] = n.intern(c, position, image)
	}
	return n.renamed[key]
}
