package doctor

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/quorate/quorate/internal/kafkalogs/diagnosis"
	"github.com/quorate/quorate/internal/shared/bundle"
	"github.com/quorate/quorate/kafka/records"
)

// These tests have inputs that seem to accuse a node or a file that is well.

func TestReporterIsNotTheSubject(t *testing.T) {
	for _, c := range []struct {
		cause      diagnosis.Cause
		text, want string
		nodes      []int32
	}{
		{diagnosis.DirectoryID, "only this node does. Node 1 at c1:1: refused; node 2 at c2:1: its directory id is a, but the voter set has b", "node 2 has a different", []int32{2}},
		{diagnosis.DirectoryID, "in other words", "reports a voter that has a different", nil},
		{diagnosis.AddressMoved, "Node 2 at c2:1: node 1 responds at that address", "node 2 is no longer at", []int32{2}},
		{diagnosis.AddressMoved, "the log lists this node at c3:1, but it is at c4:1", "c4:1 is no longer at", nil},
	} {
		summary, nodes := new(cluster).reportedBy(&Response{Address: "c4:1", Text: c.text, cause: c.cause})
		assert.Contains(t, summary, c.want)
		assert.Equal(t, c.nodes, nodes, summary)
	}
}

// An idle controller logs nothing, and a broker that has never reached one may have the wrong addresses.
func TestBrokerThatNeverJoinedIsNoWitness(t *testing.T) {
	for voters, n := range map[string]int{"1": 1, "1, 2, 3": 3} {
		for _, unresolved := range []bool{true, false} {
			s := scene{}
			for node := 1; node <= n; node++ {
				s.start(0, node, voters)
				s.at(1, node, "INFO [KafkaRaftServer nodeId=#] Kafka Server started")
			}
			s.at(10, 4, "INFO [SharedServer id=#] Starting SharedServer")
			s.at(10, 4, "INFO [BrokerServer id=#] Starting broker")
			for second := 11; second < 70; second++ {
				line := "Connection to node %[1]d (c%[1]d/10.0.0.%[1]d:9999) could not be established. Node may not be available."
				if unresolved {
					line = "Error connecting to node typo%[1]d:9093 (id: %[1]d rack: null)\njava.net.UnknownHostException: typo%[1]d"
				}
				s.at(second, 4, "WARN [RaftManager id=#] %s", fmt.Sprintf(line, 1+second%n))
			}
			s.at(70, 4, "ERROR [BrokerLifecycleManager id=#] Shutting down because we were unable to register with the controller quorum.")
			cause, text := outcome(t, examine(t, s.files()))
			assert.NotEqual(t, "healthy", cause, text)
			assert.NotRegexp(t, `was killed|is no leader`, text)
			if unresolved {
				assert.Equal(t, "unknown-host", cause, text)
			}
		}
	}
}

func TestPartitionWithoutItsIDIsNotLost(t *testing.T) {
	const file = "d4/" + offsetsTopic + "-0/partition.metadata"
	for name, change := range map[string]func(disks){
		"absent":  func(d disks) { delete(d, file) },
		"empty":   func(d disks) { d[file] = "" },
		"damaged": func(d disks) { d[file] = "version: 0\ntopic" },
	} {
		d := newDisks(newScene("1, 2, 3"))
		change(d)
		r := examine(t, d)
		expect(t, r, "damaged-file [4]", "disks")
		_, text := outcome(t, r)
		assert.Len(t, r.Findings, 1, text)
		if name != "damaged" {
			assert.Contains(t, text, records.UUID{0: 7}.String())
		}
	}
}

// A running node deletes its old files at any time.
func TestVanishedFileIsNotDamaged(t *testing.T) {
	for _, vanishes := range []string{"/00000000000000000003-0000000001.checkpoint", firstSegment} {
		d, dir := newDisks(newScene("1, 2, 3")), t.TempDir()
		d["d2"+metadataDir+vanishes] += "x"
		for name, text := range d {
			require.NoError(t, os.MkdirAll(filepath.Dir(filepath.Join(dir, name)), 0o700))
			require.NoError(t, os.WriteFile(filepath.Join(dir, name), []byte(text), 0o600))
		}
		b, err := bundle.Open([]string{dir}, nil)
		require.NoError(t, err)
		require.NoError(t, os.Remove(filepath.Join(dir, "d2", metadataDir, vanishes)))
		r := Examine(t.Context(), b, nil)
		b.Close()
		expect(t, r, "unknown", "")
		assert.Contains(t, strings.Join(r.Unread, "\n"), filepath.Base(vanishes))
	}
}

// Kafka's layout prints the logger after the last line of a message.
func TestLinesOfALongerEntryAreNoErrors(t *testing.T) {
	const start = "[2026-01-02 03:00:50,000] INFO [BrokerServer id=4] Loaded a plug-in, which documents these failures:\n"
	for shows, line := range map[string]string{
		"certificate": "Error: the certificate could not be found",
		"has exited":  "ERROR [BrokerServer id=4] Fatal error during broker startup",
		"No space":    "java.io.IOException: No space left on device",
	} {
		cause, text := outcome(t, examine(t, map[string]string{"4.log": start + line + "\nand no others (kafka.server.BrokerServer)\n"}))
		assert.Equal(t, "unknown", cause, text)
		assert.NotContains(t, text, shows)

		_, text = outcome(t, examine(t, map[string]string{"4.log": start + line + "\n"}))
		assert.Contains(t, text, shows, "without the logger, it may come from standard error")
	}
}
