package main

import (
	"io/fs"
	"os"
	"strings"
	"testing"
	"testing/fstest"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// specWith returns the sources of the five subjects, with a file of a KIP if draft is not empty.
func specWith(t *testing.T, draft string) fstest.MapFS {
	files, spec := fstest.MapFS{}, os.DirFS("../..")
	for _, dir := range []string{"kraft", "bootstrap", "clusterid", "composed", "internal/guards"} {
		names, err := fs.Glob(spec, dir+"/*.go")
		require.NoError(t, err)
		for _, name := range names {
			text, err := fs.ReadFile(spec, name)
			require.NoError(t, err)
			files[name] = &fstest.MapFile{Data: text}
		}
	}
	if draft != "" {
		files["kraft/kip0.go"] = &fstest.MapFile{Data: []byte("package kraft\n\n" + draft)}
	}
	return files
}

func derived(t *testing.T, spec fstest.MapFS) (*protocol, map[string]string) {
	p, err := readProtocol(spec)
	require.NoError(t, err)
	files, err := p.files()
	require.NoError(t, err)
	return p, files
}

func TestTablesAreCurrent(t *testing.T) {
	spec := specWith(t, "")
	_, files := derived(t, spec)
	for name, text := range files {
		assert.True(t, withoutCR(spec[name].Data) == text, "spec/%s is out of date: run make protocol", name)
	}
}

const (
	local   = "(r *Replica, a Args, out *Outbox) bool "
	handler = "(r *Replica, m *Msg, a Args, out *Outbox) bool "
)

// Checkpoints store numbers, so new names come last, wherever they stand in the source.
func TestNewNamesComeLast(t *testing.T) {
	before, _ := derived(t, specWith(t, ""))
	p, files := derived(t, specWith(t, `
//spec:budget Pings
//spec:switch Pinging: software that pings
//spec:spares Awake: nothing is lost
func (c *Ctx) SendPing`+local+`{ out.send(request(r, Ping, a.Dst)); return c.Require(Awake, r.Version&Pinging != 0) }
func (c *Ctx) HandlePingRequest`+handler+`{ return true }
func (c *Ctx) HandlePingResponse`+handler+`{ return true }`))
	assert.Equal(t, append(before.Guards, "Awake"), p.Guards)
	assert.Equal(t, append(before.Kinds, "Ping"), p.Kinds)
	assert.Equal(t, "SendPing", p.Actions[len(before.Actions)].Name)
	assert.Subset(t, p.changes, []string{"new action: ActionSendPing", "new budget: BudgetPings", "new switch: Pinging"})
	assert.Contains(t, files[tablesFile], "sends: Ping, budget: BudgetPings, ofKIP: true, usesKIP: true, guards: []Guard{Awake}")
	assert.Contains(t, files[tablesFile], `namedSwitch("pinging", Pinging)`)
	assert.Contains(t, files[guardsFile], `spares("SendPing.Awake", "nothing is lost")`)
}

// An edit of a guard, or of a rule that it calls, has its reason searched again.
func TestEditedGuardHasAnotherDigest(t *testing.T) {
	spec := specWith(t, "")
	before, _ := derived(t, spec)
	rules := spec["kraft/rules.go"]
	rules.Data = []byte(strings.Replace(string(rules.Data), "VotesSuffice: ", "VotesSuffice: edited, Unused: ", 1))
	after, _ := derived(t, spec)
	assert.NotEqual(t, before.Conditions["election BecomeLeader.HasMajority"], after.Conditions["election BecomeLeader.HasMajority"])
	assert.Equal(t, before.Conditions["election BecomeLeader.IsCandidate"], after.Conditions["election BecomeLeader.IsCandidate"])
}

func TestMistakesHaveALineAndARemedy(t *testing.T) {
	const action = "func (c *Ctx) Nap" + local + "{ return c.Require(IsUp, true) }"
	for draft, remedy := range map[string]string{
		"//spec:budgets Naps\n" + action:                                              "there is no directive",
		"//spec:budget\n" + action:                                                    "write //spec:budget Name",
		"//spec:budget naps\n" + action:                                               "capital first letter",
		"//spec:budget Naps\nfunc nap() {}":                                           "a budget belongs in the comment of an action",
		"//spec:switch Leader: text\nfunc nap() {}":                                   "has the name of something at",
		"//spec:spares IsLeader: text\n" + action:                                     "does not require IsLeader: name one of IsUp",
		"//spec:spares IsUp\n" + action:                                               "why nothing is lost",
		"//spec:breaks IsUp: text\n" + action:                                         "write //spec:breaks Guard Property model",
		"//spec:spares IsUp: one\n//spec:stalls IsUp: two\n" + action:                 "explained twice",
		"func (c *Ctx) Nap(r *Replica, out *Outbox) bool { return true }":             "an action takes",
		"func (c *Ctx) HandleNapRequest" + handler + "{ return true }":                "needs the action HandleNapResponse",
		"func (c *Ctx) HandleNapResponse" + handler + "{ return true }":               "no action sends a Nap request",
		"// calm is good.\n//spec:invariant Crash\nfunc calm(r *Replica) bool {}":     "calm holds if",
		"// calm holds if so.\n//spec:invariant\nfunc calm(r *Replica) bool {}":       "name an action or a goal",
		"// calm holds if so.\n//spec:invariant Nap\nfunc calm(r *Replica) bool {}":   "Nap is no action",
		"// calm holds if so.\n//spec:invariant Crash\nfunc calm(x *Replica) bool {}": "get their values by their names",
		"// calm holds if so.\n//spec:always Crash\nfunc calm(g *Ghost) bool {}":      "keep the value in a variable",
		"// Calm holds if so.\n//spec:goal\nfunc Calm() bool {}":                      "small first letter",
		"//spec:part Calm\nfunc calm() bool {}":                                       "with the name of a property",
	} {
		_, err := readProtocol(specWith(t, draft))
		if assert.ErrorContains(t, err, remedy, draft) {
			assert.Regexp(t, `kip0\.go:\d+`, err.Error())
		}
	}
}

func TestMistakesInFields(t *testing.T) {
	for field, remedy := range map[string]string{
		"Naps Set":                              "say how long Naps lasts",
		"Naps Log `spec:\"durable\"`":           "must be a Set",
		"Naps Set `spec:\"durable volatile\"`":  "does not fit into the tag",
		"naps Set `spec:\"Leader unrecorded\"`": "capital first letter",
	} {
		spec := specWith(t, "")
		state := spec["kraft/state.go"]
		state.Data = []byte(strings.Replace(string(state.Data), "type Replica struct {\n", "type Replica struct {\n"+field+"\n", 1))
		_, err := readProtocol(spec)
		if assert.ErrorContains(t, err, remedy, field) {
			assert.Regexp(t, `state\.go:\d+`, err.Error())
		}
	}
}

// The checker and the validators pass each pair in one order.
func TestPairsAreCheckedInBothOrders(t *testing.T) {
	const pair = "\nfunc behind(a, b *Replica) bool { return a.Life <= b.Life }"
	_, files := derived(t, specWith(t, "// behind holds if so.\n//spec:invariant Crash"+pair))
	assert.Contains(t, files[propertiesFile], "Behind.If(!(behind(a, b) && behind(b, a)))")
	_, files = derived(t, specWith(t, "// behind holds if so.\n//spec:invariant Crash: symmetric"+pair))
	assert.Contains(t, files[propertiesFile], "Behind.If(!behind(a, b))")
}

// An outline has each variable that an invariant reads, or the invariant is refused.
func TestNoReadOfAnInvariantIsMissed(t *testing.T) {
	draft := func(body string) fstest.MapFS {
		return specWith(t, `
func young(n int, x *Replica) bool { return x.isYoung() }
func (x *Replica) isYoung() bool { return x.Life == 0 }
func anyYoung(list ...*Replica) bool { return list[0].Life == 0 }
// calm holds if so.
//spec:invariant Crash
func calm(r *Replica) bool { `+body+` }`)
	}
	for _, body := range []string{"return r.Life == 0", "return r.isYoung()", "return young(1, r)"} {
		_, files := derived(t, draft(body))
		assert.Contains(t, files[propertiesFile], "Life: r.Life", body)
	}
	for _, body := range []string{
		"x := r; return x.Life == 0", "return (*r).Life == 0", "f := r.isYoung; return f()", "return anyYoung(r)",
		"return slices.ContainsFunc([]*Replica{r}, (*Replica).isYoung)", "return func(x *Replica) bool { return x.Life == 0 }(r)",
	} {
		_, err := readProtocol(draft(body))
		assert.ErrorContains(t, err, "kip0.go:9: cannot tell which variables Calm reads through r", body)
	}
}
