// Package simcluster runs a cluster of whole programs on simulated computers, under faults and an operator.
//
// [Run] draws the hardware and a schedule of [Event]s from a seed. It supervises the nodes of a [Program], performs the
// schedule, and then requires progress of every node. [RunScript] performs any other schedule, such as those of packages
// starts, volumes and outages. Packages controllers and embedded drive kraftd and package replicated for all of them.
//
//	faults     faults.go; when a random run has them: actions.go, steps.go, ageing.go, circumstances.go,
//	           addresses.go, schedule.go
//	clients    callers.go, traffic.go, rush.go
//	checks     of every run: exits.go, warnings.go, resources.go; of random runs: availability.go, latency.go, minority.go,
//	           work.go
//
// The programs under test run in parallel, but the code that drives them does not: its goroutines start with
// [Cluster.Go], and hold one lock except in [Cluster.Sleep] and [Cluster.Call]. So it needs no locks of its own, and
// must put every call that may block into Call. Both end their goroutine once the run is over.
//
// # Delays and sizes of hostile runs
//
// In three runs of four, the seed picks between a quarter and a sixteenth of the places in impl that lock, unlock, use
// a channel or do I/O. Each gets its own delay, from a microsecond to 100 ms.
//
// Seeds draw segments, retention, fetches, chunks and socket buffers down to a few hundred bytes or kilobytes. Every
// fifth seed also writes about 5 MiB of large values, up to the limit of a command or a request, and has snapshots of
// up to a megabyte or a topic with 1,100 partitions.
//
// # Excuses
//
// The totals count each excuse: a documented reason for which a node exited or needed the operator. An exit is excused
// only if its cause is that one typed error, and the node must still make progress in the end. Besides errors of the
// disk and timeouts of a start or a stop, the excuses are:
//
//   - disk-full, out-of-descriptors: the shortage lasted 30 s, or met a node that was starting, stopping or being
//     repaired.
//   - lost-disk-not-yet-removed: an embedded node refused to join while its predecessor was still a voter.
//   - static-voter-needs-format: an empty static voter missed the creation of its quorum, and the operator ran kraftd
//     format.
//   - observer-knows-no-voter: no configured address of an observer was a voter's any more, and the operator restarted
//     it with new ones.
//   - survivor-ahead-of-its-log: Open refused a survivor's DiskMachine, and the operator restored another node.
//   - survivor-without-records: the same, for an observer that had fetched nothing yet.
//   - damaged-node-takes-older-state: a trial had damaged a node's checkpoint, or the evidence that its log had none, and the
//     node restored its DiskMachine from a leader that had applied less.
//   - first-snapshot-failed: the Open of a founder could not store the state with which its cluster begins.
//   - machine-error: a method of the machine other than Snapshot was made to fail.
//
// # A lasting fault
//
// After the schedule, half of the runs with three or more voters give one of them a fault for 40 s: of its process,
// disk, descriptors or links, or two of those, such as an immediate restart on a full disk. All disks may be slow
// instead. The others must serve within 24 s. If the node itself makes no progress, it must say why in its log or its
// status, and for a disk or descriptors name the cause. A broker sends heartbeats throughout, changes controllers by
// Kafka's rules, and must not be fenced. TestBrokerOutlastsEachFault also tries each fault with a fetch timeout of 30
// s. A controller with a full or hung disk must answer each request within 6 s.
package simcluster
