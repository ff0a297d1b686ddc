package command

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"

	"github.com/quorate/quorate/checker/model"
	"github.com/quorate/quorate/checker/module"
)

func TestErrorNamesItsModelOnce(t *testing.T) {
	m := model.New("twins", struct{ Done bool }{})
	for range 2 {
		m.Invariant("Same", func(*struct{ Done bool }) bool { return true })
	}
	verdict, out := run(t, &Program{Name: "p", Modules: []*module.Module{m.Module()}}, "check -model twins")
	assert.Equal(t, Usage, verdict)
	assert.Equal(t, 1, strings.Count(out, "twins"), out)
}
