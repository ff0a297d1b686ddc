// Package metadatalog checks the metadata log of an Apache Kafka cluster. It reports whether the files are intact,
// whether the copies agree, which brokers led each partition, and whether the controllers followed the rules of
// package spec/designs/leadership.
//
// Start at [Check]. find.go groups files into copies, read.go reads their batches and detects damage,
// scan.go summarizes each copy, and compare.go compares the copies. validate.go then replays the best
// copy, and explain.go finds for each partition change an event for which the specification gives the
// same change. report.go defines the result; text.go and html.go print it.
package metadatalog
