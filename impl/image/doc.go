// Package image holds the metadata of a cluster: the result of replaying its log.
//
// Start at [Image]. Replay applies one record, and All returns the records of a snapshot. Values in an image are
// replaced, never modified, so [Image.Copy] is cheap, and a copy can be read while the original is updated.
// Partitions (index.go), ACLs (acls.go) and topic names are indexed, so that no request needs to scan them.
//
// Package brokers makes the decisions about this metadata, and package controller serves the requests.
package image
