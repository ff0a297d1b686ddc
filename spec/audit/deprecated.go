package audit

import (
	"fmt"

	"github.com/quorate/quorate/checker"
	"github.com/quorate/quorate/checker/gate"
	"github.com/quorate/quorate/checker/module"
	//lint:ignore SA1019 old names use each other
	"github.com/quorate/quorate/spec/concern"
)

// Former names of declarations in packages module and gate.
//
// Deprecated: use those packages, and Modules.
var (
	Concerns = Specifications[1:]
	Try      = gate.Try
	Alone    = gate.Alone
	RunLive  = (*module.Module).RunLive
)

// Attempt is the result of checking a mutation.
//
// Deprecated: use gate.Attempt.
type Attempt = gate.Attempt

// Runnable returns a module's model with a variant applied.
//
// Deprecated: use module.Model.New.
func Runnable(c *module.Module, model string, v concern.Variant) (checker.Runnable, error) {
	m, ok := c.ModelNamed(model)
	if !ok {
		return nil, fmt.Errorf("%s has no model %q", c.Name, model)
	}
	m, err := m.Set(v.Set)
	if err != nil {
		return nil, err
	}
	return m.New(module.Variant{Mutation: v.Mutation, DropGuard: v.Guard})
}
