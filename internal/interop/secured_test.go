//go:build interop

package interop

import (
	"fmt"
	"maps"
	"os"
	"os/exec"
	"regexp"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/quorate/quorate/impl/node/loopback"
	"github.com/quorate/quorate/internal/shared/testlevel"
)

// TestMoveSecuredControllers replaces kraftd by Kafka and back, under load, over SASL_SSL with keytool's PKCS12 stores
// and an authorizer. One broker logs in with PLAIN. The other uses SCRAM, on the controllers' second listener.
func TestMoveSecuredControllers(t *testing.T) {
	testlevel.Require(t, testlevel.Release) // it takes three minutes
	const name, scramModule = "interop-secured-move", "org.apache.kafka.common.security.scram.ScramLoginModule required"
	dir := keytoolStores(t)
	trust := fmt.Sprintf("ssl.truststore.type=PKCS12\nssl.truststore.location=%s/trust.p12\nssl.truststore.password=storepass\n", dir)
	keys := trust + fmt.Sprintf("ssl.keystore.type=PKCS12\nssl.keystore.location=%s/node.p12\nssl.keystore.password=storepass\n", dir)
	settings := func(text string) map[string]string {
		all := map[string]string{}
		for line := range strings.Lines(text) {
			key, value, _ := strings.Cut(strings.TrimSpace(line), "=")
			all[key] = value
		}
		return all
	}
	shared := keys + `listener.security.protocol.map=CONTROLLER:SASL_SSL,SECOND:SASL_SSL,PLAINTEXT:PLAINTEXT
listener.name.controller.ssl.client.auth=required
ssl.cipher.suites=TLS_AES_256_GCM_SHA384
authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer
super.users=User:controller;User:broker;User:scram;User:ANONYMOUS
sasl.mechanism.controller.protocol=PLAIN
`
	all := cluster(t, 5)
	controllers, brokers := all[:3], all[3:]
	var second, addrs []string
	for _, m := range controllers {
		addr := loopback.Addr(t)
		second, addrs = append(second, fmt.Sprintf("%d@%s", m.id, addr)), append(addrs, m.addr)
		m.voters, m.settings = votersOf(controllers), settings(shared+`controller.listener.names=CONTROLLER,SECOND
listeners=CONTROLLER://`+m.addr+`,SECOND://`+addr+`
sasl.enabled.mechanisms=PLAIN
listener.name.second.sasl.enabled.mechanisms=SCRAM-SHA-512
listener.name.second.scram-sha-512.sasl.jaas.config=`+scramModule+`;
listener.name.controller.plain.sasl.jaas.config=`+plainModule+` username="controller" password="one" user_controller="one" user_broker="two" user_guest="three";`)
		kraftdRun(t, "format", "-c", m.config(t), "-t", name, "--add-scram", "SCRAM-SHA-512=[name=scram,password=four]")
		m.startKraftd(t)
	}
	for i, m := range brokers {
		m.voters, m.settings = votersOf(controllers), settings(shared+`process.roles=broker
listeners=PLAINTEXT://`+m.addr+`
broker.heartbeat.interval.ms=500
initial.broker.registration.timeout.ms=300000
log.cleaner.dedupe.buffer.size=4194304
offsets.topic.num.partitions=3
offsets.topic.replication.factor=2
group.initial.rebalance.delay.ms=0
listener.name.controller.plain.sasl.jaas.config=`+plainModule+` username="broker" password="two";`)
		if i == 1 {
			m.voters = strings.Join(second, ",")
			maps.Copy(m.settings, settings("controller.listener.names=SECOND\nsasl.mechanism.controller.protocol=SCRAM-SHA-512\n"+
				"listener.name.second.scram-sha-512.sasl.jaas.config="+scramModule+` username="scram" password="four";`))
		}
		m.formatKraftd(t, name)
		m.startBusy(t)
	}
	client := func(stores, user, password string) string {
		return writeFile(t, t.TempDir(), "client.properties", stores+fmt.Sprintf("security.protocol=SASL_SSL\nsasl.mechanism=PLAIN\nsasl.jaas.config=%s username=%q password=%q;\n", plainModule, user, password))
	}
	admin, bootstrap := client(keys, "broker", "two"), strings.Join(addrs, ",")
	replication := func(file string) string {
		out, _ := exec.Command(kraftd, "quorum", "describe", "-replication", "-bootstrap-controller", bootstrap, "-command-config", file).CombinedOutput()
		return string(out)
	}
	// An idle leader writes twice a second, so a single-digit lag counts as no lag.
	noLag := regexp.MustCompile(`(?m)^\d\s+\S+\s+\d+\s+\d\s.*(Leader|Follower|Observer)`)
	require.Contains(t, tool(t, quorumTool, "--bootstrap-controller", bootstrap, "--command-config", admin, "describe", "--status"), name)
	for _, m := range brokers {
		m.awaitKafka(t)
	}
	l := newLoad(t, brokers, "1")
	caughtUp := func() bool { return len(noLag.FindAllString(replication(admin), -1)) == len(all) && l.inSync(2)() }
	program, err := quorate()
	require.NoError(t, err)
	check := func(kind string) {
		require.Contains(t, replication(client(keys, "broker", "wrong")), "rejects the name or password", kind)
		require.Contains(t, replication(client(trust, "broker", "two")), "did not respond to ApiVersions", kind)
		require.Contains(t, replication(client(keys, "guest", "three")), "CLUSTER_AUTHORIZATION_FAILED", kind)
		out, _ := exec.Command(program, "doctor", "-bootstrap-controller", bootstrap, "-command-config", admin).CombinedOutput()
		require.Contains(t, string(out), "leads epoch", kind)
		out, _ = exec.Command(program, "doctor", "-bootstrap-controller", bootstrap, "-command-config", client(keys, "broker", "wrong")).CombinedOutput()
		require.Contains(t, string(out), "rejects the name or password", kind)
		t.Logf("%s refuses wrong logins, and answers the doctor", kind)
	}
	l.write("the controllers are kraftd", caughtUp)
	check("kraftd")
	var logs string
	for _, m := range controllers {
		logs += m.process.Output()
		stop(t, m.process)
		m.startBusy(t)
		l.write(fmt.Sprintf("controller %d is Kafka", m.id), func() bool {
			b, _ := os.ReadFile(m.kafkaLog())
			return strings.Contains(string(b), "Kafka Server started") && caughtUp()
		})
	}
	check("Kafka")
	for _, m := range controllers {
		kraftdRun(t, "preflight", "-config", m.config(t))
		stop(t, m.process)
		m.startKraftd(t)
		l.write(fmt.Sprintf("controller %d is kraftd again", m.id), caughtUp)
	}
	brokers[1].process.Kill()
	l.write("a broker was killed", l.inSync(1))
	for _, m := range controllers {
		logs += m.process.Output()
	}
	for _, line := range []string{"fencing a broker", "registered a broker", "unfenced a broker"} {
		require.Contains(t, logs, line)
	}
	l.allRead()
	for _, m := range all {
		m.process.Kill()
	}
	validateMetadataLog(t, controllers[0])
}
