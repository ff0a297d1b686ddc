package defects

// This file has the findings of the checks for one defect.

import (
	"encoding/json"
	"os"
)

// Check names a method of detecting a defect.
type Check string

// Checks.
const (
	// Simulation covers cluster properties, core assertions, and driver and disk errors in a simulated cluster.
	Simulation Check = "simulation"
	// Trace is the validation of a run's events against the specification.
	Trace Check = "trace"
	// History is the linearizability check of the client history.
	History Check = "history"
	// Walk is the model-based test, which drives a replica along the state graphs of small models
	// (internal/conformance/modelbased).
	Walk Check = "walk"
	// Tests covers the package's unit tests and the tests with real files.
	Tests Check = "tests"
)

// Finding is the first detection by a check.
type Finding struct {
	By   Check  `json:"by"`
	Seed uint64 `json:"seed,omitempty"`
	// What names the property, guard or test.
	What string `json:"what"`
}

// Report holds the results of a number of runs.
type Report struct {
	// Seeds is the number of seeds that were run.
	Seeds uint64    `json:"seeds"`
	Found []Finding `json:"found,omitempty"`
}

// By returns the finding of a check, or nil.
func (r *Report) By(c Check) *Finding {
	for i := range r.Found {
		if r.Found[i].By == c {
			return &r.Found[i]
		}
	}
	return nil
}

// Note records a finding, unless the check already has one.
func (r *Report) Note(by Check, seed uint64, what string) {
	if r.By(by) == nil {
		r.Found = append(r.Found, Finding{By: by, Seed: seed, What: what})
	}
}

// Write writes the report to a file as JSON. It does nothing if name is empty.
func (r *Report) Write(name string) error {
	if name == "" {
		return nil
	}
	text, err := json.Marshal(r)
	if err != nil {
		return err
	}
	return os.WriteFile(name, text, 0o644)
}
