// Package logline reads the entries of Kafka's and kraftd's logs. It is the only reader of log lines: the timeline, the
// doctor and the trace importer all use it.
//
// Start at [Each] and [Entry]. files.go puts files in order, streams.go separates the processes of a merged log, find.go,
// object.go and slog.go extract an entry from any layout, and assemble.go attaches its exceptions. Before that,
// repair.go restores lines that a terminal or a web page has changed.
// clients.go and secrets.go remove the text of clients and credentials, so that no user of an entry sees them.
// raft.go parses the values that Kafka's Raft layer prints.
//
// It draws no conclusions from an entry.
package logline
