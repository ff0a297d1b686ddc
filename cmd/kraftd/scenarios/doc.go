// Package scenarios plays acceptance scenarios of bootstrap (KIP-1170) and of cluster-id
// discovery (KIP-1262) with real directories and processes of kraftd.
//
// The package contains only tests. Read scenario_test.go first: a scenario gives the initial directories, the
// commands, and the expected directories, byte for byte where deterministic. docs/kip-1170.md and docs/kip-1262.md
// refer to scenarios by number:
//
//	go test -v -run TestScenario/07 ./cmd/kraftd/scenarios
//
// The test of all scenarios prints a table of results.
package scenarios
