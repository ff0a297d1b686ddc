// Package gallery specifies ten known protocols with package model. Each has a bug to switch on, and as many
// states as its specification in the TLA+ examples (github.com/tlaplus/Examples).
package gallery
