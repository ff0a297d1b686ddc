// Package quorate is the root of Quorate: KRaft, Apache Kafka's Raft, checked by machine. It has no code.
//
//   - To read the specification, begin with [github.com/quorate/quorate/spec/kraft].
//   - To check a protocol of your own, import [github.com/quorate/quorate/checker/model].
//   - To replicate a state machine, import [github.com/quorate/quorate/impl/replicated].
package quorate
