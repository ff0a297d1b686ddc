// Package controller is the state machine of a controller quorum. It bootstraps a cluster (KIP-1170, KIP-1262),
// stores configurations, and serves the requests of brokers.
//
// Start at [Controller] and activation.go. A node applies records to it, and passes it requests:
//
//	c := controller.New(cfg)
//	n, err := node.Start(node.Config{…, Machine: c, Service: c})
//	c.Use(n)
//
// IncrementalAlterConfigs produces ConfigRecords, in one batch for all waiting requests. The response is sent once
// the records are committed and applied. DescribeConfigs is a linearizable read. Both return NOT_CONTROLLER unless
// this node is the leader and its state machine has applied all records of earlier epochs.
//
// A new leader activates before it serves. It aborts a transaction that an earlier leader left open, and writes the
// bootstrap unless a metadata.version is set outside transactions. The bootstrap is read at startup from the zero
// checkpoint or bootstrap.checkpoint, and has no effect until it is committed. A transaction's records take effect
// when it ends, and snapshots are taken only between transactions. UpdateFeatures changes metadata.version, and
// writes the cluster id with the first version that supports one. A node that started without an id learns it from
// that record.
//
// Package brokers handles the requests of brokers, and the client requests that they forward in an Envelope.
// decide.go runs one decision at a time, each on the result of all earlier ones. pipeline.go commits them
// in groups, and responses wait for the commit. queue.go orders the waiting requests,
// which heartbeats that change nothing bypass (brokers.go). authorize.go authorizes clients.
//
// configs.go validates configuration changes by the rules of package configdef. docs/divergence.md lists
// the intended differences from Kafka's controller.
//
// Kafka's controllers can follow this controller. Their ControllerRegistration requests become
// RegisterControllerRecords.
//
// The controller also reads logs that Kafka wrote. Package image holds the resulting metadata, which goes into
// snapshots. Records of unknown types are preserved unchanged.
package controller
