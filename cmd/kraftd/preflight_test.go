package main

import (
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/quorate/quorate/impl/node/loopback"
	"github.com/quorate/quorate/impl/wire"
	"github.com/quorate/quorate/internal/node/client"
	"github.com/quorate/quorate/internal/shared/tlstest"
)

func contents(t *testing.T, dir string) map[string]string {
	all := map[string]string{}
	require.NoError(t, filepath.WalkDir(dir, func(name string, d fs.DirEntry, err error) error {
		b, _ := os.ReadFile(name)
		all[name] = string(b)
		return err
	}))
	return all
}

// TestPreflight covers the checks of the log and the keys. The interop tests compare the verdicts with real Kafka.
func TestPreflight(t *testing.T) {
	t.Parallel()
	addr := loopback.Addr(t)
	const authorizer = "authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer\nsuper.users=User:ANONYMOUS\n"
	file, dir := configuration(t, "listeners=CONTROLLER://"+addr+"\ncontroller.quorum.voters=1@"+addr+"\n"+authorizer)
	check := func(settings, want string, flags ...string) {
		t.Helper()
		args := append([]string{"preflight", "-config", file}, flags...)
		for line := range strings.Lines(settings) {
			args = append(args, "-override", line)
		}
		code, out, errs := command(args...)
		require.Contains(t, out, want, errs)
		require.Equal(t, strings.HasPrefix(want, "SAFE"), code == 0, out)
	}
	check("", "is not formatted")
	code, _, errs := command("format", "-c", file, "-t", "c")
	require.Zero(t, code, errs)
	check("", "is empty")

	p := startProcess(t, "start", "-config", file)
	q := &kmsg.CreateACLsRequest{Creations: []kmsg.CreateACLsRequestCreation{{
		ResourceType: kmsg.ACLResourceTypeCluster, ResourceName: "kafka-cluster", ResourcePatternType: kmsg.ACLResourcePatternTypeLiteral,
		Principal: "User:broker", Host: "*", Operation: kmsg.ACLOperationClusterAction, PermissionType: kmsg.ACLPermissionTypeAllow,
	}}}
	require.Eventually(t, func() bool {
		conn, err := client.Dialer{}.Dial(addr, time.Now().Add(time.Minute))
		if err != nil {
			return false
		}
		defer conn.Close()
		r, err := conn.Ask(q)
		return err == nil && wire.FirstError(r) == 0
	}, time.Minute, 20*time.Millisecond)
	require.NoError(t, p.Process.Signal(os.Interrupt))
	require.NoError(t, p.Wait())

	before := contents(t, dir)
	tls := stores(t, tlstest.NewAuthority(t, "ca"), "node") + "listener.security.protocol.map=CONTROLLER:SSL\nssl.client.auth=required\nsuper.users=User:CN=node,O=Quorate\n"
	_, otherTrust, _ := strings.Cut(stores(t, tlstest.NewAuthority(t, "other"), "node"), "storepass\n")
	check("", "SAFE")
	check("node.id=2\ncontroller.quorum.voters=2@"+addr, "the directory belongs to another node")
	check("authorizer.class.name=\nsuper.users=", "the cluster has ACLs")
	check("process.roles=broker", "this node is a broker")
	check("confluent.balancer.enable=true", "Confluent Server")
	check("vendor.cache.size=1", "SAFE")
	check("vendor.acl.file=rules", "vendor.acl.file: the effect on Kafka's controller is unknown")
	check("vendor.acl.file=rules\nquorate.unenforced.keys=vendor.acl.file", "SAFE")
	check(tls, "a change that a failover interrupts")
	check(tls, "signed with SHA-1 or have a negative serial number")
	check("zookeeper.metadata.migration.enable=true", "finish that migration")
	check(tls, "ACLs admit User:broker as a node")
	check(tls, "SAFE", "-principal", "User:CN=node,O=Quorate")
	check(tls, "super.users lacks User:other", "-principal", "User:other")
	check(tls+"authorizer.class.name=", "Kafka then ignores it")
	check(tls+"ssl.keystore.password=wrong", "ssl.keystore.password is wrong")
	check(tls+otherTrust, "unknown authority")
	check(tls+"controller.quorum.voters=1@other.invalid:1", "not other.invalid")
	check(tls+"ssl.principal.mapping.rules=RULE:x/x/", "this node's own certificate")
	check(tls, `{"safe":false,"blockers":["ACLs admit`, "-json")
	require.Equal(t, before, contents(t, dir))

	lines := strings.Count(before[file], "\n")
	file = tempFile(t, before[file]+"# größe\nssl.key.password=größe\n")
	check("", fmt.Sprintf("%s:%d has characters outside ASCII", file, lines+2))
}
