// Package story runs scripts against a small cluster, and prints the changes that each command causes.
//
// Each script in testdata runs against both the specification and the implementation, and both must print the same
// text. [Cast] is the interface between a script and a cluster. [NewSpec] returns a cluster of specification
// replicas. The implementation's Cast is in the tests, because this package does not import the implementation.
//
//	cluster voters=3          three voters, A B C, with empty disks
//	timeout A                 the election or fetch timer of A fires
//	refused A                 follower A's connection to its leader is refused
//	deliver A->B [Kind] [epoch=n]  the message from A to B arrives
//	flush A                   A's writes become durable
//	append A 2                a client appends two records at A
//	read A                    a client requests a linearizable read from A
//	crash A keep=1            A loses power, keeps its unflushed records below offset 1, and restarts
//	check-quorum A            the check-quorum timer of A fires
//	resign A                  A is asked to step down
//	add-voter A B             A is asked to make B a voter (cluster ... dynamic=on), remove-voter A B removes B
//	snapshot A 2              the state machine of A has written a snapshot that ends at offset 2
//	log-start A 2             the log start of A advances to 2, where a snapshot ends
//	verified A [damaged]      A finishes verifying a received snapshot
//	settle [without=C]        flush and deliver until nothing is left to do
//
// Between commands, a replica immediately takes the actions that are due: a candidate with a majority becomes the
// leader, a leader writes its LeaderChange record, and a follower with a durable log fetches. Time passes only by
// command.
package story
