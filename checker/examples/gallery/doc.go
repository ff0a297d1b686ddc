// Package gallery specifies ten well-known protocols with package model. Each has an optional bug, and the same
// number of states as its specification in the TLA+ examples (github.com/tlaplus/Examples).
package gallery
