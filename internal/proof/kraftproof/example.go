package kraftproof

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/quorate/quorate/checker/report"
	"github.com/quorate/quorate/internal/proof/logic"
	"github.com/quorate/quorate/spec/kraft"
)

// exampleSizes are tried in order, so that an example is small and changes voters only if it must.
var exampleSizes = []struct {
	epochs, logs int
	static       bool
}{{3, 3, true}, {3, 4, false}, {5, 5, true}, {5, 6, false}}

const exampleReplicas = 3

// findExample returns the first example that find returns for bounds of increasing size, or nil.
func findExample(t *logic.Theory, find func(bounds *logic.Structure) (*logic.Example, error)) (*logic.Example, error) {
	for _, size := range exampleSizes {
		bounds := t.NewStructure()
		for name, n := range map[string]int{
			"Node": exampleReplicas, "Set": 1 << exampleReplicas, "Epoch": size.epochs, "Log": size.logs, "Offset": size.logs, "Msg": 2, "Batch": 1, "Number": 3,
		} {
			bounds.Sizes[t.Sort(name)] = n
		}
		defineNumbers(bounds)
		if hasControllers(t) {
			boundControllers(t, bounds, size.logs)
		}
		if size.static {
			bounds.Define("Log.voters", func(logic.Args) int { return 1<<exampleReplicas - 1 })
		}
		if e, err := find(bounds); e != nil || err != nil {
			return e, err
		}
	}
	return nil, nil
}

// counterexample describes a state that satisfies every invariant and violates the obligation. It
// returns "" if there is no small one.
func counterexample(ctx context.Context, s logic.Solver, o logic.Obligation) (string, error) {
	t := o.Theory()
	e, err := findExample(t, func(bounds *logic.Structure) (*logic.Example, error) { return s.Counterexample(ctx, o, bounds) })
	if e == nil {
		return "", err
	}
	before, after := view{t, e.Before}, view{t, e.After}
	var b strings.Builder
	fmt.Fprintf(&b, "This state satisfies every invariant, but may be unreachable. The first voters are %s.\n", before.field("Log.voters", 0))
	tw := report.NewColumns(&b)
	old := before.lines()
	for _, line := range old {
		fmt.Fprintf(tw, "  %s\n", line)
	}
	if o.Action != nil {
		fmt.Fprintf(tw, "After %s(%s):\n", o.Action.Name, before.values(e, o.Action.Params))
		for _, line := range after.lines() {
			if !slices.Contains(old, line) {
				fmt.Fprintf(tw, "  %s\n", line)
			}
		}
	}
	fmt.Fprintf(tw, "%s is false for %s.\n", o.Fact.Name, before.values(e, o.Fact.Vars))
	fmt.Fprintln(tw, "In a log, 2b is a record of epoch 2. The letter distinguishes records, and a following {AB} is a new voter set.")
	err = tw.Flush()
	return b.String(), err
}

// view describes a state of the model as replicas and logs.
type view struct {
	theory *logic.Theory
	*logic.Structure
}

func (v view) size(sort string) int { return v.Size(v.theory.Sort(sort)) }

func (v view) is(symbol string, args ...int) bool { return v.Apply(symbol, args...) != 0 }

func (v view) field(symbol string, args ...int) string {
	return v.format(v.theory.Symbol(symbol).Result, v.Apply(symbol, args...))
}

func (v view) format(sort *logic.Sort, value int) string {
	switch sort.Name {
	case "Node":
		return id(value).String()
	case "Set":
		return kraft.Set(value).String()
	case "Log":
		return v.log(value)
	case "Source", "Id", "Image", "IdImage":
		return v.formatMetadata(sort.Name, value)
	case "Msg":
		return fmt.Sprintf("message %d", value)
	}
	return sort.Format(value)
}

func (v view) values(e *logic.Example, vars []*logic.Var) string {
	var list []string
	for _, x := range vars {
		list = append(list, x.Name+" = "+v.format(x.Sort, e.Value(x)))
	}
	return strings.Join(list, ", ")
}

func (v view) log(x int) string {
	var records []string
	voters := v.Apply("Log.voters", 0)
	for end := 1; end <= v.Apply("Log.end", x); end++ {
		for y := range v.size("Log") {
			if !v.is("Log.<=", y, x) || v.Apply("Log.end", y) != end {
				continue
			}
			record := fmt.Sprintf("%d%c", v.Apply("Log.lastEpoch", y), 'a'+y-1)
			if hasControllers(v.theory) {
				record += v.metadata(y)
			}
			if next := v.Apply("Log.voters", y); next != voters {
				voters, record = next, record+kraft.Set(next).String()
			}
			records = append(records, record)
		}
	}
	return "[" + strings.Join(records, " ") + "]"
}

// where lists the values of a relation's last argument for which the relation holds. For logs, it omits those that
// are a prefix of another listed log.
func (v view) where(symbol string, args ...int) string {
	sort := v.theory.Symbol(symbol).Args[len(args)]
	var values []int
	for x := range v.Size(sort) {
		if v.is(symbol, append(args, x)...) {
			values = append(values, x)
		}
	}
	var list []string
	for _, x := range values {
		if sort.Name != "Log" || x != 0 && !slices.ContainsFunc(values, func(y int) bool { return y != x && v.is("Log.<=", x, y) }) {
			list = append(list, v.format(sort, x))
		}
	}
	return strings.Join(list, " ")
}

// fields describes the given functions of one argument, except those whose value is zero.
func (v view) fields(sort string, arg int, names ...string) (text string) {
	for _, name := range names {
		if v.is(sort+"."+name, arg) {
			text += ", " + name + " " + v.field(sort+"."+name, arg)
		}
	}
	return text
}

var messageFields = map[string][]string{
	"PreVoteRequest": {"offset", "lastEpoch"}, "VoteRequest": {"offset", "lastEpoch"}, "FetchRequest": {"offset", "lastEpoch"},
	"Records":      {"offset", "lastEpoch", "hw", "to"},
	"Diverging":    {"offset", "lastEpoch", "divergingEpoch", "divergingEnd"},
	"SnapshotId":   {"offset", "lastEpoch", "snapshotEnd"},
	"SnapshotData": {"contents"},
	"EndRequest":   {"losses"}, "EndResponse": {"losses", "divergingEnd"}, "ReadRequest": {"read"}, "ReadGrant": {"read"},
	"ScanRecords": {"offset", "hw", "to"}, "ScanSnapshot": {"contents"},
}

// lines describes the replicas, the history of each epoch, and the messages sent.
func (v view) lines() (lines []string) {
	for n := range v.size("Node") {
		role := v.field("Node.role", n)
		line := fmt.Sprintf("%s\t%s in epoch %s, log %s, disk %s", id(n), role, v.field("Node.epoch", n), v.field("Node.log", n), v.field("Node.disk", n)) +
			report.Prefixed(", voted for ", v.where("Node.voted", n)) + v.fields("Node", n, "hw", "trimmed", "fetching", "received") +
			v.fields("Node", n, "floorEpoch", "floorEnd", "floorBound", "losses") +
			report.Prefixed(", snapshot ", v.where("Node.snapshot", n))
		switch role {
		case "Leader":
			line += ", epochStart " + v.field("Node.epochStart", n) + report.Prefixed(", pending reads ", v.where("Node.pending", n)) + v.fields("Node", n, "readOffset")
			for other := range v.size("Node") {
				if other != n && v.is("Node.end", n, other) {
					line += fmt.Sprintf(", %s fetched %s", id(other), v.field("Node.end", n, other))
				}
			}
		case "Candidate", "Prospective":
			line += report.Prefixed(", granted by ", v.where("Node.granted", n))
		case "Idle":
			line += v.fields("Node", n, "knowsLeader")
		}
		lines = append(lines, line+report.Prefixed(", once flushed ", v.where("flushed", n)))
		if hasControllers(v.theory) {
			lines = append(lines, v.controller(n), v.clusterID(n))
		}
	}
	for e := 1; e < v.size("Epoch"); e++ {
		var facts []string
		for n := range v.size("Node") {
			if candidates := v.where("vote", n, e); candidates != "" {
				facts = append(facts, fmt.Sprintf("%s voted for %s", id(n), candidates))
			}
		}
		if v.is("leaderLog", e, 0) {
			facts = append(facts, "led by "+v.where("leads", e)+" with log "+cmp.Or(v.where("leaderLog", e), "[]")+report.Prefixed(", exposed ", v.where("exposed", e)))
		}
		if facts != nil {
			lines = append(lines, fmt.Sprintf("epoch %d\t%s", e, strings.Join(facts, ", ")))
		}
	}
	for m := range v.size("Msg") {
		if kind := v.field("Msg.kind", m); v.is("sent", m) {
			fields := v.fields("Msg", m, messageFields[kind]...)
			if hasControllers(v.theory) && strings.HasSuffix(kind, "Request") {
				fields += ", id " + v.field("Msg.id", m)
			}
			lines = append(lines, fmt.Sprintf("message %d\t%s from %s to %s in epoch %s%s", m, kind,
				v.field("Msg.src", m), v.field("Msg.dst", m), v.field("Msg.epoch", m), fields))
		}
	}
	return lines
}

func id(node int) kraft.ID { return kraft.ID(node + 1) }
