package module

// This file defines a model as another one with some constants changed.

import (
	"fmt"
	"strings"
)

// Derived defines a permanent model as a listed model with some constants changed. Such models are usually
// generated.
type Derived struct {
	Name, Why string
	// Base names the listed model. Set has the constants, as NAME=VALUE separated by spaces.
	Base, Set string
	Pin       Pin
	// Deep is as in [Model].
	Deep bool
}

// Settings parses constants that are given as NAME=VALUE, separated by spaces.
func Settings(text string) (list []Setting) {
	for s := range strings.FieldsSeq(text) {
		name, value, _ := strings.Cut(s, "=")
		list = append(list, Setting{Name: name, Value: value})
	}
	return list
}

// derive returns the model that d describes. It panics if there is none.
func (b *builder[M, R]) derive(d *Derived) *Model {
	base, ok := Named(b.Models, func(m *M) bool { return b.About(m).Name == d.Base })
	if !ok {
		panic(fmt.Errorf("model %s: %s has no model %q", d.Name, b.Name, d.Base))
	}
	m := *base
	if _, err := b.apply(&m, d.Name, Settings(d.Set)); err != nil {
		panic(err)
	}
	if b.Retitle != nil {
		b.Retitle(&m, d.Name)
	}
	about := b.model(&m)
	about.Name, about.Why, about.Pin, about.Base = d.Name, d.Why, d.Pin, d.Base
	about.Generated, about.Deep = true, about.Deep || d.Deep
	return about
}
