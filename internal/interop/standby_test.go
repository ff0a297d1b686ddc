//go:build interop

package interop

import (
	"fmt"
	"os/exec"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/quorate/quorate/internal/shared/launch"
	"github.com/quorate/quorate/internal/shared/testlevel"
)

// TestAdminLeavesStandby gives Kafka's admin clients the addresses of a leader, and of a controller that waits for its
// cluster id. Each client picks one at random, and must find the leader.
func TestAdminLeavesStandby(t *testing.T) {
	testlevel.Require(t, testlevel.Release) // the supervisor's tests cover each phase without Java
	const clients, scramModule = 24, "org.apache.kafka.common.security.scram.ScramLoginModule required"
	const login = ` username="admin" password="one"`
	all := dynamicMembers(t, 2)
	leader, standby := all[0], all[1]
	for _, m := range all {
		m.settings["listener.security.protocol.map"] = "CONTROLLER:SASL_PLAINTEXT"
		m.settings["sasl.enabled.mechanisms"] = "PLAIN,SCRAM-SHA-512"
		m.settings["sasl.mechanism.controller.protocol"] = "PLAIN"
		m.settings["listener.name.controller.plain.sasl.jaas.config"] = plainModule + login + ` user_admin="one";`
		m.settings["listener.name.controller.scram-sha-512.sasl.jaas.config"] = scramModule + ";"
		m.settings["super.users"] = "User:admin"
		m.settings["initial.broker.registration.timeout.ms"] = "3600000"
	}
	kraftdRun(t, "format", "-c", leader.config(t), "-t", "interop-standby", "--standalone",
		"--add-scram", "SCRAM-SHA-512=[name=admin,password=one]")
	leader.startKraftd(t)
	waiting := launch.StartTest(t, exec.Command(kraftd, "start", "-config", standby.config(t)))
	eventually(t, "the node waits", func() bool { return strings.Contains(waiting.Output(), "has no cluster id") })

	both := standby.addr + "," + leader.addr
	for mechanism, module := range map[string]string{"PLAIN": plainModule, "SCRAM-SHA-512": scramModule} {
		t.Run(mechanism, func(t *testing.T) {
			security := fmt.Sprintf("security.protocol=SASL_PLAINTEXT\nsasl.mechanism=%s\nsasl.jaas.config=%s;\n", mechanism, module+login)
			file := writeFile(t, t.TempDir(), "admin.properties", security+"bootstrap.controllers="+both)
			out := tool(t, "testdata/FindLeader.java", file, fmt.Sprint(clients))
			assert.Equal(t, clients, strings.Count(out, "leader 1\n"), out)

			file = writeFile(t, t.TempDir(), "kraftd.properties", security)
			out = kraftdRun(t, "quorum", "describe", "-status", "-bootstrap-controller", both, "-command-config", file)
			assert.Regexp(t, `LeaderId:\s+1\n`, out)
		})
	}
	require.True(t, waiting.Running())
	require.Contains(t, waiting.Output(), "has no SCRAM-SHA-512 credential")
}
