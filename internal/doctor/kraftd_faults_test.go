package doctor

import (
	"fmt"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/quorate/quorate/impl/node/loopback"
	"github.com/quorate/quorate/internal/kafkalogs/timeline"
	"github.com/quorate/quorate/internal/node/client"
)

// replacedLeaders returns logs in which three leaders are replaced after 15 quiet seconds, and return 10 seconds later.
// Each has a fault: it is "killed", it "stalls" and continues, or it is "frozen" and killed after the election.
func replacedLeaders(faults ...string) disks {
	logs := disks{}
	log := func(node, second int, format string, args ...any) {
		logs[fmt.Sprint(node, ".log")] += kraftdLine(node, second, "level=INFO msg="+fmt.Sprintf(format, args...))
	}
	start := func(node, second int) {
		log(node, second, `"using voter set" voters=1@a:1,2@a:2,3@a:3 offset=0`)
		log(node, second, "started incarnation=%d listen=a:%d", second+1, node)
	}
	for node := 1; node <= 3; node++ {
		start(node, 0)
	}
	for round := range 4 {
		leader, third, former := round%3+1, (round+1)%3+1, (round+2)%3+1
		second, epoch := 1+15*round, round+1
		fault := ""
		if round > 0 {
			fault = faults[round-1]
		}
		closed := `"cannot connect" peer=%d addr=a:%[1]d error="dial tcp a:%[1]d: connect: connection refused"`
		if fault == "killed" && round == 2 { // behind a forwarder
			log(leader, second, `"cannot connect" peer=%d addr=a:%[1]d error="ApiVersions: read: connection reset by peer"`, former)
		} else if fault == "killed" {
			log(leader, second, closed, former)
		}
		log(leader, second, `"is Leader" epoch=%d leader=%d`, epoch, leader)
		log(third, second, `"is Follower" epoch=%d leader=%d`, epoch, leader)
		if fault == "frozen" {
			log(leader, second+3, closed, former)
		}
		if fault == "killed" || fault == "frozen" {
			start(former, second+10)
			log(former, second+10, `"is Resigned" epoch=%d leader=%d`, epoch-1, former)
		}
		log(former, second+10, `"is Follower" epoch=%d leader=%d`, epoch, leader)
	}
	return logs
}

func TestKilledLeadersAreNoStorm(t *testing.T) {
	got, text := outcome(t, examine(t, replacedLeaders("killed", "killed", "killed")))
	assert.Equal(t, "healthy", got, text)
	assert.NotContains(t, text, "no leader", "a quiet leader has not died at its last line")
	assert.Contains(t, text, "Node 2 was killed or crashed: it has 1 restart without a shutdown")

	got, text = outcome(t, examine(t, replacedLeaders("stalls", "stalls", "stalls")))
	assert.Equal(t, "election-storm", got, text)
	assert.Contains(t, text, "a dead broker keeps its partitions for longer")
}

func TestFrozenLeadersThatAreKilledLater(t *testing.T) {
	for want, logs := range map[string]disks{
		"stopped answering 3 times, and was then killed 3 times": replacedLeaders("frozen", "frozen", "frozen"),
		"stopped answering 3 times, and was then killed once":    replacedLeaders("stalls", "frozen", "stalls"),
	} {
		got, text := outcome(t, examine(t, logs))
		assert.Equal(t, "election-storm", got, text)
		assert.Contains(t, text, want)
		assert.NotContains(t, text, "had not stopped: ")
		assert.NotContains(t, text, "fetch.timeout")
	}
	got, text := outcome(t, examine(t, replacedLeaders("frozen", "killed", "frozen")))
	assert.Equal(t, "healthy", got, text)
}

func TestWhoRefusesACertificate(t *testing.T) {
	const byClient = "the certificate of node 2 is refused by node 1"
	for logged, want := range map[string]string{
		"TLS: tls: failed to verify certificate: x509: certificate signed by unknown authority": byClient,
		"SSL handshake failed: PKIX path building failed":                                       byClient,
		"ApiVersions: remote error: tls: unknown certificate authority":                         "node 2 refuses node 1",
	} {
		s := timeline.Symptom{Kind: timeline.Refused, Node: 1, Peer: 2, Count: 1, Text: logged}
		assert.Contains(t, s.Evidence().Text, want)
	}
}

func TestNewerBrokerIsNotCalledOlder(t *testing.T) {
	refusal := kraftdLine(1, 30, `level=INFO msg="refused an administrative request" request=UpdateFeatures `+
		`reason="Invalid update version 10034 for feature metadata.version. Broker 4 supports levels 7 to 35."`)
	_, text := outcome(t, examine(t, disks{"1.log": kraftdLog(t, false, "a") + refusal}))
	assert.Contains(t, text, "kraftd is too old")
	assert.NotContains(t, text, "older release")
}

func TestUpgradeThatAFencedFormerControllerBlocks(t *testing.T) {
	refusal := kraftdLine(1, 30, `level=INFO msg="refused an administrative request" request=UpdateFeatures `+
		`reason="Invalid update version 33 for feature metadata.version. Controller 4 supports levels 7 to 30. `+
		`If it is now only a broker, start it and wait until it is unfenced."`)
	got, text := outcome(t, examine(t, disks{"1.log": kraftdLog(t, false, "a") + refusal}))
	assert.Equal(t, "departed-node", got, text)
	assert.Contains(t, text, "wait until it is unfenced")
}

// upgradeTo registers a broker with a highest level, unless that is 0, and asks a real node for a level.
func upgradeTo(t *testing.T, level int16, unstable bool, brokerLevel int16) *soleVoter {
	v := startSoleVoter(t, loopback.Addr(t), fmt.Sprintf("unstable.feature.versions.enable=%t\nquorate.format.release.version=3.9\n", unstable))
	v.await("msg=registered")
	conn, err := client.Dialer{ClientID: "c"}.Dial(v.addr, time.Now().Add(time.Minute))
	require.NoError(t, err)
	defer conn.Close()
	if brokerLevel > 0 {
		q := kmsg.NewPtrBrokerRegistrationRequest()
		q.BrokerID, q.ClusterID, q.LogDirs = 4, "doctor", [][16]byte{{1}}
		q.Features = []kmsg.BrokerRegistrationRequestFeature{
			{Name: "metadata.version", MinSupportedVersion: 7, MaxSupportedVersion: brokerLevel},
		}
		r, err := conn.Ask(q)
		require.NoError(t, err)
		require.Zero(t, r.(*kmsg.BrokerRegistrationResponse).ErrorCode)
	}
	update := kmsg.UpdateFeaturesRequestFeatureUpdate{Feature: "metadata.version", MaxVersionLevel: level, UpgradeType: 1}
	_, err = conn.Ask(&kmsg.UpdateFeaturesRequest{TimeoutMillis: 60_000, FeatureUpdates: []kmsg.UpdateFeaturesRequestFeatureUpdate{update}})
	require.NoError(t, err)
	v.await("request=UpdateFeatures")
	return v
}

// The log is that of a real node, so that a change of its wording cannot hide the refusal from the doctor.
func TestRefusalOfLevel35(t *testing.T) {
	const tooOld = "the kraftd of node 1 is too old"
	for name, c := range map[string]struct {
		unstable    bool
		brokerLevel int16
		want        string
	}{
		"newer broker":              {brokerLevel: 35, want: tooOld},
		"newer broker and unstable": {brokerLevel: 35, unstable: true, want: tooOld},
		"older broker":              {brokerLevel: 33, want: tooOld},
		"no broker":                 {want: tooOld},
	} {
		t.Run(name, func(t *testing.T) {
			_, text := outcome(t, examine(t, upgradeTo(t, 35, c.unstable, c.brokerLevel).files()))
			assert.Contains(t, text, c.want)
		})
	}
}

func TestPrivateLevelIsNotTooNewForKraftd(t *testing.T) {
	v := upgradeTo(t, 10034, true, 0)
	files := v.files()
	_, dir, _ := strings.Cut(v.config, "log.dirs=")
	dir, _, _ = strings.Cut(dir, "\n")
	for _, name := range []string{"/meta.properties", metadataDir + firstSegment} {
		content, err := os.ReadFile(dir + name)
		require.NoError(t, err)
		files["d1"+name] = string(content)
	}
	r := examine(t, files)
	got, text := outcome(t, r)
	require.EqualValues(t, 10034, r.cluster.copies.Features["metadata.version"])
	assert.Equal(t, "healthy", got, text)
}
