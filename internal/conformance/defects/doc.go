// Package defects injects defects into the implementation and reports which check detects each. It is a mutation
// test of the checks.
//
// A defect is a [planted.Fault] in functions of impl. The source files are not modified: the go command compiles
// changed copies instead (go build -overlay). The copies contain all defects, each behind a switch, so one [Build]
// is enough; the environment variable QUORATE_FAULT selects the defect of a run. There are two tables:
//
//   - [Flushes]: each call in impl that makes data durable is removed in turn. The calls
//     are found by their types, so that none is missed.
//   - [Core]: each defect breaks one rule of the core, of snapshots or of controllers.
//
// For each defect, the test of package judge runs simulator seeds in order and applies three independent checks to
// each run: the cluster properties that the simulator checks while running, with the core's assertions; trace
// validation against the specification; and linearizability of the client history. If the first check stops a run,
// the run is repeated without it for the other two. Bootstrap is checked with the trials of
// tracegen sim -programs starts, and their recordings. The unit tests of the package that contains the defect also run.
//
// The go command is needed at run time.
package defects
