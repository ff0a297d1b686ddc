package doctor

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/quorate/quorate/impl/fs"
	"github.com/quorate/quorate/impl/metadata"
	implnode "github.com/quorate/quorate/impl/node"
	"github.com/quorate/quorate/impl/snapshot"
	"github.com/quorate/quorate/internal/kafkalogs/diagnosis"
	"github.com/quorate/quorate/kafka/records"
	"github.com/quorate/quorate/traces/metadatalog"
)

func kraftdLine(node, second int, text string) string {
	return fmt.Sprintf("time=2026-01-02T03:01:%02dZ %s node=%d\n", second, text, node)
}

func TestNodeThatRepairsItself(t *testing.T) {
	const (
		stops     = `level=INFO msg=stops signal=terminated`
		damaged   = `level=WARN msg="the node is impaired" cause=damaged-file why="the log ends at offset 11"`
		cuts      = `level=WARN msg="cut the log at the damage, and will fetch the rest"`
		floor     = `level=WARN msg="the node is impaired" cause=damaged-file why="the node has lost records, and does not stand for election"`
		started   = `level=INFO msg=started incarnation=2 listen=a:1`
		leads     = `level=INFO msg="is Leader" epoch=2 leader=1`
		recovered = `level=INFO msg="the node has recovered" cause=damaged-file`
		exits     = `level=ERROR msg=stopped error="no voter has an intact copy"`
	)
	for name, c := range map[string]struct {
		lines            []string
		impaired, repair bool
	}{
		"while it runs":              {[]string{damaged}, true, true},
		"before its start":           {[]string{stops, damaged}, true, true},
		"with a floor":               {[]string{stops, damaged, cuts, floor, started}, true, true},
		"recovered":                  {[]string{stops, damaged, cuts, floor, started, recovered, leads}, false, false},
		"restarted without a floor":  {[]string{stops, floor, started, stops, started, leads}, false, false},
		"after a repair that failed": {[]string{stops, damaged, exits}, true, false},
	} {
		log := kraftdLog(t, false, "a")
		for i, line := range c.lines {
			log += kraftdLine(1, 30+i, line)
		}
		got, text := outcome(t, examine(t, disks{"1.log": log}))
		assert.Equal(t, c.impaired, got == "damaged-file", "%s: %s", name, text)
		if c.repair {
			assert.Contains(t, text, "Keep the node and the other voters running", name)
			assert.NotRegexp(t, "kraftd recover|[Rr]eplace|has not started again", text, name)
		} else {
			assert.NotContains(t, text, "Keep the node", name)
		}
	}
}

func TestFilesOfARepair(t *testing.T) {
	d := newDisks(newScene("1, 2, 3"))
	for _, name := range []string{"/replica-state", "/trace-key", "/meta.properties.copy", metadataDir + firstSegment + ".damaged"} {
		d["d2"+name] = "\x55\x55"
	}
	expect(t, examine(t, d), "healthy", "")

	delete(d, "2.log")
	d.setLog(1000, history(4)[:3], 2)
	d["d2"+metadataDir+"/quorum-state"] = `{"clusterId":"","leaderId":1,"leaderEpoch":1,"votedId":1,"appliedOffset":0,` +
		`"currentVoters":[{"voterId":1},{"voterId":2},{"voterId":3}],"floor":{"offset":7,"epoch":1},"data_version":100}`
	r := examine(t, d)
	expect(t, r, "damaged-file [2]", "copies")
	require.Len(t, r.Findings, 1)
	assert.Contains(t, r.Findings[0].Advice, "Keep the node")
}

// Either end of a comparison may be wrong, or the comparison itself.
func TestReportedDifferenceBlamesNobody(t *testing.T) {
	report := kraftdLine(2, 39, `level=WARN msg="the node is impaired" cause=metadata-differs why="its state differs from that of node 1"`)
	s := newScene("1, 2, 3")
	d := newDisks(s)
	d["kraftd.log"] = report
	r := examine(t, d)
	expect(t, r, "unknown", "states")
	assert.Contains(t, r.Summary, "files give the same metadata")

	// A snapshot of node 3 lacks the topic, so the files show which node differs.
	dir, id := t.TempDir(), snapshot.ID{End: int64(len(history(4))), Epoch: 1}
	w, err := snapshot.Create(fs.OS{}, dir, id, 1000)
	require.NoError(t, err)
	require.NoError(t, errors.Join(w.Append([][]byte{records.Append(nil, history(4)[0], 0)}), w.Freeze()))
	content, err := os.ReadFile(filepath.Join(dir, id.FileName()))
	require.NoError(t, err)
	d["d3/__cluster_metadata-0/"+id.FileName()] = string(content)
	r = examine(t, d)
	expect(t, r, "metadata-differs [3]", "states")
	for _, f := range r.Findings {
		assert.NotContains(t, f.Summary, "node 2 reports")
	}

	d["d5/__cluster_metadata-0/"+id.FileName()] = string(content)
	r = examine(t, d)
	expect(t, r, "metadata-differs [3 5]", "states")
	assert.Contains(t, r.Findings[0].Summary, "nodes 3 and 5 have other metadata")

	logs := s.files()
	logs["kraftd.log"] = report
	expect(t, examine(t, logs), "metadata-differs []", "states")
}

func TestRunningBrokerWithAFailedDirectoryIsNotDown(t *testing.T) {
	s := newScene("1, 2, 3")
	s.at(9, 4, "ERROR Error while appending records to t-0 in dir /b (kafka.server.LogDirFailureChannel)\njava.io.IOException: No space left on device")
	s.at(9, 4, "WARN Stopping serving logs in dir /b (kafka.log.LogManager)")
	r := examine(t, s.files())
	expect(t, r, "disk-full [4]", "disks")
	up := slices.IndexFunc(r.Properties, func(p Property) bool { return p.Name == "nodes-up" })
	require.Equal(t, Holds, r.Properties[up].Status)
}

func TestUpgradeThatKraftdRefuses(t *testing.T) {
	const handled = `level=INFO msg="handled an administrative request" request=`
	refused := kraftdLog(t, false, "a") + kraftdLine(1, 30, `level=INFO msg="refused an administrative request" request=UpdateFeatures `+
		`error=INVALID_UPDATE_VERSION reason="Invalid update version 21 for feature metadata.version. Broker 28 supports levels 1 to 19."`)
	for next, remains := range map[string]bool{
		"CreateTopics":     true,
		"UpdateFeatures":   false,
		"UnregisterBroker": false,
	} {
		got, text := outcome(t, examine(t, disks{"1.log": refused + kraftdLine(1, 31, handled+next)}))
		assert.Equal(t, remains, got == "departed-node", "%s: %s", next, text)
		if remains {
			assert.Contains(t, text, "node 28 is registered with an older release")
		}
	}
	imitated := strings.Replace(refused, "1 to 19.", "1 to 19. This controller does not know this feature.", 1)
	got, text := outcome(t, examine(t, disks{"1.log": imitated}))
	assert.Equal(t, "healthy", got, text)
}

func TestFencedBrokersOfOneReleaseHaveNotDeparted(t *testing.T) {
	newer := []records.ControllerFeature{{Name: metadata.VersionFeature, MinSupportedVersion: 1, MaxSupportedVersion: 30}}
	d := newDisks(newScene("1, 2, 3"))
	d.setLog(1000, append(history(4)[:3], &records.RegisterControllerRecord{ControllerID: 1, Features: newer}), 1, 2, 3, 4, 5)
	_, text := outcome(t, examine(t, d))
	require.NotContains(t, text, "holds metadata.version")
}

func TestLiveReporterIsNotTakenForTheNodeThatDiffers(t *testing.T) {
	findings := func(files *metadatalog.Report) []diagnosis.Finding {
		live := []Response{{Address: "c1:9093", cause: diagnosis.StatesDiffer}}
		c := &checker{cluster: &cluster{live: live, copies: files}, report: new(Report)}
		c.reportedCauses()
		return c.report.Findings
	}
	require.Contains(t, findings(nil)[0].Summary, "reports that")
	require.Empty(t, findings(&metadatalog.Report{Differences: make([]metadatalog.Difference, 1)}), "the files name the node")
}

// Either side's log names the cause.
func TestOtherHistory(t *testing.T) {
	for _, line := range []string{
		fmt.Sprintf(`level=ERROR msg=stopped error="/d cannot follow the leader at b:1: %v."`, implnode.ErrOtherHistory),
		fmt.Sprintf(`level=ERROR msg="refused a replica: %v" replica=3 offset=69 epoch=1`, implnode.ErrOtherHistory),
	} {
		got, text := outcome(t, examine(t, disks{"1.log": kraftdLog(t, false, "a") + kraftdLine(1, 30, line) + kraftdLine(1, 32, line)}))
		assert.Equal(t, "other-history", got, text)
		assert.Contains(t, text, "Two clusters were created with one id")
		assert.Equal(t, strings.Contains(line, "replica=3"), strings.Contains(text, "node 1 and node 3 have"), text)
	}
}

func TestWrongDirectory(t *testing.T) {
	for _, problem := range []string{"/d is formatted to create a quorum, but", "/d now holds another directory than"} {
		line := kraftdLine(1, 30, fmt.Sprintf("level=ERROR msg=stopped error=%q", problem))
		got, text := outcome(t, examine(t, disks{"1.log": kraftdLog(t, false, "a") + line}))
		assert.Equal(t, "not-formatted", got, text)
	}
}

// The floor of a new voter is no sign of damage.
func TestFloorOfANewVoter(t *testing.T) {
	d := newDisks(newScene("1, 2, 3"))
	d.setLog(1000, nil, 2)
	d["d2"+metadataDir+"/quorum-state"] = `{"clusterId":"","leaderId":-1,"leaderEpoch":1,"votedId":-1,"appliedOffset":0,` +
		`"currentVoters":[{"voterId":1},{"voterId":2},{"voterId":3}],"floor":{"offset":4611686018427387904,"epoch":1},"data_version":100}`
	got, text := outcome(t, examine(t, d))
	assert.Equal(t, "new-voter", got, text)
	assert.Contains(t, text, "node 2 has a new disk")
	assert.Contains(t, text, "Start the voters that have their disks")
}
