package command

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"github.com/spf13/cobra"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/quorate/quorate/checker/examples/elect"
	"github.com/quorate/quorate/checker/examples/lease"
	"github.com/quorate/quorate/checker/gate"
	"github.com/quorate/quorate/checker/module"
)

// examples is a program for specifications that are unrelated to Kafka.
var examples = &Program{Name: "examples", Short: "Explore examples", Modules: []*module.Module{lease.Module(), elect.Module()}}

func run(t *testing.T, p *Program, args string) (Verdict, string) {
	var out strings.Builder
	code := p.Run(t.Context(), strings.Fields(args), &out, &out)
	return Verdict(code), out.String()
}

func TestLostOutputIsAnError(t *testing.T) {
	closed, err := os.Create(filepath.Join(t.TempDir(), "closed"))
	require.NoError(t, err)
	require.NoError(t, closed.Close())
	var stderr strings.Builder
	assert.EqualValues(t, Usage, examples.Run(t.Context(), []string{"help"}, closed, &stderr))
	assert.Contains(t, stderr.String(), "the output is incomplete")
}

// A full disk does not end a search. Running out of memory is reported as a limit, not as a usage error.
func TestOutOfDiskOrMemory(t *testing.T) {
	var out, errs strings.Builder
	noSpace(t, func() {
		code := examples.Run(t.Context(), []string{"check", "-model", "lease", "-checkpoint", t.TempDir(), "-checkpoint-every", "0s"}, &out, &errs)
		assert.Equal(t, int(Holds), code, errs.String())
		assert.Contains(t, errs.String(),
			"the checkpoint at depth 2 failed, but the search continues; there is no earlier checkpoint")
	})

	p := &Program{Name: "p", Modules: examples.Modules, More: func() []*cobra.Command {
		return []*cobra.Command{{Use: "ask", RunE: func(*cobra.Command, []string) error {
			return fmt.Errorf("map 8 bytes: %w", syscall.ENOMEM)
		}}}
	}}
	errs.Reset()
	assert.Equal(t, int(Limit), p.Run(t.Context(), []string{"ask"}, &out, &errs))
	assert.Contains(t, errs.String(), "p: out of memory: map 8 bytes")
}

func FuzzModelFile(f *testing.F) {
	f.Add([]byte("[[model]]\nname = 'a'\nclients = [['A'], ['B', 'C']]\ntokens = 2"))
	f.Add([]byte("[[model]]\nname = 'a'\nlike = 'elect3_2'\nexpect = 'holds'\n[[model]]\nname = 'b'"))
	f.Add([]byte("[[model]]\nname = 'a'\nmodule = 'examples/elect'\nservers = 3\ndistinct = 4"))
	f.Fuzz(func(t *testing.T, text []byte) {
		tables, err := parseModels("f.toml", text)
		if err != nil {
			return
		}
		for _, table := range tables {
			if e, err := table.model(examples); err == nil && e.Name == "" {
				t.Fatal("a model without a name")
			}
		}
	})
}

// Without -model, large models are skipped unless -deep is set, in every output format.
func TestDeep(t *testing.T) {
	big := elect.Module()
	for i := range big.Models {
		big.Models[i].Deep = true
	}
	p := &Program{Name: "p", Modules: []*module.Module{lease.Module(), big}}
	var out, errs strings.Builder
	assert.Equal(t, int(Holds), p.Run(t.Context(), []string{"check", "-format", "json"}, &out, &errs), errs.String())
	assert.Contains(t, out.String(), `"model":"lease"`)
	assert.NotContains(t, out.String(), "elect")
	assert.Equal(t, int(Limit), p.Run(t.Context(), []string{"check", "-format", "json", "-deep", "-max-states", "100"}, &out, &errs), errs.String())
	assert.Contains(t, out.String(), `"model":"elect`)
}

// -larger finds a bug that a model is too small to show, by raising the relevant bound by one.
func TestLarger(t *testing.T) {
	code, out := run(t, examples, "check -model lease -set tokens=1 -mutate no-fencing -larger 1m")
	assert.Equal(t, Violated, code, out)
	assert.Regexp(t, `-set clients=3 .* holds\n +-set tokens=2 .* VIOLATES \w+`, out)
	_, last, _ := strings.Cut(out, "\n  A larger model VIOLATES NoStaleWrite: examples ")
	require.Equal(t, 1, strings.Count(last, "\n"), out)
	_, out = run(t, examples, last)
	assert.Contains(t, out, "counterexample to NoStaleWrite")
	code, out = run(t, examples, "check -model lease -set clients=4 -larger 1m -checkpoint "+t.TempDir())
	assert.Equal(t, Holds, code, out)
	assert.NotContains(t, out, "clients=5", "there is no such model")
	code, out = run(t, examples, "check -model elect3_2 -max-states 10000 -larger 1m")
	assert.Equal(t, Holds, code, out)
	assert.Contains(t, out, "incomplete; no violation")
	code, _ = run(t, examples, "check -larger 1s")
	assert.Equal(t, Usage, code)
}

// -module selects specifications. The output recommends it when a single model is not enough.
func TestModule(t *testing.T) {
	_, out := run(t, examples, "check -model lease")
	assert.Contains(t, out, "may: check -module examples/lease")
	moved := lease.Module()
	moved.Models[0].Distinct++
	p := &Program{Name: "p", Modules: []*module.Module{elect.Module(), moved}}
	p.Suite = func(*gate.Gate) error { return errors.New("all of them") }
	for _, c := range []struct {
		args string
		code Verdict
		says string
	}{
		{"check -module examples/lease", Violated, `^Models of examples/lease`},
		{"check -module examples/lease -json", Violated, `^{"model":"lease".*\n$`},
		{"check -module examples/elect,examples/lease -max-states 1000", Violated, `(?s)limit reached.*112\*`},
		{"check -module examples/leas", Usage, `did you mean "examples/lease"`},
		{"check -model lease", Violated, `(?s)has 112 .*the pins are 113 .*check -module examples/lease`},
	} {
		code, out := run(t, p, c.args)
		assert.Equal(t, c.code, code, c.args)
		assert.Regexp(t, c.says, out, c.args)
	}
}
