package command

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"

	"github.com/quorate/quorate/checker/examples/elect"
	"github.com/quorate/quorate/checker/examples/lease"
	"github.com/quorate/quorate/checker/model"
	"github.com/quorate/quorate/checker/module"
)

func TestDeprecatedModulesAreNotListed(t *testing.T) {
	old := elect.Module()
	old.Deprecated = true
	p := &Program{Name: "p", Modules: []*module.Module{lease.Module(), old}}
	name := old.Models[0].Name
	for _, args := range []string{"models", "models -all"} {
		_, out := run(t, p, args)
		assert.Contains(t, out, lease.Module().Models[0].Name)
		assert.NotContains(t, out, name)
	}
	_, out := run(t, p, "models "+name)
	assert.Contains(t, out, name+":")
}

func TestErrorNamesItsModelOnce(t *testing.T) {
	m := model.New("twins", struct{ Done bool }{})
	for range 2 {
		m.Invariant("Same", func(*struct{ Done bool }) bool { return true })
	}
	verdict, out := run(t, &Program{Name: "p", Modules: []*module.Module{m.Module()}}, "check -model twins")
	assert.Equal(t, Usage, verdict)
	assert.Equal(t, 1, strings.Count(out, "twins"), out)
}
