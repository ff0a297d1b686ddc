// Package concern provides the former names of declarations in package checker/module.
//
// Deprecated: use package module.
package concern

import (
	"github.com/quorate/quorate/checker/contract"
	"github.com/quorate/quorate/checker/module"
)

// Types that describe a specification's models and mutations.
type (
	Concern           = module.Module
	Listing[M, R any] = module.Listing[M, R]
	Mutated[R any]    = module.Mutated[R]
	Constant[M any]   = module.Constant[M]
	Spec[S any]       = module.Spec[S]
	Step[S any]       = module.Step[S]
	Judge[S any]      = module.Judge[S]
	Model             = module.Model
	Mutation          = module.Mutation
	Pin               = module.Pin
	Live              = module.Live
	LivePin           = module.LivePin
	LiveMutation      = module.LiveMutation
	Setting           = module.Setting
	Guard             = module.Guard
	Drop              = module.Drop
	Refusal           = module.Refusal
)

// Variant is the change that a run makes: none, one rule, one guard, or constants.
type Variant struct {
	Mutation, Guard string
	Set             []Setting
}

// Number is module.Number.
func Number[M any, N ~int | ~int32 | ~uint8](name string, least, most int, at func(*M) *N) Constant[M] {
	return module.Number(name, least, most, at)
}

// Switch is module.Switch.
func Switch[M any](name string, at func(*M) *bool) Constant[M] { return module.Switch(name, at) }

// Steps is module.Steps.
func Steps[A ~uint8](actions ...A) contract.StepSet { return module.Steps(actions...) }

// Fair is module.Fair.
func Fair[A interface {
	~uint8
	String() string
}](n int, actions ...A) []contract.Fairness {
	return module.Fair(n, actions...)
}
