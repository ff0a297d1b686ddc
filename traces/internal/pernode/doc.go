// Package pernode tracks the possible states of each node separately.
//
// It is used when all hidden steps must be tried, because a [global.State] for every combination of node states
// would be too many. A node's possible states are independent of the other nodes' states as long as its messages
// are recorded (local.go). Otherwise the states are split into several groups (group.go). An untraced node is
// validated at the end (untraced.go). Finally, one remaining behaviour is replayed in a global state to check the
// properties.
package pernode
