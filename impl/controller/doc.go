// Package controller is the state machine of a controller quorum: how a cluster begins (KIP-1170,
// KIP-1262), its configurations, and what its brokers ask for.
//
// Read [Controller] and activation.go first. It is what a node applies and asks:
//
//	c := controller.New(cfg)
//	n, err := node.Start(node.Config{…, Machine: c, Service: c})
//	c.Use(n)
//
// IncrementalAlterConfigs becomes ConfigRecords, one batch for all requests that wait, and
// is answered when they are committed and applied. DescribeConfigs is a linearizable
// read. Both are NOT_CONTROLLER unless this node leads and its machine has applied
// everything of earlier epochs.
//
// A node that comes to lead activates before it serves: it ends a transaction that a leader
// before left open, and, if nothing outside of transactions has set a metadata.version,
// writes the bootstrap. What that is was found at the start, in the zero checkpoint or in
// bootstrap.checkpoint, and is no state before it is committed. Records of a transaction
// count when it ends; a snapshot is of the state at such a moment. UpdateFeatures changes
// metadata.version, and with the first one that has it writes the cluster id; a node that
// started without one takes it from there.
//
// Requests of brokers, and those that they forward for clients (Envelope), are decided by package
// brokers. See decide.go: one decision follows the other, each from what all before it have left.
// authorize.go says which client may ask for what.
//
// configs.go validates configuration changes by the rules of package configdef. docs/divergence.md lists
// the intended differences from Kafka's controller.
//
// A controller of Kafka is a follower of ours too: its ControllerRegistration becomes a
// RegisterControllerRecord.
//
// A log that Kafka has filled is read too. What its records amount to is kept by package image, and
// goes into snapshots; records of a type that a newer Kafka has are kept as they are.
package controller
