package scenarios

import (
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"

	"github.com/quorate/quorate/traces"
	recorded "github.com/quorate/quorate/traces/event/setup"
	"github.com/quorate/quorate/traces/setup"
	"github.com/stretchr/testify/require"
)

// traceFile is the name of a replica's trace. Bootstrap and cluster id events are recorded in a file next to it.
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

// recordings returns the files in which the node recorded its bootstrap and cluster id events.
func (p *nodeDirs) recordings() (names []string) {
	names, err := filepath.Glob(p.path("concerns-*.ndjson"))
	require.NoError(p.t, err)
	return names
}

// changed must be called when a test edits a node's files directly, since earlier recordings no longer explain
// those files.
func (p *nodeDirs) changed() {
	p.t.Helper()
	for _, name := range append(p.recordings(), p.path(traceFile)) {
		if err := os.Remove(name); !os.IsNotExist(err) {
			require.NoError(p.t, err)
		}
	}
}

// checkTraces validates the node's recordings against the specification of bootstrap and cluster ids. It allows for
// a process that was killed between a step and its event.
func (p *nodeDirs) checkTraces() {
	for _, name := range p.recordings() {
		in := setup.File(name)
		if _, err := os.Stat(p.path(traceFile)); err == nil {
			replica := traces.File(p.path(traceFile))
			in.Replica = &replica
		}
		res, err := setup.Validate([]setup.Input{in}, setup.Options{Hidden: 1})
		if err != nil {
			p.t.Error(err)
			return
		}
		if res.Rejection != nil {
			p.t.Errorf("%s\n%s", res.Rejection.Text(), p.read(filepath.Base(name)))
		}
		counted.mu.Lock()
		counted.places++
		if counted.events == nil {
			counted.events = map[string]map[string]int{recorded.Bootstrap: {}, recorded.ClusterID: {}}
		}
		for of, actions := range res.Events {
			for action, times := range actions {
				counted.events[of][action] += times
			}
		}
		counted.mu.Unlock()
	}
}
