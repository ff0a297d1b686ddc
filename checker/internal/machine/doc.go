// Package machine runs the specifications of package model.
//
// A [Definition] collects actions and properties over a Go type. A [Worker] evaluates them on
// encoded states, always on private copies. engine.go presents that to the search engine as a
// specification with fixed-size states, and conform.go to the log validator. audit.go tests
// the assumptions behind a pass.
package machine
