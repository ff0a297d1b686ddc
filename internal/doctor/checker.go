package doctor

import (
	"fmt"
	"slices"

	"github.com/quorate/quorate/internal/kafkalogs/diagnosis"
	"github.com/quorate/quorate/internal/kafkalogs/timeline"
)

// Status is the result of checking a property.
type Status string

// Statuses.
const (
	Holds   Status = "holds"
	Fails   Status = "fails"
	Unknown Status = "unknown"
)

// Property is a statement about the cluster, and whether it is true.
type Property struct {
	Name      string `json:"name"`
	Statement string `json:"statement"`
	Status    Status `json:"status"`
	// Detail gives the facts behind the status, and Bring the input that would decide an unknown property.
	Detail string `json:"detail,omitempty"`
	Bring  string `json:"bring,omitempty"`
	// Required reports whether the property must hold for the verdict to be healthy. The others only must not fail.
	Required bool `json:"required,omitempty"`

	// nodes are those that Detail names, if the property fails.
	nodes []int32
}

// check is one question about the model. Each has a file named check_*.go, which registers it.
type check struct {
	// order is its place among the checks. A later one may rely on the nodes that an earlier one has found at fault.
	order int
	run   func(*checker)
	// name and statement are those of its property. Checks without one look for the causes of the
	// properties that do not hold. A check that sets no status does not apply to the cluster.
	name, statement string
	required        bool
	// causes are the findings of other checks that show that the property fails. The rest belong to nodes-up.
	causes []diagnosis.Cause
}

var checks []check

func register(c check) bool {
	checks = append(checks, c)
	slices.SortStableFunc(checks, func(a, b check) int { return a.order - b.order })
	return true
}

// checker checks the properties of a cluster, and adds the results to a report.
type checker struct {
	*cluster
	report *Report
	// current is the property that is being checked.
	current *Property
	// failing holds the nodes for which a property fails, and unsure those for which a required one is unknown.
	failing, unsure map[int32]bool
	// down holds the nodes that do not run, and restarting those that have just stopped on request or are starting.
	down, restarting map[int32]bool
	// stated is the error that a finding quotes as its cause, or nil. root is the cause that ended a start, or "".
	stated *timeline.Statement
	root   diagnosis.Cause
	// unproven is the evidence of symptoms that are no findings.
	unproven []evidence
}

func newChecker(r *Report) *checker {
	return &checker{
		cluster: r.cluster, report: r,
		failing: map[int32]bool{}, unsure: map[int32]bool{}, down: map[int32]bool{}, restarting: map[int32]bool{},
	}
}

func (c *checker) runChecks() {
	for _, p := range checks {
		c.current = &Property{Name: p.name, Statement: p.statement, Required: p.required}
		p.run(c)
		if p.name != "" && c.current.Status != "" {
			c.report.Properties = append(c.report.Properties, *c.current)
		}
	}
}

// holds sets the status unless the check has already set one. The statement and the detail may claim only what was observed.
func (c *checker) holds(format string, args ...any) {
	if c.current.Status == "" {
		c.current.Status, c.current.Detail = Holds, fmt.Sprintf(format, args...)
	}
}

// unknown records that the input does not decide the property for some nodes.
func (c *checker) unknown(detail, bring string, nodes ...int32) {
	for _, id := range nodes {
		c.unsure[id] = true
	}
	if c.current.Status == "" || c.current.Status == Holds {
		c.current.Status, c.current.Detail, c.current.Bring = Unknown, detail, bring
	}
}

// fails records that the property is false for some nodes. The cause is left to the messages.
func (c *checker) fails(detail string, nodes ...int32) {
	for _, id := range nodes {
		c.failing[id] = true
	}
	if c.current.Status != Fails {
		c.current.Status, c.current.Detail, c.current.Bring = Fails, detail, ""
		c.current.nodes = nodes
	}
}

// failsBecause is like fails, if the state itself shows the cause.
func (c *checker) failsBecause(cause diagnosis.Cause, nodes []int32, summary string, all ...evidence) *diagnosis.Finding {
	c.fails(summary, nodes...)
	return c.add(cause, nodes, summary, all...)
}

// failsBySetting is like failsBecause for a setting with which the nodes keep working, so it explains none of their errors.
func (c *checker) failsBySetting(cause diagnosis.Cause, nodes []int32, summary string, all ...evidence) *diagnosis.Finding {
	c.fails(summary)
	f := c.add(cause, nodes, summary, all...)
	f.Harm = diagnosis.BySetting
	return f
}

// add adds a finding. It drops empty evidence.
func (c *checker) add(cause diagnosis.Cause, nodes []int32, summary string, all ...evidence) *diagnosis.Finding {
	all = slices.DeleteFunc(slices.Clone(all), func(e evidence) bool { return e.File == "" })
	return c.admit(diagnosis.New(cause, summary, all...)).Blame(nodes...)
}

// admit adds a finding to the report, unless the input cannot prove it or it is there already. The caller may complete
// the result. No other check changes it.
func (c *checker) admit(f diagnosis.Finding) *diagnosis.Finding {
	switch {
	case c.restates(f), c.explainedByStandby(f):
	case c.pasted && isSymptom(f.Cause):
		c.unproven = append(c.unproven, f.Evidence...)
	default:
		c.report.Findings = append(c.report.Findings, f)
		return &c.report.Findings[len(c.report.Findings)-1]
	}
	return &f
}

// isSymptom reports whether many faults lead to a cause. The logs of several nodes then show at least which node is at
// fault, but one excerpt does not.
func isSymptom(cause diagnosis.Cause) bool {
	switch cause {
	case diagnosis.Unreachable, diagnosis.LostMajority, diagnosis.NodeDown, diagnosis.BrokerFenced, diagnosis.ElectionStorm,
		diagnosis.MinISR, diagnosis.Authentication, diagnosis.NotFormatted, diagnosis.UnknownHost, diagnosis.FatalFault,
		diagnosis.StatedError:
		return true
	}
	return false
}

func (c *checker) note(format string, args ...any) {
	c.report.Notes = append(c.report.Notes, fmt.Sprintf(format, args...))
}

// enter makes the property of a cause the current one, after all have been checked.
func (c *checker) enter(cause diagnosis.Cause, nodes []int32) {
	fallback := "nodes-up"
	if len(nodes) == 1 && !c.down[nodes[0]] && len(c.node(nodes[0]).failedDirs) > 0 { // it runs on its other directories
		fallback = "disks"
	}
	at := slices.IndexFunc(checks, func(p check) bool { return p.name == fallback })
	for i, p := range checks {
		if slices.Contains(p.causes, cause) {
			at = i
		}
	}
	name := checks[at].name
	if name == "voters-follow" && len(nodes) > 0 && !slices.ContainsFunc(nodes, func(id int32) bool { n := c.node(id); return !n.broker || c.votes(n) }) {
		name = "brokers-unfenced"
	}
	all := &c.report.Properties
	i := slices.IndexFunc(*all, func(p Property) bool { return p.Name == name })
	if i < 0 {
		i, *all = len(*all), append(*all, Property{Name: checks[at].name, Statement: checks[at].statement})
	}
	c.current = &(*all)[i]
}

// well reports whether every property holds for a node.
func (c *checker) well(id int32) bool {
	return id >= 0 && c.nodes[id] != nil && c.leader >= 0 && len(c.voters) > 0 && !c.failing[id] && !c.unsure[id]
}

// allWell reports whether the input shows nodes, and every property holds for all of them.
func (c *checker) allWell() bool {
	members := c.members()
	return len(members) > 0 && !slices.ContainsFunc(members, func(n *node) bool { return !c.well(n.id) })
}

func one(id int32) []int32 { return []int32{id} }

// logsOf names the logs of some nodes, as something to bring.
func logsOf(ids ...int32) string {
	return "the logs of " + diagnosis.Nodes(ids...) + " since the last start (server.log and controller.log, or kubectl logs with and without --previous)"
}

const (
	controllerLogs = "the complete logs of all controllers since their last start (server.log and controller.log, or kubectl logs with and without --previous)"
	orControllers  = ", or -bootstrap-controller"
	orBrokers      = ", or -bootstrap-server"
	metadataFiles  = "each controller's configuration, meta.properties and __cluster_metadata-0"
	later          = "the same input a minute later"
)
