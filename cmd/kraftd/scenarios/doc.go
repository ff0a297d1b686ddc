// Package scenarios runs acceptance scenarios for bootstrap (KIP-1170) and cluster-id discovery (KIP-1262) with
// real directories and kraftd processes.
//
// The package contains only tests. Read scenario_test.go first: a scenario gives the initial directories, the
// commands, and the expected directories, byte for byte where deterministic. docs/protocol/bootstrap.md and docs/protocol/cluster-id.md
// refer to scenarios by number:
//
//	go test -v -run TestScenario/07 ./cmd/kraftd/scenarios
//
// TestScenario prints a table of results.
package scenarios
