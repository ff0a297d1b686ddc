// Package interop tests this project against Apache Kafka. Kafka's tools read our files and query our nodes, each
// controller resumes from the other's directory, both run in one quorum, and the registry keeps its journal in a
// Kafka topic.
//
// The package contains only tests with the build tag interop, which `make interop` runs. They need Java, and Maven
// to fetch Kafka's jars; see internal/interop/README.md. Start with quorum_test.go.
package interop
