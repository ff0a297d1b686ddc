// Package leadership specifies how the controller of Kafka 4 chooses partition leaders: registrations, sessions,
// ISR, eligible leader replicas (KIP-966), the last known leader, AlterPartition with its epochs (KIP-841,
// KIP-903), controlled shutdown and reassignment. A crash can truncate a broker's log. The main property is that no
// acknowledged message is lost while fewer than min.insync.replicas brokers stop uncleanly.
//
// Read [Partition] first, then [Rules.Change], which makes every decision. controller.go has the controller's
// actions, and broker.go the brokers'. `quorate metadata check` also validates a cluster's metadata log with
// [Partition.Judge] and Change.
//
// pipeline_test.go specifies how kraftd's controller decides before its earlier decisions are committed.
package leadership
