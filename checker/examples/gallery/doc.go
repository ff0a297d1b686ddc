// Package gallery specifies well-known protocols with package model. Each has an optional bug. All but Raft have the same
// number of states as their source: the TLA+ examples (github.com/tlaplus/Examples), or for the register Stateright
// (github.com/stateright/stateright).
package gallery
