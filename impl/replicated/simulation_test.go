package replicated_test

import (
	"encoding/json"
	"io"
	"os"
	"strings"
	"testing"

	"github.com/quorate/quorate/impl/replicated"
	"github.com/quorate/quorate/impl/replicated/simtest"
	"github.com/stretchr/testify/require"
)

func TestSimulationIsReproducible(t *testing.T) {
	var total simtest.Report
	for seed := range uint64(6) {
		report, err := simulate(seed, func() replicated.StateMachine { return new(counter) })
		require.NoError(t, err)
		require.NotEmpty(t, report.History)
		again, _ := simulate(seed, func() replicated.StateMachine { return new(counter) })
		require.Equal(t, report, again)
		total.Retries, total.Restores = total.Retries+report.Retries, total.Restores+report.Restores
		total.Crashes, total.Partitions = total.Crashes+report.Crashes, total.Partitions+report.Partitions
	}
	require.Positive(t, min(total.Retries, total.Restores, total.Crashes, total.Partitions), "%+v", total)
}

type forgetful struct{ counter }

func (*forgetful) Restore(io.Reader) error { return nil }

// cached answers queries from a cache that it never clears.
type cached struct {
	counter
	answer []byte
}

func (c *cached) Query([]byte) []byte {
	if c.answer == nil {
		c.answer = c.counter.Query(nil)
	}
	return c.answer
}

// aliased reads its state only when the snapshot is written.
type aliased struct{ counter }

func (a *aliased) Snapshot() (func(io.Writer) error, error) {
	return func(w io.Writer) error { return json.NewEncoder(w).Encode(a.sum) }, nil
}

func TestSimulationFindsBugs(t *testing.T) {
	starts := int64(0)
	for name, c := range map[string]struct {
		machine func() replicated.StateMachine
		want    string
	}{
		"forgetful":        {func() replicated.StateMachine { return new(forgetful) }, "Snapshot and Restore lose state|not linearizable"},
		"nondeterministic": {func() replicated.StateMachine { starts++; return &counter{starts} }, "Apply is not deterministic"},
		"cached":           {func() replicated.StateMachine { return new(cached) }, "not linearizable: no order of the operations explains the result"},
		"aliased":          {func() replicated.StateMachine { return new(aliased) }, "Snapshot must copy"},
	} {
		var err error
		for seed := uint64(0); seed < 20 && err == nil; seed++ {
			_, err = simulate(seed, c.machine)
		}
		require.Error(t, err, name)
		require.Regexp(t, c.want, err.Error(), name)
	}
}

// The Go code in docs/embedding.md matches the examples, except for the calls that it abbreviates.
func TestDocument(t *testing.T) {
	text, err := os.ReadFile("../../docs/embedding.md")
	require.NoError(t, err)
	source, err := os.ReadFile("example_test.go")
	require.NoError(t, err)
	checked := 0
	for _, block := range strings.Split(string(text), "```go\n")[1:] {
		if code, _, _ := strings.Cut(block, "```"); strings.Contains(code, "\n}\n") {
			require.Contains(t, string(source), code)
			checked++
		}
	}
	require.Equal(t, 2, checked)
}
