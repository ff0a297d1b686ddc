//go:build interop

package interop

import (
	"io"
	"net/http"
	"path/filepath"
	"strings"
	"testing"

	"github.com/quorate/quorate/impl/node/loopback"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// omittedMetrics lists the controller metrics that kraftd lacks, because it does not count heartbeats and has no
// event queue.
var omittedMetrics = strings.Fields(`
kafka_controller_controllereventmanager_
kafka_controller_kafkacontroller_eventqueueoperations
kafka_controller_kafkacontroller_timedoutbrokerheartbeatcount kafka_controller_kafkacontroller_controlledshutdownbrokercount
kafka_server_metadataloader_avgidleratio`)

// TestMetrics checks that kraftd reports the KRaft metrics of an active Kafka controller under the same names.
func TestMetrics(t *testing.T) {
	theirs := cluster(t, 1)[0]
	theirs.formatKafka(t, "metrics")
	out, err := javaCommand(t.Context(), t, filepath.Join(t.TempDir(), "log"), "testdata/Metrics.java", theirs.config(t)).Output()
	require.NoError(t, err)

	addr := loopback.Addr(t)
	members := cluster(t, 1, map[string]string{"quorate.metrics.listener": addr})
	members[0].formatKraftd(t, "metrics")
	members[0].startKraftd(t)
	awaitLeader(t, members)
	ours := ""
	eventually(t, "it has applied its bootstrap", func() bool {
		r, err := http.Get("http://" + addr + "/metrics")
		if err != nil {
			return false
		}
		defer r.Body.Close()
		all, err := io.ReadAll(r.Body)
		ours = string(all)
		return err == nil && strings.Contains(ours, "_finalizedlevel")
	})
	names := 0
	for name := range strings.FieldsSeq(string(out)) {
		known := false
		for _, prefix := range omittedMetrics {
			known = known || strings.HasPrefix(name, prefix)
		}
		if !known {
			names++
			assert.True(t, strings.Contains(ours, "# TYPE "+name+" "), "Kafka %s has %s", kafka.version, name)
		}
	}
	require.Greater(t, names, 30)
}
