// Package records encodes and decodes Apache Kafka's metadata records, with one type for each of Kafka's schemas,
// and the batches that hold them in files.
//
// Start at [Decode], then generated.go. [Reader] reads a segment or a snapshot. The package does not interpret
// records. The replica and the validators share it, since it holds formats and no rules.
//
//go:generate sh -c "go run ./generate \"$KAFKA_METADATA_JAR\" > generated.go.new && mv generated.go.new generated.go"
package records
