// Package outages measures how long each fault stops the clients of kraftd and of embedded nodes, in virtual time.
//
// A [Scenario] is a cluster with default settings, and a function that gives it a fault. [Scenarios] lists them, and
// [Scenario.Run] returns the [Measures] of one seed. TestTable compares their medians with the bounds in
// testdata/table.tsv, from which docs/availability.md is generated. testdata/slow.tsv bounds the share of slow runs.
// The nodes, the faults and the clients are those of package simcluster.
//
// # Clients
//
// Steady clients begin a write and a read at every node twice a second, whether or not earlier calls have returned. Around a
// fault, busy clients also repeat their calls with pauses of about a millisecond. So an outage that begins with a fault is
// measured to within two milliseconds, and one that begins later may appear half a second too short.
//
// An embedded node forwards its clients' calls. A controller does not, so a call to kraftd goes to all controllers until one serves it.
// The time that Kafka's own clients need to find the leader is therefore not included.
//
// # Loads
//
// The rows named load-* add callers of Apply, Submit, Query or QueryStale, with their own rates, sizes, costs and deadlines. Each
// of those calls is also checked for its order and its result. The steady clients then show what the load costs other callers.
//
// A seed determines the faults and the hardware's delays, but not the order of goroutines or the nodes' random timeouts.
package outages
