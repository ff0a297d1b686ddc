package module_test

import (
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/quorate/quorate/checker/examples/elect"
	"github.com/quorate/quorate/checker/module"
	bootstrapsystem "github.com/quorate/quorate/spec/bootstrap/system"
	"github.com/quorate/quorate/spec/kraft/catalogue"
)

// Constants are set in listing order, and errors name the source of the bad setting.
func TestSet(t *testing.T) {
	set := func(m *module.Module, name string, list ...module.Setting) (string, error) {
		model, ok := m.ModelNamed(name)
		require.True(t, ok)
		changed, err := model.Set(list)
		if err != nil {
			return "", err
		}
		return changed.Name, nil
	}
	for _, c := range []struct {
		of    *module.Module
		model string
		list  []module.Setting
		name  string
		err   string
	}{
		{catalogue.Module(), "commit", []module.Setting{{Name: "records", Value: "0"}, {Name: "epochs", Value: "2"}, {Name: "stand", Value: "A/A"}}, "commit epochs=2 stand=A/A records=0", ""},
		{catalogue.Module(), "commit", []module.Setting{{Name: "epochs", Value: "2"}}, "", "commit epochs=2: candidates are listed for 1 epochs, but the model has 2"},
		{bootstrapsystem.Module(), "bootstrap-format", []module.Setting{{Name: "crashes", Value: "0"}, {Name: "epochs", Value: "1"}}, "bootstrap-format epochs=1 crashes=0", ""},
		{bootstrapsystem.Module(), "bootstrap-format", []module.Setting{{Name: "dynamic", Value: "true"}}, "bootstrap-format dynamic=true", ""},
		{bootstrapsystem.Module(), "bootstrap-format", []module.Setting{{Name: "dynamic", Value: "2"}}, "", "dynamic=2: want a number from 0 to 1"},
		{elect.Module(), "elect3_2", []module.Setting{{Name: "terms", Value: "1"}}, "elect3_1", ""},
		{elect.Module(), "elect3_2", []module.Setting{{Name: "terms", Value: "9", Where: "f.toml:3"}}, "", "f.toml:3: terms=9: want a number from 1 to 4"},
		{elect.Module(), "elect3_2", []module.Setting{{Name: "terms", Value: "9", Where: "-set terms=9"}}, "", "-set terms=9: want a number from 1 to 4"},
		{elect.Module(), "elect3_2", []module.Setting{{Name: "epochs", Value: "1"}}, "", `unknown constant "epochs"; known: servers, terms`},
	} {
		name, err := set(c.of, c.model, c.list...)
		assert.Equal(t, c.name, name)
		if c.err == "" {
			assert.NoError(t, err)
		} else {
			assert.EqualError(t, err, c.err)
		}
	}
}

// ErrNoVariant distinguishes an inapplicable variant from a mistake.
func TestVariants(t *testing.T) {
	for _, c := range []struct {
		of  *module.Module
		v   module.Variant
		err string
	}{
		{elect.Module(), module.Variant{Mutation: "vote-twice"}, ""},
		{elect.Module(), module.Variant{Mutation: "vote-twise"}, `unknown mutation "vote-twise", did you mean "vote-twice"? Known: vote-twice`},
		{elect.Module(), module.Variant{Mutation: "vote-twice", On: "A"}, "the model has no such variant"},
		{elect.Module(), module.Variant{DropGuard: "Vote.Once"}, "the model has no such variant"},
		{bootstrapsystem.Module(), module.Variant{DropGuard: "Crash.IsRunning"}, ""},
		{bootstrapsystem.Module(), module.Variant{DropGuard: "Crash.IsRuning"}, `unknown guard of Crash "IsRuning", did you mean "IsRunning"? Known: IsRunning`},
	} {
		_, err := c.of.Models[0].New(c.v)
		if c.err == "" {
			assert.NoError(t, err)
			continue
		}
		assert.EqualError(t, err, c.err)
		assert.ErrorIs(t, err, module.ErrNoVariant)
	}
	_, err := catalogue.Module().Models[0].New(module.Variant{DropGuard: "BecomeLeader"})
	assert.EqualError(t, err, `a guard must be named as Action.Guard, such as BecomeLeader.HasMajority; got "BecomeLeader"`)
}
