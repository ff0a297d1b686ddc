package main

import (
	"encoding/json"
	"fmt"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/quorate/quorate/impl/metaprops"
	"github.com/quorate/quorate/impl/node/loopback"
	"github.com/quorate/quorate/impl/recovery"
)

// TestBackupAndRecover restores a dynamic quorum from the backup of a running node, using a configuration that
// Kafka accepts but kraftd start does not.
func TestBackupAndRecover(t *testing.T) {
	t.Parallel()
	o := newOwner(t, 1, "", "127.0.0.1:0")
	before, after := loopback.Addr(t), loopback.Addr(t)
	o.set("controller.quorum.bootstrap.servers", before)
	o.set("advertised.listeners", "CONTROLLER://"+before)
	o.format("-standalone")
	expect := func(code int, text string, args ...string) string {
		t.Helper()
		have, out, errs := command(args...)
		require.Equal(t, code, have, errs)
		require.Contains(t, out+errs, text)
		return out
	}
	backup := o.dir + "/backup"
	restore := []string{"recover", "-config", o.file, "-from", backup, "-voters", "1@" + after}
	running := o.start()
	o.commits(3)
	expect(0, "is intact: offsets 0 to", "backup", "-config", o.file, "-out", backup)
	expect(1, "must be stopped", append(restore, "-dry-run=false")...)
	o.stop(running)
	expect(0, "topics: 0", "backup", "-verify", backup)

	require.NoError(t, os.RemoveAll(o.dir+"/data"))
	expect(1, "-no-initial-controllers", restore...)
	o.format("-no-initial-controllers")
	o.set("listener.security.protocol.map", "CONTROLLER:SASL_SSL")
	o.set("ssl.keystore.location", "/no/such.jks")
	require.Contains(t, expect(0, "Nothing was changed", restore...), "may be lost too", "a backup is not a voter's latest state")
	var plan recovery.Plan
	require.NoError(t, json.Unmarshal([]byte(expect(0, "at "+after, append(restore, "-json", "-dry-run=false")...)), &plan))
	require.Equal(t, recovery.Rebuild, plan.Action)
	o.set("listener.security.protocol.map", "")
	o.set("ssl.keystore.location", "")
	running = o.start()
	o.leads(int(plan.Epoch))
	o.stop(running)
	expect(1, "add -accept-loss", "recover", "-config", o.file, "-undo", "-dry-run=false")

	expect(2, "with its equals sign", "recover", "-config", o.file, "-dry-run", "false")
	expect(2, "ID@HOST:PORT:DIRECTORY_ID", "recover", "-config", o.file, "-voters", "1@host")
	expect(2, "either -config and -out, or -verify", "backup", "-config", o.file)
}

// TestJoinAfterRecovery adds an empty node to a quorum that went from three voters to one. It must
// fetch the batch that made this change.
func TestJoinAfterRecovery(t *testing.T) {
	t.Parallel()
	var nodes []*owner
	var addrs, voters []string
	for id := 1; id <= 3; id++ {
		addr := loopback.Addr(t)
		nodes, addrs = append(nodes, newOwner(t, id, "", addr)), append(addrs, addr)
		voters = append(voters, fmt.Sprintf("%d@%s:%s", id, addr, metaprops.NewDirectoryID()))
	}
	for _, o := range nodes[:2] {
		o.set("controller.quorum.bootstrap.servers", addrs[0])
		o.format("-initial-controllers", strings.Join(voters, ","))
	}
	survivor, joiner := nodes[0], nodes[1]
	first, second := survivor.start(), joiner.start()
	survivor.commits(3)
	survivor.stop(first)
	joiner.stop(second)
	require.NoError(t, os.RemoveAll(joiner.dir+"/data"))
	code, _, errs := command("recover", "-config", survivor.file, "-voters", "1", "-dry-run=false")
	require.Zero(t, code, errs)

	joiner.format("-no-initial-controllers")
	first, second = survivor.start(), joiner.start()
	survivor.commits(0)
	joiner.commits(survivor.committed() - 1)
	code, _, errs = command("quorum", "add-controller", "-bootstrap-controller", addrs[0], "-command-config", joiner.file)
	require.Zero(t, code, errs)
	survivor.stop(first)
	joiner.stop(second)
}

// TestRecoverBesideRunningQuorum stops one of three static voters, and takes it for the only survivor.
func TestRecoverBesideRunningQuorum(t *testing.T) {
	t.Parallel()
	addrs := []string{loopback.Addr(t), loopback.Addr(t), loopback.Addr(t)}
	var nodes []*owner
	var running []*process
	for i, addr := range addrs {
		o := newOwner(t, i+1, fmt.Sprintf("1@%s,2@%s,3@%s", addrs[0], addrs[1], addrs[2]), addr)
		o.format()
		nodes, running = append(nodes, o), append(running, o.start())
	}
	o := nodes[0]
	require.Eventually(t, func() bool {
		_, out, _ := command("dump", "-print-data-log", o.log("00000000000000000000.log"))
		return strings.Count(out, "REGISTER_CONTROLLER_RECORD") >= 3
	}, time.Minute, 20*time.Millisecond)
	o.stop(running[0])
	o.set("controller.quorum.voters", "1@"+addrs[0])
	rebuild := []string{"recover", "-config", o.file, "-voters", "1"}
	code, out, _ := command(rebuild...)
	require.Zero(t, code)
	require.Contains(t, out, "cannot be carried out while the quorum is running")
	_, out, _ = command(append(rebuild, "-ignore-address", addrs[1], "-ignore-address", addrs[2])...)
	require.Contains(t, out, "To carry out this plan")

	rebuild = append(rebuild, "-dry-run=false", "-accept-loss")
	code, _, errs := command(rebuild...)
	require.Equal(t, 1, code)
	require.Contains(t, errs, "the quorum is still running: ")
	require.NoDirExists(t, o.dir+"/data/__cluster_metadata-0.original1-stray")
	nodes[1].stop(running[1])
	nodes[2].stop(running[2])
	code, _, errs = command(rebuild...)
	require.Zero(t, code, errs)
}
