package composedproof

import (
	"fmt"
	"slices"
	"strings"

	"github.com/quorate/quorate/checker/contract"
	"github.com/quorate/quorate/internal/proof/kraftproof"
	"github.com/quorate/quorate/internal/proof/logic"
	"github.com/quorate/quorate/spec/bootstrap"
	bootstrapsystem "github.com/quorate/quorate/spec/bootstrap/system"
	"github.com/quorate/quorate/spec/clusterid"
	"github.com/quorate/quorate/spec/composed"
	composedsystem "github.com/quorate/quorate/spec/composed/system"
	"github.com/quorate/quorate/spec/kraft"
)

type (
	step  = contract.Step[composed.Process, composed.Msg]
	steps = contract.Steps[composed.Process, composed.Msg]
)

// stepChecker compares the initial states and the steps of one model with the proof's model. Its methods that return a
// string return the reason for a refusal, or "".
type stepChecker struct {
	*abstraction
	sys    *composedsystem.System
	result *kraftproof.Refinement
	// formatted has the initial files of each process.
	formatted [contract.MaxProcesses]bootstrapsystem.Files
	// matched counts the actions of the current step.
	matched int
}

// newStepChecker returns a checker that has checked the model's initial states.
func newStepChecker(t *logic.Theory, m *composedsystem.Model, rules *composed.Rules, result *kraftproof.Refinement) *stepChecker {
	c := &stepChecker{abstraction: newAbstraction(t, m), sys: composedsystem.NewSystem(m, rules), result: result}
	c.sys.Init(func(all []composed.Process, _ []composed.Msg, _ kraft.Ghost) {
		for i := 0; i < len(all) && result.Failure == ""; i++ {
			p := &all[i]
			c.formatted[i] = bootstrapsystem.Files{Zero: p.Controller.Zero, Legacy: p.Controller.Legacy}
			c.files = c.formatted[i]
			hasRun := m.Formed || p.Other || m.Foreign.Has(p.ID)
			if refusal := c.initial(p, hasRun); refusal != "" {
				result.Failure = fmt.Sprintf("%s starts with %s\n%s", c.sys.Info().Processes[i], c.describe(p), refusal)
			}
		}
	})
	return c
}

// initial checks that formatting and starting a node in the model's initial state leads to a process. If its replica
// has run before, the steps of that are those of spec/kraft, or of the second cluster.
func (c *stepChecker) initial(p *composed.Process, hasRun bool) string {
	started := stateOf(p)
	if hasRun {
		if refusal := c.ownRecords(&started); refusal != "" {
			return refusal
		}
		started.Replica = kraft.NewReplica(p.ID, p.Version)
	}
	blank := stateOf(&composed.Process{Replica: started.Replica, Other: p.Other})
	blank.Controller.Zero, blank.Controller.Legacy = c.files.Zero, c.files.Legacy
	if err := c.load(&blank, &blank, nil, nil); err != nil || !c.IsInitial() {
		return "Its replica is not in the initial state of the proof's model."
	}
	return c.match(composed.Format, &blank, &started, nil, nil)
}

// ownRecords checks the log of a replica that has run before the first state. No controller of this cluster has.
func (c *stepChecker) ownRecords(p *state) string {
	for _, r := range p.Log.Runs() {
		record, _ := composed.Views(r)
		switch cluster := clusterOf(r); {
		case cluster != p.Node.Disk[0].ID:
			return "It has records of a cluster whose id it has not stored."
		case cluster == clusterid.OfA && record.Kind() != bootstrap.LeaderChange:
			return "It has metadata records that no controller wrote."
		}
	}
	return ""
}

// check records the first step that the proof's model cannot take.
func (c *stepChecker) check(p *composed.Process, received *composed.Msg, s *step) {
	if c.result.Failure != "" {
		return
	}
	c.result.Steps++
	if s.SendN == 0 && s.Next == *p {
		c.result.Stutters++
		return
	}
	process := p.ID.Index()
	if p.Other {
		process = c.model.Size()
	}
	c.files, c.matched = c.formatted[process], 0
	if refusal := c.step(p, received, s); refusal != "" {
		c.result.Step = composed.Action(s.Instance.Action).String()
		c.result.Failure = c.describeStep(process, p, received, s) + "\n" + refusal
	} else if c.matched == 0 {
		c.result.Stutters++
	}
}

// checkForeign checks the steps in which a process gets a request with another id than its own. The models have few.
func (c *stepChecker) checkForeign(p *composed.Process, request composed.Msg) {
	if !isReplicaRequest(&request) || request.ID != clusterid.OfA {
		return
	}
	request.ID = clusterid.OfB
	var out steps
	c.sys.Deliver(p, &request, &out)
	for i := range out.List {
		c.check(p, &request, &out.List[i])
	}
}

func (c *stepChecker) step(p *composed.Process, received *composed.Msg, s *step) string {
	before, after, action := stateOf(p), stateOf(&s.Next), composed.Action(s.Instance.Action)
	losesPower := action == composed.Action(kraft.ActionCrash) || action == composed.Action(kraft.ActionLoseRecords)
	if refusal := c.isolation(p, received, s); refusal != "" {
		return refusal
	}
	switch {
	case action == composed.SetAside && s.SendN == 0:
		return c.replaced(p, &s.Next)
	case losesPower && s.SendN == 0:
		return c.restart(action, before, &after)
	}
	return c.match(action, &before, &after, received, s.Sends[:s.SendN])
}

// isolation checks the cluster ids of requests. The proof's model lets a replica take any epoch and
// its leader without a message, so no guard there could refuse those of another cluster.
func (c *stepChecker) isolation(p *composed.Process, received *composed.Msg, s *step) string {
	own := p.Node.Mem
	if own == clusterid.NoID || !c.model.ClusterID {
		return ""
	}
	if received != nil && isReplicaRequest(received) && received.ID != clusterid.NoID && received.ID != own {
		return "It acts on a request of another cluster."
	}
	for i := range s.SendN {
		if m := &s.Sends[i]; isReplicaRequest(m) && m.ID != own {
			return "Its request lacks its cluster id."
		}
	}
	return ""
}

func isReplicaRequest(m *composed.Msg) bool { return !m.Response && m.Purpose == composed.ForReplica }

// replaced checks a step after which a process is another node of the model. The old node stops forever.
func (c *stepChecker) replaced(old, now *composed.Process) string {
	hasNewKey := now.NewDirectory && !old.NewDirectory
	neverVotes := !c.model.Dynamic() && !c.model.VoterSet().Has(old.ID)
	if !hasNewKey && !neverVotes {
		return "It may be a voter, and keeps its directory id."
	}
	return c.initial(now, false)
}

// restart checks a crash and the following start. They are one step of the specification, but more actions than a
// search could find at once. So the parts of the process change one after the other.
func (c *stepChecker) restart(action composed.Action, now state, end *state) string {
	stages := []func(p *state){
		func(p *state) { p.Replica, p.Held = end.Replica, end.Held },
		func(p *state) {
			p.Controller = bootstrap.Controller{Zero: p.Controller.Zero, Legacy: p.Controller.Legacy}
		},
		func(p *state) { p.Node.Mem, p.Node.Target, p.Scan = clusterid.NoID, clusterid.NoID, composed.Scan{} },
		func(p *state) { p.Controller.Zero = end.Controller.Zero },
		func(p *state) { p.Controller.Legacy = end.Controller.Legacy },
	}
	for d := range clusterid.MaxDirs {
		stages = append(stages, func(p *state) { p.Node.Meta[d], p.Node.Disk[d] = end.Node.Meta[d], end.Node.Disk[d] })
	}
	for _, change := range append(stages, func(p *state) { *p = *end }) {
		next := now
		change(&next)
		if next == now {
			continue
		}
		if refusal := c.match(action, &now, &next, nil, nil); refusal != "" {
			return refusal
		}
		now = next
	}
	return ""
}

// match looks for actions of the proof's model between two states, and counts them.
func (c *stepChecker) match(action composed.Action, before, after *state, received *composed.Msg, sent []composed.Msg) string {
	if err := c.load(before, after, received, sent); err != nil {
		return fmt.Sprintf("The proof's model cannot represent this state: %v.", err)
	}
	actions, refusal := c.Match()
	if action != composed.Format && slices.ContainsFunc(actions, func(a *logic.Action) bool { return a.Name == "Format" }) {
		return "Only an operator may give a node an id that it has not discovered."
	}
	c.matched += len(actions)
	for _, a := range actions {
		c.result.Taken[a.Name]++
	}
	return refusal
}

func (c *stepChecker) describeStep(process int, p *composed.Process, received *composed.Msg, s *step) string {
	info := c.sys.Info()
	text := fmt.Sprintf("%s takes %s\n  before    %s", info.Processes[process], info.StepText(process, s.Instance), c.describe(p))
	if received != nil {
		text += "\n  receives  " + c.sys.DescribeMessage(received)
	}
	text += "\n  after     " + c.describe(&s.Next)
	for i := range s.SendN {
		text += "\n  sends     " + c.sys.DescribeMessage(&s.Sends[i])
	}
	return text
}

func (c *stepChecker) describe(p *composed.Process) string {
	var fields []string
	for _, f := range c.sys.DescribeProcess(p) {
		if f.Value != "" {
			fields = append(fields, f.Path+" "+f.Value)
		}
	}
	return strings.Join(fields, ", ")
}
