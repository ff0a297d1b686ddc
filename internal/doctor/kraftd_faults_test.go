package doctor

import (
	"fmt"
	"testing"

	"github.com/stretchr/testify/assert"

	"github.com/quorate/quorate/internal/doctor/timeline"
)

// replacedLeaders returns logs in which three leaders are replaced after 15 quiet seconds, and return 10 seconds later.
func replacedLeaders(killed bool) disks {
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
		log(leader, second, `"is Leader" epoch=%d leader=%d`, epoch, leader)
		log(third, second, `"is Follower" epoch=%d leader=%d`, epoch, leader)
		if killed && round > 0 {
			start(former, second+10)
			log(former, second+10, `"is Resigned" epoch=%d leader=%d`, epoch-1, former)
		}
		log(former, second+10, `"is Follower" epoch=%d leader=%d`, epoch, leader)
	}
	return logs
}

func TestKilledLeadersAreNoStorm(t *testing.T) {
	got, text := outcome(t, examine(t, replacedLeaders(true)))
	assert.Equal(t, "healthy", got, text)
	assert.NotContains(t, text, "no leader", "a quiet leader has not died at its last line")

	got, text = outcome(t, examine(t, replacedLeaders(false)))
	assert.Equal(t, "election-storm", got, text)
	assert.Contains(t, text, "a dead broker keeps its partitions for longer")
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
