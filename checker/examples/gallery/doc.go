// Package gallery specifies known protocols with package model. Each has a bug to switch on, and
// its state counts equal those of the published TLA+ specification.
package gallery
