package peer

import (
	"context"
	"fmt"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
)

// TLC runs the TLA+ model checker from its jar.
type TLC struct {
	// Jar is the path of tla2tools.jar, and Java is the java executable.
	Jar, Java string
	// Heap is the maximum heap size in Java's notation, such as 4g.
	Heap string
	// Workers is the number of worker threads. Only a single worker guarantees shortest counterexamples.
	Workers int
}

// TLCResult is the result of a run of TLC.
type TLCResult struct {
	Run
	// Distinct and Generated count states; initial states are generated too.
	Distinct, Generated uint64
	// Depth is the number of search levels, or 0 if the search did not complete.
	Depth int
	// Violated names the violated property or invariant, and Trace is the number of states in the counterexample.
	Violated string
	Trace    int
}

var (
	tlcStates    = regexp.MustCompile(`(?m)^(\d+) states generated, (\d+) distinct states found, (\d+) states left on queue\.`)
	tlcDepth     = regexp.MustCompile(`(?m)^The depth of the complete state graph search is (\d+)\.`)
	tlcViolation = regexp.MustCompile(`(?m)^Error: (?:Invariant (\S+) is violated|Action property (\S+) is violated|Temporal properties were violated|Deadlock reached)`)
	tlcStep      = regexp.MustCompile(`(?m)^State (\d+): `)
	tlcError     = regexp.MustCompile(`(?m)^(Error:|\*\*\*|Fatal)`)
)

// Check explores a module with a configuration and extra arguments. TLC writes its files to the scratch directory.
func (t TLC) Check(ctx context.Context, scratch, config, module string, args ...string) (*TLCResult, error) {
	meta := filepath.Join(scratch, "states")
	if err := Clear(meta); err != nil {
		return nil, err
	}
	all := []string{
		"-XX:+UseParallelGC", "-Xmx" + t.Heap, "-cp", t.Jar, "tlc2.TLC",
		"-workers", strconv.Itoa(t.Workers), "-metadir", meta, "-noGenerateSpecTE", "-lncheck", "final", "-config", config,
	}
	r, err := Do(ctx, scratch, t.Java, append(append(all, args...), module)...)
	if err != nil {
		return nil, err
	}
	res, err := parseTLC(r.Output)
	if err != nil {
		return nil, fmt.Errorf("TLC on %s with %s: %w\n%s", filepath.Base(module), filepath.Base(config), err, r.Tail(15))
	}
	res.Run = *r
	return res, nil
}

func parseTLC(out string) (*TLCResult, error) {
	res := &TLCResult{}
	if v := tlcViolation.FindStringSubmatch(out); v != nil {
		res.Violated = v[1] + v[2]
		if res.Violated == "" {
			res.Violated = strings.TrimSuffix(strings.TrimPrefix(v[0], "Error: "), ".")
		}
		for _, s := range tlcStep.FindAllStringSubmatch(out, -1) {
			n, err := strconv.Atoi(s[1])
			if err != nil {
				return nil, err
			}
			res.Trace = max(res.Trace, n)
		}
		res.Trace = max(res.Trace, 1) // TLC prints no trace for a violation in an initial state
	} else if e := tlcError.FindStringIndex(out); e != nil {
		line, _, _ := strings.Cut(out[e[0]:], "\n\n")
		return nil, fmt.Errorf("it failed: %s", line)
	}
	n := tlcStates.FindAllStringSubmatch(out, -1)
	if n == nil {
		return nil, fmt.Errorf("the output has no state count")
	}
	last := n[len(n)-1]
	res.Generated, _ = strconv.ParseUint(last[1], 10, 64)
	res.Distinct, _ = strconv.ParseUint(last[2], 10, 64)
	if last[3] != "0" && res.Violated == "" {
		return nil, fmt.Errorf("%s states were left unexplored", last[3])
	}
	if d := tlcDepth.FindStringSubmatch(out); d != nil {
		res.Depth, _ = strconv.Atoi(d[1])
	}
	return res, nil
}

// Simulate runs random behaviours of bounded length. Every call produces the same behaviours.
func (t TLC) Simulate(ctx context.Context, scratch, config, module string, behaviours, steps int) (*Run, error) {
	r, err := Do(ctx, scratch, t.Java, "-XX:+UseParallelGC", "-Xmx"+t.Heap, "-cp", t.Jar, "tlc2.TLC",
		"-simulate", fmt.Sprintf("num=%d", behaviours), "-depth", strconv.Itoa(steps), "-seed", "1", "-workers", "1",
		"-metadir", filepath.Join(scratch, "states"), "-noGenerateSpecTE", "-config", config, module)
	if err == nil && (r.Exit != 0 || tlcError.MatchString(r.Output)) {
		err = fmt.Errorf("TLC on %s: exit code %d\n%s", filepath.Base(module), r.Exit, r.Tail(15))
	}
	return r, err
}
