package main

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
)

// None of these commands needs Java.
func TestKafkaCommands(t *testing.T) {
	for _, row := range []struct {
		args string
		code int
		says string
	}{
		{"bugs", exitHolds, "split-brain"},
		{"test quorate -seeds 1-2", exitHolds, "2 runs: 2 accepted"},
		{"test quorate -seeds 3 -json", exitHolds, `"runs":1,"accepted":1`},
		{"test quorate -seeds 5-1", exitUsage, "5-1"},
		{"test quorate -seeds 9999999999", exitUsage, "above the limit"},
		{"test quorate -until split-brian", exitUsage, "split-brain"},
		{"play split-brain quorate", exitHolds, "no finding in"},
		{"play split-brain quorate -fail-on split-brain", exitHolds, "FIXED: split-brain"},
		{"play Stale-Leader-Address quorate -fail-on stale-leader-address", exitLimit, "UNKNOWN: stale-leader-address: could not tell"},
		{"play 1 quorate -expect absent.txt", exitUsage, "-write-expected"},
		{"play empty-last-batch quorate", exitUsage, "does not run Kafka's controller"},
		{"play absent.txt quorate", exitUsage, "neither a seed nor a bug"},
		{"steer quorate", exitUsage, "at least one of the flags"},
		{"check 4", exitUsage, "not a Kafka version"},
		{"check 4.4 -model absent", exitUsage, "is not a model"},
		{"check 4.4 -model one-voter", exitViolated, "false in Kafka"},
		{"check 4.4 -model snapshot-parts-2-with-removes-1", exitViolated, "also violates VoterSetFromLog"},
	} {
		code, stdout, stderr := quorate(strings.Fields("kafka " + row.args)...)
		assert.Equal(t, row.code, code, "%s: %s", row.args, stderr)
		assert.Contains(t, stdout+stderr, row.says, row.args)
	}
}
