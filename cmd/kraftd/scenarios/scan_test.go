package scenarios

import (
	"encoding/binary"
	"fmt"
	"io"
	"net/http"
	"os"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kmsg"

	kfs "github.com/quorate/quorate/impl/fs"
	"github.com/quorate/quorate/impl/metadata"
	"github.com/quorate/quorate/impl/snapshot"
	"github.com/quorate/quorate/internal/shared/proxy"
	"github.com/quorate/quorate/internal/shared/testlevel"
)

// A node reaches a wrong cluster that has no id to learn, and is then formatted for the right one, as its message advises.
func TestAdviceLeavesNoForeignRecord(t *testing.T) {
	t.Parallel()
	other, ours := newQuorum(t, 1, "B", [][]byte{mv(20)}), newQuorum(t, 1, "A", [][]byte{mv(20)})
	other.start()
	other.set("foreign", "1")
	addrs := ports(t, 2)
	p := newNodeDirs(t, dynamic(2, addrs[0], other.addrs[0], "quorate.metrics.listener="+addrs[1])...)
	s := p.launch()
	p.waitsForID(s)
	response, err := http.Get("http://" + addrs[1] + "/readyz")
	require.NoError(t, err)
	defer response.Body.Close()
	page, err := io.ReadAll(response.Body)
	require.NoError(t, err)
	require.Equal(t, http.StatusServiceUnavailable, response.StatusCode)
	require.Contains(t, string(page), "kraftd format -config "+p.config()+" -cluster-id ID -no-initial-controllers")
	s.stop()

	ours.start()
	ours.set("own", "1")
	p.formatted("-cluster-id", "A", "-no-initial-controllers")
	p.configure(dynamic(2, addrs[0], ours.addrs[0])...)
	p.launch()
	p.awaitSetting("own")
	require.Equal(t, ours.places[0].data(), p.data())
}

// The leader would count the node's fetches as those of its voter, and commit records that no majority has.
func TestScanRefusesAStaticVotersNodeID(t *testing.T) {
	t.Parallel()
	other, ours := newQuorum(t, 3, "B", bootstrapOf("B")), newQuorum(t, 1, "A", bootstrapOf("A"))
	other.start()
	other.set("leads", "1")
	addrs := ports(t, 2)
	p := newNodeDirs(t, dynamic(2, addrs[0], other.addrs[0]+","+ours.addrs[0], "quorate.metrics.listener="+addrs[1])...)
	s := p.launch()
	eventually(t, "the node names the conflict", func() bool {
		response, err := http.Get("http://" + addrs[1] + "/readyz")
		if err != nil {
			return false
		}
		defer response.Body.Close()
		page, _ := io.ReadAll(response.Body)
		return strings.Contains(string(page), "has a static voter with node id 2")
	})
	ours.start()
	p.knows("A", s)
	s.stop()
	require.Contains(t, p.read(traceFile), `"staticVoters":[1]`)
}

func TestScanSkipsAnAbortedID(t *testing.T) {
	t.Parallel()
	q := newQuorum(t, 1, "A", bootstrapOf("A"))
	q.places[0].history(1, leaderChange, [][]byte{begin}, bootstrapOf("aborted"))
	q.start()
	p := observer(t, q.voters)
	p.knows("A", p.launch())
}

func TestScanFollowsAnObserverToItsLeader(t *testing.T) {
	t.Parallel()
	q := newQuorum(t, 1, "A", bootstrapOf("A"))
	q.start()
	addrs := ports(t, 2)
	newNodeDirs(t, dynamic(2, addrs[0], q.addrs[0])...).launch().awaitLog("is Follower")
	silent := faultyProxy(t, addrs[0], kmsg.ApiVersions, func() proxy.Verdict { return proxy.Drop }) // it must not be waited for
	p := newNodeDirs(t, dynamic(3, addrs[1], silent+","+addrs[0], "controller.quorum.request.timeout.ms=600000")...)
	p.knows("A", p.launch())
}

// faultyProxy returns the address of a proxy that gives the requests of one API a fate, and passes the others.
func faultyProxy(t *testing.T, to string, api kmsg.Key, fate func() proxy.Verdict) string {
	return proxy.StartTest(t, to, proxy.Pipes(proxy.Frames(func(frame []byte) proxy.Verdict {
		if kmsg.Key(binary.BigEndian.Uint16(frame)) == api {
			return fate()
		}
		return proxy.Pass
	}), nil)).Addr
}

// The first response names the epoch, and each later one has one batch.
func TestScanStartsAgainAfterAFailure(t *testing.T) {
	t.Parallel()
	q := newQuorum(t, 1, "A", nil)
	q.places[0].history(1, leaderChange, [][]byte{mv(20)}, bootstrapOf("A"))
	q.start()
	q.set("leads", "1")
	for i, failure := range []proxy.Verdict{proxy.Disconnect, proxy.Drop} {
		var fetches atomic.Int32
		addr := faultyProxy(t, q.addrs[0], kmsg.Fetch, func() proxy.Verdict {
			if fetches.Add(1) == 4 {
				return failure
			}
			return proxy.Pass
		})
		p := observer(t, "1@"+addr, fmt.Sprint("node.id=", 4+i), "controller.quorum.fetch.max.bytes=1")
		s := p.launch()
		p.knows("A", s)
		s.stop()
		require.Contains(t, p.read(traceFile), `"connection":2`)
	}
}

// A node of an earlier release may replicate without an id, so no answer is not good enough.
func TestNoVoterWhoseClusterIDIsNotKnown(t *testing.T) {
	t.Parallel()
	addrs := ports(t, 2)
	first := newNodeDirs(t, dynamic(1, addrs[0], addrs[0])...)
	first.formatted("-t", "A", "-standalone")
	first.launch()
	broken := faultyProxy(t, addrs[1], kmsg.DescribeCluster, func() proxy.Verdict { return proxy.Disconnect })
	second := newNodeDirs(t, dynamic(2, addrs[1], addrs[0], "advertised.listeners=CONTROLLER://"+broken)...)
	second.formatted("-t", "A", "-no-initial-controllers")
	second.launch().awaitLog("is Follower")
	eventually(t, "the leader refuses the voter", func() bool {
		r := run(t, "quorum", "add-controller", "-bootstrap-controller", addrs[0], "-command-config", second.config())
		require.NotZero(t, r.code, r)
		return strings.Contains(r.stderr, "cannot ask the node for its cluster id")
	})
}

// The id comes last in a log or a snapshot, which has 1 GB at the release level. The node has its default deadline.
func TestScanOfManyRecords(t *testing.T) {
	record := setting("a", strings.Repeat("x", 100))
	batch := slices.Repeat([][]byte{record}, 1000)
	size := 4 << 20
	if testlevel.AtLeast(testlevel.Release) {
		size = 1 << 30
	}
	filler := slices.Repeat([][][]byte{batch}, size/len(record)/len(batch))
	for name, fill := range map[string]func(*nodeDirs){
		"log": func(p *nodeDirs) {
			p.history(1, slices.Concat([][][]byte{leaderChange, {mv(20)}}, filler, [][][]byte{bootstrapOf("A")})...)
		},
		"snapshot": func(p *nodeDirs) {
			p.history(1, leaderChange, bootstrapOf("A"))
			w, err := snapshot.Replace(kfs.OS{}, filepath.Join(p.dir(0), metadata.LogDir), snapshot.ID{End: 3, Epoch: 1}, 1)
			require.NoError(p.t, err)
			for _, b := range slices.Concat([][][]byte{{mv(idVersion)}}, filler, [][][]byte{{idRecord("A")}}) {
				require.NoError(p.t, w.Append(b))
			}
			require.NoError(p.t, w.Freeze())
		},
	} {
		t.Run(name, func(t *testing.T) {
			q := newQuorum(t, 1, "A", nil, "metadata.max.retention.bytes=-1", // with these, the leader takes no snapshot
				"metadata.log.max.record.bytes.between.snapshots=9000000000", "metadata.log.max.snapshot.interval.ms=0")
			fill(q.places[0])
			q.start()[0].awaitLog("is Leader")
			q.set("loaded", "1")
			proxy := newProxy(t, q.addrs[0])
			began := time.Now()
			s := observer(t, "1@"+proxy.addr).launch()
			s.awaitLog("learned the cluster id")
			peak := s.peakMemory()
			t.Logf("%d records in %v, with at most %d MB", len(filler)*len(batch), time.Since(began), peak/1e6)
			require.Less(t, peak, 100_000_000)
			require.Equal(t, name == "snapshot", slices.Contains(proxy.requestsSeen(), "FetchSnapshot null"))
		})
	}
}

// peakMemory returns the most bytes that the process has had resident, or 0 if the system does not say.
func (n *process) peakMemory() (bytes int) {
	if runtime.GOOS != "linux" {
		return 0
	}
	status, err := os.ReadFile(fmt.Sprintf("/proc/%d/status", n.Cmd.Process.Pid))
	require.NoError(n.t, err)
	_, kibibytes, _ := strings.Cut(string(status), "VmHWM:")
	_, err = fmt.Sscan(kibibytes, &bytes)
	require.NoError(n.t, err)
	return bytes << 10
}
