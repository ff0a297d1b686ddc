package doctor

import (
	"fmt"
	"io"
	"maps"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	quorum "github.com/quorate/quorate/impl/node"
	"github.com/quorate/quorate/impl/node/loopback"
	"github.com/quorate/quorate/impl/sasl"
)

// kraftdQuorum returns the logs of three kraftd, of which node 1 leads.
func kraftdQuorum() disks {
	logs := disks{}
	for id := 1; id <= 3; id++ {
		role := "Follower"
		if id == 1 {
			role = "Leader"
		}
		logs.logs(id, 1, fmt.Sprintf(`level=INFO msg=started incarnation=1 listen=a:%d voters=1@a:1,2@a:2,3@a:3`, id))
		logs.logs(id, 2, `level=INFO msg="is `+role+`" epoch=1 leader=1`)
	}
	return logs
}

func (d disks) logs(node, second int, text string) {
	d[fmt.Sprint(node, ".log")] += kraftdLine(node, second, text)
}

const stopsOnRequest = `level=INFO msg=stops signal=terminated`

func TestWaitingNodeIsNotDown(t *testing.T) {
	for why, want := range map[string]string{
		"is waiting for its cluster id: the log of a:1 has no cluster id: format this node with -cluster-id": "not-formatted [2]",
		"the directory is empty: waiting for a leader":                                                       "stated-error [2]",
	} {
		d := kraftdQuorum()
		d.logs(2, 10, stopsOnRequest)
		d.logs(2, 11, `level=INFO msg="`+why+`"`)
		d.logs(2, 40, `level=INFO msg="`+why+`"`)
		r := examine(t, d)
		expect(t, r, want, "voters-follow")
		assert.Contains(t, r.Summary, why)
		assert.NotContains(t, r.Summary, "runs", "it may have been killed since")

		d.logs(2, 41, `level=INFO msg=started incarnation=2 listen=a:2`)
		d.logs(2, 42, `level=INFO msg="is Follower" epoch=1 leader=1`)
		expect(t, examine(t, d), "healthy", "")
	}
}

func TestShutdownsExplainTheMissingLeader(t *testing.T) {
	stopAll := func(leaderlessAt int, stops [3]int) *Report {
		d := kraftdQuorum()
		d.logs(1, leaderlessAt, `level=INFO msg="is Resigned" epoch=1 leader=1`)
		for i, second := range stops {
			if second > leaderlessAt {
				d.logs(i+1, leaderlessAt+1, `level=INFO msg="is Prospective" epoch=2 leader=none`)
			}
			d.logs(i+1, second, stopsOnRequest)
		}
		return examine(t, d)
	}
	r := stopAll(23, [3]int{50, 10, 20})
	assert.Equal(t, "there is no leader because of the shutdown of nodes 1, 2 and 3", r.Summary)
	_, text := outcome(t, r)
	assert.NotContains(t, text, "kraftd recover")

	assert.Equal(t, "there was no leader even before the voters were shut down"+withoutReason, stopAll(10, [3]int{50, 51, 52}).Summary)
}

func TestBrokerEventsInKraftdLogs(t *testing.T) {
	d := kraftdQuorum()
	d.logs(1, 10, `level=INFO msg="fenced a broker at its request" broker=7 shutdown=true`)
	d.logs(1, 11, `level=INFO msg="refused an administrative request" request=UpdateFeatures from=b:1 reason="Invalid update version 33 `+
		`for feature metadata.version. Controller 7 supports levels 7 to 30. If it is now only a broker, start it and wait until it is unfenced."`)
	_, text := outcome(t, examine(t, d))
	assert.Contains(t, text, "Start broker 7")
	assert.NotContains(t, text, "kraftd recover")

	d.logs(1, 12, `level=INFO msg="unfenced a broker" broker=7`)
	assert.Empty(t, examine(t, d).Findings)

	const unregisters = `level=INFO msg="handled an administrative request" request=UnregisterBroker from=b:1 subjects=[7] count=1`
	d.logs(1, 13, `level=INFO msg="fenced a broker at its request" broker=7 shutdown=true`)
	d.logs(1, 14, unregisters+" error=REQUEST_TIMED_OUT")
	expect(t, examine(t, d), "broker-fenced [7]", "")
	d.logs(1, 15, unregisters)
	expect(t, examine(t, d), "healthy", "")
	d.logs(1, 16, `level=INFO msg="registered a broker" broker=7`)
	expect(t, examine(t, d), "broker-fenced [7]", "")
}

// The leader's log lacks the line of the removal, which is limited to a rate.
func TestMetadataOutranksAnEarlierLine(t *testing.T) {
	for year, want := range map[int]bool{2027: true, 2025: false} {
		d := newDisks(newScene("1, 2, 3"))
		d.setLog(time.Date(year, 1, 1, 0, 0, 0, 0, time.UTC).UnixMilli(), history(4), 1, 2, 3, 4, 5)
		for name := range d {
			if !strings.Contains(name, "/") {
				delete(d, name)
			}
		}
		logs := kraftdQuorum()
		logs.logs(1, 10, `level=INFO msg="unfenced a broker" broker=7`)
		maps.Copy(d, logs)
		assert.Equal(t, want, examine(t, d).cluster.node(7).unregistered, year)
	}
}

func TestStandbyIsQuoted(t *testing.T) {
	t.Parallel()
	const why = "it is waiting for its cluster id: the log of a:1 has no cluster id: format this node with -cluster-id"
	addr := loopback.Addr(t)
	trouble := func() quorum.Impairment { return quorum.Impairment{Text: why} }
	standby, err := quorum.StandByFor(quorum.Config{ID: 2, Dir: t.TempDir(), Listen: addr}, quorum.Absence{Trouble: trouble})
	require.NoError(t, err)
	defer standby.Close()
	p := &Probe{Timeout: time.Minute}
	r := examine(t, kraftdQuorum())
	r.Live = []Response{p.query(t.Context(), addr, describeQuorum)}
	r.cluster.node(2).controllerAt = []string{addr}
	r.cluster.addListener(&r.Live[0])
	newChecker(r).runChecks()
	expect(t, r, "not-formatted [2]", "")
	assert.Contains(t, r.Findings[0].Summary, why)
}

func TestClosedConnectionIsNoRefusedLogin(t *testing.T) {
	login := sasl.Login{Mechanism: sasl.Scram256, Username: "u", Password: "p"}
	for closes, isRefusal := range map[bool]bool{true: false, false: true} {
		err := login.Authenticate(true, func(q kmsg.Request) (kmsg.Response, error) {
			switch {
			case q.Key() == int16(kmsg.SASLHandshake):
				return &kmsg.SASLHandshakeResponse{}, nil
			case closes:
				return nil, io.EOF
			}
			return &kmsg.SASLAuthenticateResponse{ErrorCode: kerr.SaslAuthenticationFailed.Code}, nil
		})
		c := newChecker(examine(t, kraftdQuorum()))
		c.current, c.live = new(Property), []Response{{Address: "a:1"}, {Address: "a:2", handshake: err}}
		assert.Equal(t, isRefusal, c.checkRefusal(2, &c.live[1]), "%v", err)
	}
}

// Kafka's client logs this line whenever a connection ends during its login.
func TestConnectionClosedByAStandby(t *testing.T) {
	for peerWaits, isBlamed := range map[bool]bool{true: false, false: true} {
		d := kraftdQuorum()
		if peerWaits {
			d.logs(2, 10, stopsOnRequest)
			d.logs(2, 11, `level=INFO msg="is waiting for its cluster id: asking a:1"`)
		}
		for second := 20; second < 40; second++ {
			d["4.log"] += fmt.Sprintf("[2026-01-02 03:01:%d,000] WARN [RaftManager id=4] Connection to node 2 (a/127.0.0.1:2) "+
				"terminated during authentication. (org.apache.kafka.clients.NetworkClient)\n", second)
		}
		_, text := outcome(t, examine(t, d))
		assert.Equal(t, isBlamed, strings.Contains(text, "openssl"), text)
	}
}

// Node 2 was a combined node, and is now only a broker. Another broker still tries the address of its controller.
func TestRemovedVoterHasNotMoved(t *testing.T) {
	for voter, hasMoved := range map[int]bool{2: true, 9: false} {
		s := newScene("1, 2, 3")
		s.listens(2, "10.0.0.2:9999")
		for node := 1; node <= 3; node++ {
			const key = "%[1]d=VoterNode(voterKey=ReplicaKey(id=%[1]d, directoryId=<undefined>), listeners=Endpoints(endpoints={ListenerName(C)=10.0.0.%[1]d/<unresolved>:9093}))"
			s.at(40, node, "INFO [RaftManager id=#] Latest set of voters is VoterSet(voters={%s, %s, %s}) at offset 50",
				fmt.Sprintf(key, 1), fmt.Sprintf(key, voter), fmt.Sprintf(key, 3))
		}
		s.repeat(50, 100, 1, strings.ReplaceAll(missesNode1, "node 1 (c1/10.0.0.1", "node 2 (/10.0.0.2"))
		s.at(100, 2, "INFO [BrokerServer id=#] Still running")
		_, text := outcome(t, examine(t, s.files()))
		assert.Equal(t, hasMoved, strings.Contains(text, "but its address in the voter set"), text)
	}
}

func TestDamagedTopicIDIsNoStray(t *testing.T) {
	for id, isStray := range map[string]bool{"5TBZSvdBQOWp": false, "5TBZSvdBQOWpAAAAAAAAAA": true} {
		d := newDisks(newScene("1, 2, 3"))
		d["d4/"+offsetsTopic+"-0/partition.metadata"] = "version: 0\ntopic_id: " + id
		_, text := outcome(t, examine(t, d))
		assert.Equal(t, isStray, strings.Contains(text, "as stray"), text)
		assert.Equal(t, !isStray, strings.Contains(text, "node 4 has partitions with a damaged partition.metadata"), text)
		assert.Equal(t, !isStray, strings.Contains(text, "not to the metadata log"), text)
	}
}

func TestDamagedPartitionNeedsNoRecovery(t *testing.T) {
	s := newScene("1, 2, 3")
	s.at(50, 4, "ERROR There was an error in one of the threads during logs loading (kafka.log.LogManager)\n"+
		"java.lang.IllegalArgumentException: Input string `5TBZSvdBQOWp` decoded as 9 bytes\n"+
		"\tat org.apache.kafka.storage.internals.checkpoint.PartitionMetadataReadBuffer.read(PartitionMetadataReadBuffer.java:56)")
	s.at(51, 4, "ERROR Encountered fatal fault: Error starting LogManager (org.apache.kafka.server.fault.ProcessTerminatingFaultHandler)")
	r := s.examine(t)
	expect(t, r, "damaged-file [4]", "")
	assert.NotContains(t, r.Findings[0].Advice, "kraftd")
	assert.NotContains(t, r.Findings[0].Command, "metadata check")
}
