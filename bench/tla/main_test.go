package main

import (
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/quorate/quorate/checker"
	"github.com/quorate/quorate/spec/designs/leadership"
	"github.com/quorate/quorate/spec/kraft"
	"github.com/quorate/quorate/spec/kraft/models"
)

const modules = "../../docs/tla"

func module(t *testing.T, name string) string {
	text, err := os.ReadFile(filepath.Join(modules, name+".tla"))
	require.NoError(t, err)
	return string(text)
}

// Models.tla matches the models in spec/kraft/models/models.go.
func TestModels(t *testing.T) {
	assert.Equal(t, modelsModule(), module(t, "Models"), "go run ./bench/tla -write")
}

// A model that sets a field that the TLA+ version lacks is omitted from Models.tla.
func TestUnsupportedFeature(t *testing.T) {
	m := models.Models[0]
	assert.Empty(t, unsupportedFeature(&m))
	known := fields
	defer func() { fields = known }()
	fields = slices.DeleteFunc(slices.Clone(fields), func(f string) bool { return f == "Records" })
	require.NotZero(t, m.Records)
	assert.Equal(t, "Records", unsupportedFeature(&m))
}

var (
	comment    = regexp.MustCompile(`\\\*.*|\(\*[^)]*\*\)`)
	definition = regexp.MustCompile(`(?m)^(\w+)(?:\([^)]*\))? *==`)
	label      = regexp.MustCompile(`(\w+)::`)
)

// definitions returns the top-level definitions of a module by name.
func definitions(text string) map[string]string {
	text = comment.ReplaceAllString(text, "")
	defs := map[string]string{}
	at := definition.FindAllStringSubmatchIndex(text, -1)
	for i, m := range at {
		end := len(text)
		if i+1 < len(at) {
			end = at[i+1][0]
		}
		defs[text[m[2]:m[3]]] = text[m[1]:end]
	}
	return defs
}

func has(defs map[string]string, name string) bool {
	_, ok := defs[name]
	return ok
}

// guards returns the labels of a definition and of the parts of Learn and Transition that it calls, which have
// their own guards.
func guards(defs map[string]string, name string) []string {
	var found []string
	for _, m := range label.FindAllStringSubmatch(defs[name], -1) {
		found = append(found, m[1])
	}
	for _, helper := range []string{"Learn", "Transition"} {
		if helper != name && strings.Contains(defs[name], helper+"(") {
			found = append(found, guards(defs, helper)...)
		}
	}
	slices.Sort(found)
	return slices.Compact(found)
}

// The TLA+ version has every action of the Go specification, with the same name and guards.
func TestActionsAndGuards(t *testing.T) {
	all := map[string]string{}
	for _, name := range []string{"Transition", "Election", "Commit", "Fetch", "Reads", "Snapshot", "Membership", "Environment"} {
		for k, v := range definitions(module(t, name)) {
			all[k] = v
		}
	}
	system := definitions(module(t, "System"))
	seen := map[string]bool{"Learn": true, "Transition": true}
	for a := kraft.ActionID(0); a < kraft.NumReplicaActions; a++ {
		if a == kraft.ActionLoseRecords || a.Recorded() != a {
			continue // the TLA+ version has no floor, queue, slow snapshots, skipped epochs or old disks
		}
		name := a.String()
		if a == kraft.ActionAppend {
			name = "AppendRecord"
		}
		seen[name] = true
		if !assert.True(t, has(all, name), "the TLA+ version has no action %s", name) {
			continue
		}
		var want []string
		for _, g := range kraft.GuardsOf(a) {
			want = append(want, g.String())
		}
		slices.Sort(want)
		assert.Equal(t, want, guards(all, name), "guards of %s", name)
		assert.True(t, has(system, "Step"+a.String()), "System offers no %s", name)
		assert.Contains(t, system["Next"], "Step"+a.String()+"(", "Next has no %s", name)
	}
	for name := range all {
		if len(guards(all, name)) > 0 {
			assert.True(t, seen[name], "%s has guards in the TLA+ version but is not an action of the Go specification", name)
		}
	}
	for _, fate := range []kraft.ActionID{kraft.ActionDrop, kraft.ActionDuplicate, kraft.ActionCloseConnection} {
		assert.Contains(t, system["Next"], fate.String()+"(m)")
	}
}

// The TLA+ version has every property except the reachability properties, and every compared mutation with the rule
// that it overrides.
func TestPropertiesAndMutations(t *testing.T) {
	properties, ours, mutated := definitions(module(t, "Properties")), definitions(module(t, "Rules")), definitions(module(t, "Mutations"))
	for _, p := range kraft.AllProperties {
		if inTLA(p) {
			assert.True(t, has(properties, p.Name), "the TLA+ version has no property %s", p.Name)
		}
	}
	partitions := definitions(module(t, "Leadership"))
	for _, id := range mutations {
		require.Contains(t, rules, id)
		model, _ := caughtBy(id)
		require.NotEmpty(t, model, id)
		if leadershipModel(model) != nil {
			assert.True(t, has(partitions, rules[id]) && has(partitions, operatorOf(id, rules[id])), id)
			continue
		}
		assert.True(t, has(ours, rules[id]), "the TLA+ version has no rule %s", rules[id])
		assert.True(t, has(mutated, operatorOf(id, rules[id])), "the TLA+ version has no mutation %s", id)
		delete(mutated, operatorOf(id, rules[id]))
	}
	assert.Empty(t, mutated, "the TLA+ version has mutations that are never run")
}

// The TLA+ version of partition leadership has every action and invariant, except those of mutations and of
// models with Followers.
func TestLeadership(t *testing.T) {
	twin, of := definitions(module(t, "Leadership")), leadership.Module()
	for _, a := range of.Actions {
		assert.Equal(t, !slices.Contains(of.Mutants, a) && a != leadership.Receive.String(), has(twin, a), a)
	}
	for _, p := range leadership.Properties {
		if p.Kind == checker.Invariant && p.Name != "ConsumedSurvives" {
			assert.True(t, has(twin, p.Name), p.Name)
		}
	}
	assert.Contains(t, leadershipConfig(leadershipModel("leadership-move"), "MoveEnds", "A <- B"),
		"  Replicas = {0, 1}\n  MinISR = 2\n  Messages = 1\n")
}

// A configuration declares each property with its correct kind.
func TestConfig(t *testing.T) {
	assert.Equal(t, `CONSTANT Model = "reads"
CONSTANT IsConfirmed <- unconfirmed_read_IsConfirmed
SPECIFICATION Spec
CHECK_DEADLOCK FALSE
PROPERTY LinearizableRead
INVARIANT ElectionSafety
INVARIANT LogMatching
`, config("reads", []string{"LinearizableRead", "ElectionSafety", "LogMatching"}, "IsConfirmed <- unconfirmed_read_IsConfirmed"))
}
