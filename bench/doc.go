// Package bench benchmarks the model checker, the validator, the simulator, and the replica, from the core alone to
// three nodes over loopback. README.md explains each number.
//
// The package contains only tests. Each benchmark validates its result: the state count against the model's pinned
// count, verdicts, committed offsets, and the equality of logs.
package bench
