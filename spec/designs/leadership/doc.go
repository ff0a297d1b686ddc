// Package leadership specifies how the controller of Kafka 4 chooses partition leaders: registrations, sessions,
// ISR, eligible leader replicas (KIP-966), the last known leader, AlterPartition with its epochs (KIP-841,
// KIP-903), controlled shutdown and reassignment. A crash can truncate a broker's log. The main property is that no
// acknowledged message is lost while fewer than min.insync.replicas brokers stop uncleanly.
//
// Read [Partition] first, then [Rules.Change], which makes every decision. controller.go has the controller's
// actions, broker.go the brokers', and directories.go the loss of a disk.
// `quorate metadata check` also validates a cluster's metadata log with [Partition.Judge] and Change.
//
// disks_test.go specifies which replicas kraftd trusts when directories move, fail or are retired, and brokers crash.
// pipeline_test.go specifies how kraftd's controller decides before its earlier decisions are committed.
//
// # Other properties
//
// A follower gives up no message that its leader has (FetchKeepsShared), a broker acts as leader only once elected
// (LeadsWhenElected), and a leader does not wait for an ISR that was refused (NoVainWait).
//
// With followers=1, followers keep their own high watermark and truncate by leader epochs, before fetching or with
// truncates-on-fetch; a response may be delayed. A message that a consumer could read from any replica never disappears
// (ConsumedSurvives), and the end offset never decreases (OffsetsMonotonic), except by an unclean election. Models have
// up to four brokers, and with resizes=1 a reassignment changes the replication factor.
//
// An unclean election chooses a leader that may lack acknowledged messages, so AckedSurvives must allow some loss. It
// excuses the messages that no in-sync replica (ISR) has at two moments: at the election, and when the new leader
// reports that it has recovered. The second is needed because the deposed leader may still acknowledge a message in
// between, as in the model leadership-recovery. If it did so even later, the property would report a loss that Kafka
// permits. No listed model reaches that case.
//
// The model leadership-last-removed shows that the last known leader may be elected although a reassignment has removed
// it. In leadership-resumed it cannot, because the next controller first finishes an interrupted operation, as kraftd
// does. All models assume that brokers learn of a new min.insync.replicas at once.
package leadership
