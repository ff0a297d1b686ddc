package scenarios

import (
	"fmt"
	"maps"
	"os"
	"slices"
	"strings"
	"sync"

	"github.com/quorate/quorate/traces"
	recorded "github.com/quorate/quorate/traces/event/setup"
	"github.com/quorate/quorate/traces/judge"
	"github.com/stretchr/testify/require"
)

// traceFile is the name of a node's recording.
const traceFile = "trace.ndjson"

// counted counts the events of all nodes that were validated against the specification.
var counted struct {
	mu     sync.Mutex
	places int
	events map[string]map[string]int // by concern and action
}

// countedText formats the event counts.
func countedText() string {
	counted.mu.Lock()
	defer counted.mu.Unlock()
	var text strings.Builder
	fmt.Fprintf(&text, "held against the specification at %d places:", counted.places)
	for _, of := range slices.Sorted(maps.Keys(counted.events)) {
		fmt.Fprintf(&text, "\n%s:", of)
		for _, action := range slices.Sorted(maps.Keys(counted.events[of])) {
			fmt.Fprintf(&text, " %s %d", action, counted.events[of][action])
		}
	}
	return text.String()
}

// changed must be called when a test edits a node's files directly, since earlier recordings no longer explain
// those files.
func (p *nodeDirs) changed() {
	p.t.Helper()
	if err := os.Remove(p.path(traceFile)); !os.IsNotExist(err) {
		require.NoError(p.t, err)
	}
}

// checkTraces validates the node's recording by itself, so the messages of other nodes are assumed.
func (p *nodeDirs) checkTraces() {
	if info, err := os.Stat(p.path(traceFile)); err != nil || info.Size() == 0 {
		return
	}
	report, err := judge.Recording(p.path(traceFile))
	if err != nil {
		p.t.Error(err)
		return
	}
	report.Lacking = "" // the other voters
	if ran := report.Traces.Stats.Events > 0; report.Verdict() == traces.Rejected || ran && report.Broken() != nil {
		p.t.Error(report.Broken())
	}
	if report.Setup == nil {
		return
	}
	counted.mu.Lock()
	defer counted.mu.Unlock()
	counted.places++
	if counted.events == nil {
		counted.events = map[string]map[string]int{recorded.Bootstrap: {}, recorded.ClusterID: {}}
	}
	for of, actions := range report.Setup.Events {
		if counted.events[of] == nil {
			counted.events[of] = map[string]int{}
		}
		for action, times := range actions {
			counted.events[of][action] += times
		}
	}
}
