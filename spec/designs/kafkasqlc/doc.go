// Package kafkasqlc specifies variant C of the checkpoints of package kafkasql, the shipped one. A marker in the
// journal requests a snapshot. When the requesting instance reads the marker, it dumps its database to its own
// file. A starting instance restores its newest file and reads the journal from the beginning, skipping all records
// up to that marker. It is ready when it reads a marker that it appended itself.
//
// Variant C's choice by time, single validity test and hidden state are modelled as mutations of B and T. This
// package models its markers and the requests that wait for them. Its design gaps are mutations, and the model
// kafkasqlc-as-shipped enables all of them. Without those gaps the properties hold, provided that no journal
// records are deleted.
//
// Read [State] first, then instance.go. Actions have the names of their equivalents in package kafkasql where there
// is one, and otherwise the names used in the reference:
//
//   - clients: Append
//   - an instance that starts: Start, ScanSnapshots, Bootstrap, Skip, Apply, BecomeReady
//   - an instance that makes a snapshot: Trigger, Dump, AppendSnapshotRecord, WaiterTimeout
//   - the environment: Crash, LoseDisk, RetentionByTime
package kafkasqlc
