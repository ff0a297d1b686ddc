// Package kafkasqlc specifies variant C of the checkpoints of package kafkasql, the shipped one. A marker in the
// journal requests a snapshot. When the requesting instance reads the marker, it dumps its database to its own
// file. A starting instance restores its newest file and reads the journal from the beginning, skipping all records
// up to that marker. It is ready when it reads a marker that it appended itself.
//
// C's choice by time, single validity test and hidden state are modelled as mutations of B and T. This package has
// its markers and the requests that wait for them. Its gaps are mutations, and the model kafkasqlc-as-shipped has
// all of them. Without them its properties hold, provided that no journal records are deleted.
//
// Read [State] first, then instance.go. The actions are those of kafkasql where there is one
// that does the same, and otherwise the words of the reference:
//
//   - clients: Append
//   - an instance that starts: Start, ScanSnapshots, Bootstrap, Skip, Apply, BecomeReady
//   - one that makes a snapshot: Trigger, Dump, AppendSnapshotRecord, WaiterTimeout
//   - the environment: Crash, LoseDisk, RetentionByTime
package kafkasqlc
