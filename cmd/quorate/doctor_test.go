package main

import (
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/quorate/quorate/internal/doctor"
)

func TestDoctor(t *testing.T) {
	const (
		elected = "[2026-01-02 03:04:05,000] INFO [RaftManager id=1] Completed transition to Leader(localId=1, epoch=3, voters=[1]) from Candidate(epoch=3)\n"
		leads   = elected + "[2026-01-02 03:04:05,500] INFO [KafkaRaftServer nodeId=1] Kafka Server started\n"
		strange = "[2026-01-02 03:04:06,000] ERROR <script>something new</script> Uncaught exception in thread (kafka.server.Foo)\n"
		config  = "process.roles=controller\r\nssl.key.password=secret\r\nnode.id=%d\r\ncontroller.quorum.voters=%s\r\n"
		state   = "d/__cluster_metadata-0/quorum-state"
	)
	for _, c := range []struct {
		files map[string]string
		code  int
		want  string
	}{
		{map[string]string{"server.log": leads, "pod.yaml": "kind: Pod\n"}, exitHolds, "The quorum and its metadata are healthy: node 1 leads"},
		{map[string]string{"server.log": elected}, 3, "the log of node 1 is too short"},
		{map[string]string{"server.log": leads + strange}, 3, "server.log:3: node 1 logs an error: <script>"},
		{map[string]string{"server.log": leads, "other.log": "unknown\n"}, 3, "other.log: contains no recognizable log entry"},
		{map[string]string{"server.log": leads, "old.zip": "PK\x03\x04"}, 3, "old.zip: cannot fully unpack the zip archive"},
		{map[string]string{"server.log": leads, state: ""}, exitViolated, "has a damaged quorum-state"},
		{map[string]string{"server.log": leads, "d/__cluster_metadata-0.original1-stray/quorum-state": ""}, exitHolds, "\nNot examined: the running nodes, "},
		{map[string]string{"a\n    $ rm x.log": leads + strange}, 3, "a     $ rm x.log:3: node 1 logs an error"},
		{map[string]string{"server.log": "java.io.FileNotFoundException: /server.log (Permission denied)\n"}, exitViolated, "$ ls -ld /server.log /\n"},
		{map[string]string{"paste": "WARN [BrokerServer id=1] Creation failed with error 'SOMETHING_NEW'\n"}, 3, "paste:1: node 1 reports: Creation failed"},
		{map[string]string{state: `{"leaderEpoch":1}`}, 3, "the metadata files are intact, but"},
		{map[string]string{"a": fmt.Sprintf(config, 1, "1@a:1"), "b": fmt.Sprintf(config, 2, "1@a:1,2@b:1")}, exitViolated, "b:4: controller.quorum.voters=1@a:1,2@b:1"},
	} {
		dir := t.TempDir()
		for name, text := range c.files {
			require.NoError(t, os.MkdirAll(filepath.Dir(filepath.Join(dir, name)), 0o700))
			require.NoError(t, os.WriteFile(filepath.Join(dir, name), []byte(text), 0o600))
		}
		code, text, stderr := quorate("doctor", dir)
		assert.Equal(t, c.code, code, text+stderr)
		assert.Contains(t, text, c.want)
		_, asJSON, _ := quorate("doctor", "-json", dir)
		var r doctor.Report
		require.NoError(t, json.Unmarshal([]byte(asJSON), &r))
		assert.True(t, strings.HasPrefix(text, r.Headline()), asJSON)
		_, page, _ := quorate("doctor", "-format", "html", dir)
		assert.Contains(t, page, "</html>")
		assert.NotContains(t, page, "<script>")
		assert.NotContains(t, text+asJSON+page, "secret")
	}
}
