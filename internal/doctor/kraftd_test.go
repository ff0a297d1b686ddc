//go:build unix

package doctor

import (
	"archive/zip"
	"bytes"
	"context"
	"fmt"
	"math/rand/v2"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/quorate/quorate/impl/fs"
	"github.com/quorate/quorate/impl/kraftd"
	quorum "github.com/quorate/quorate/impl/node"
	"github.com/quorate/quorate/impl/node/loopback"
	"github.com/quorate/quorate/impl/ssl"
	"github.com/quorate/quorate/internal/node/client"
	"github.com/quorate/quorate/internal/shared/bundle"
	"github.com/quorate/quorate/internal/shared/kraftdconfig"
	"github.com/quorate/quorate/internal/shared/launch"
	"github.com/quorate/quorate/internal/shared/tlstest"
)

// TestMain runs kraftd start instead of the tests if KRAFTD_TEST is set.
func TestMain(m *testing.M) {
	if os.Getenv("KRAFTD_TEST") != "" {
		os.Exit(kraftd.Start("kraftd start", os.Args[1:], os.Stdout, os.Stderr))
	}
	os.Exit(m.Run())
}

// soleVoter is a kraftd process with a static quorum.
type soleVoter struct {
	*testing.T
	addr, config string
	process      *launch.Process
}

func startSoleVoter(t *testing.T, addr, settings string) *soleVoter {
	if testing.Short() {
		t.Skip("starts a process")
	}
	t.Parallel()
	dir := t.TempDir()
	v := &soleVoter{T: t, addr: addr}
	config := kraftdconfig.Controller(1, addr, dir+"/data").Listener("C", addr).With("quorate.format=always", settings)
	v.config = config.String()
	cmd := exec.Command(os.Args[0], "-config", config.Write(t, dir+"/1.properties"), "-log-level", "debug")
	cmd.Env = append(os.Environ(), "KRAFTD_TEST=1", "CLUSTER_ID=doctor")
	v.process = launch.StartTest(t, cmd)
	v.await("bootstrap records")
	return v
}

func (v *soleVoter) await(text string) {
	v.Helper()
	logged := func() bool { return strings.Contains(v.process.Err.String(), text) }
	require.Eventually(v, func() bool { return logged() || !v.process.Running() }, time.Minute, 10*time.Millisecond, text)
	require.True(v, logged(), v.process.Output())
}

func (v *soleVoter) files() map[string]string {
	return map[string]string{"1.log": v.process.Err.String(), "1.properties": v.config}
}

func zipped(t *testing.T, files map[string]string) map[string]string {
	var archive bytes.Buffer
	w := zip.NewWriter(&archive)
	for name, text := range files {
		f, err := w.Create(name)
		require.NoError(t, err)
		f.Write([]byte(text))
	}
	require.NoError(t, w.Close())
	return map[string]string{"bundle.zip": archive.String()}
}

// namingRequests returns requests with the name in each place that a client controls.
func namingRequests(name string) []kmsg.Request {
	type alteration = kmsg.IncrementalAlterConfigsRequestResource
	set := []kmsg.IncrementalAlterConfigsRequestResourceConfig{{Name: name, Value: &name}}
	return []kmsg.Request{
		&kmsg.CreateTopicsRequest{Topics: []kmsg.CreateTopicsRequestTopic{
			{Topic: name}, {Topic: "a", Configs: []kmsg.CreateTopicsRequestTopicConfig{{Name: name, Value: &name}}},
		}},
		&kmsg.DeleteTopicsRequest{Topics: []kmsg.DeleteTopicsRequestTopic{{Topic: &name}}},
		&kmsg.CreatePartitionsRequest{Topics: []kmsg.CreatePartitionsRequestTopic{{Topic: name}}},
		&kmsg.ElectLeadersRequest{Topics: []kmsg.ElectLeadersRequestTopic{{Topic: name, Partitions: []int32{0}}}},
		&kmsg.IncrementalAlterConfigsRequest{Resources: []alteration{
			{ResourceType: kmsg.ConfigResourceTypeBroker, ResourceName: "1", Configs: set},
			{ResourceType: kmsg.ConfigResourceTypeBroker, Configs: set},
			{ResourceType: kmsg.ConfigResourceTypeGroupConfig, ResourceName: name, Configs: set},
		}},
		&kmsg.AlterClientQuotasRequest{Entries: []kmsg.AlterClientQuotasRequestEntry{{
			Entity: []kmsg.AlterClientQuotasRequestEntryEntity{{Type: "user", Name: &name}}, Ops: []kmsg.AlterClientQuotasRequestEntryOp{{Key: name}},
		}}},
		&kmsg.AlterUserSCRAMCredentialsRequest{Deletions: []kmsg.AlterUserSCRAMCredentialsRequestDeletion{{Name: name, Mechanism: 1}}},
		&kmsg.CreateACLsRequest{Creations: []kmsg.CreateACLsRequestCreation{{ResourceName: name, Principal: name, Host: name}}},
		&kmsg.UpdateFeaturesRequest{FeatureUpdates: []kmsg.UpdateFeaturesRequestFeatureUpdate{{Feature: name, MaxVersionLevel: 1, UpgradeType: 1}}},
	}
}

// TestMarkersInKraftd sends secrets and names that look like logs through a real node. Its log quotes the names, but no
// secret. Its reports have neither, and keep their verdict.
func TestMarkersInKraftd(t *testing.T) {
	const secret = marker + "secret"
	var settings strings.Builder
	secrets := kmsg.IncrementalAlterConfigsRequestResource{ResourceType: kmsg.ConfigResourceTypeBroker, ResourceName: "1"}
	for _, key := range secretKeys(t) {
		if !strings.HasPrefix(key, "ssl.keystore.") || strings.HasSuffix(key, "password") { // those exclude each other
			fmt.Fprintf(&settings, "%s=%s\n", key, secret)
		}
		secrets.Configs = append(secrets.Configs, kmsg.IncrementalAlterConfigsRequestResourceConfig{Name: key, Value: new(secret)})
	}
	v := startSoleVoter(t, loopback.Addr(t), settings.String())
	probe := &Probe{Addresses: []string{v.addr}, Timeout: time.Minute}
	reports := func() []*Report {
		return []*Report{examine(t, v.files()), examine(t, zipped(t, v.files())), examineLive(t, v.files(), probe)}
	}
	before := reports()

	random := rand.New(rand.NewPCG(1, 3))
	for i := range 10 {
		name := logLike(random, i%2 == 0)
		conn, err := client.Dialer{ClientID: "c"}.Dial(v.addr, time.Now().Add(time.Minute))
		require.NoError(t, err)
		for _, q := range namingRequests(name) {
			_, err := conn.Ask(q)
			require.NoError(t, err)
		}
		_, err = conn.Ask(&kmsg.IncrementalAlterConfigsRequest{Resources: []kmsg.IncrementalAlterConfigsRequestResource{secrets}})
		require.NoError(t, err)
		conn.Close()
	}
	v.await("plugin.login")
	v.await("have no effect")
	assert.Contains(t, v.process.Output(), diskFull)
	assert.NotContains(t, v.process.Output(), secret)
	for i, r := range reports() {
		expect(t, r, "healthy", "")
		assert.Equal(t, before[i].Summary, r.Summary)
		assertUnmarked(t, r, "a request")
	}
}

// TestCertificateExpires follows a certificate from its warning to its renewal, in the log and on the live node.
func TestCertificateExpires(t *testing.T) {
	addr, ca, store := loopback.Addr(t), tlstest.NewAuthority(t, "ca"), filepath.Join(t.TempDir(), "node.pem")
	issue := func(left time.Duration) {
		key, chain := ca.IssueUntil("node", addr[:strings.LastIndexByte(addr, ':')], time.Now().Add(left))
		require.NoError(t, os.WriteFile(store+".new", []byte(key+chain), 0o600))
		require.NoError(t, os.Rename(store+".new", store))
	}
	issue(time.Hour)
	v := startSoleVoter(t, addr, fmt.Sprintf("listener.security.protocol.map=C:SSL\nssl.client.auth=none\nssl.keystore.location=%s\nssl.truststore.certificates=%s\n",
		store, strings.ReplaceAll(ca.PEM, "\n", " ")))
	keys, err := ssl.New(ssl.Config{Authorities: ca.PEM})
	require.NoError(t, err)
	probe := &Probe{Addresses: []string{addr}, Dialer: client.Dialer{TLS: keys}, Timeout: time.Minute}

	v.await("a certificate expires soon")
	for _, r := range []*Report{examine(t, v.files()), examineLive(t, v.files(), probe)} {
		expect(t, r, "healthy", "")
		assert.Contains(t, strings.Join(r.Notes, "\n"), " expires at ")
	}
	issue(-time.Minute)
	v.await("so new connections fail")
	expired := v.files()
	expect(t, examine(t, expired), "certificate [1]", "handshakes")
	expect(t, examineLive(t, map[string]string{"1.properties": v.config}, probe), "certificate []", "handshakes")
	assert.NotNil(t, readCertificate(t.Context(), addr, time.Minute))

	issue(time.Hour)
	v.await("the node has recovered")
	expect(t, examine(t, v.files()), "healthy", "")
	expect(t, examineLive(t, expired, probe), "healthy", "")
	probe.Addresses = append(probe.Addresses, loopback.Addr(t))
	expect(t, examineLive(t, v.files(), probe), "unknown", "handshakes")
}

// fullDisk refuses new files once it is full.
type fullDisk struct {
	fs.FS
	full *atomic.Bool
}

func (d fullDisk) Create(name string) (fs.File, error) {
	if d.full.Load() {
		return nil, &os.PathError{Op: "open", Path: name, Err: syscall.ENOSPC}
	}
	return d.FS.Create(name)
}

// A node whose replica waits for its disk still tells the probe why.
func TestStuckNodeAnswers(t *testing.T) {
	t.Parallel()
	addr, disk := loopback.Addr(t), fullDisk{fs.OS{}, new(atomic.Bool)}
	cfg := quorum.Config{
		ID: 1, Dir: t.TempDir(), Listen: addr, Voters: []quorum.Voter{{ID: 1, Addr: addr}}, ClusterID: "c", FS: disk, ShortageTimeout: time.Hour,
	}
	cfg.Log.SegmentBytes = 1 << 10
	n, err := quorum.Start(cfg)
	require.NoError(t, err)
	defer n.Close()
	defer disk.full.Store(false)
	propose := func() bool {
		ctx, cancel := context.WithTimeout(t.Context(), time.Second)
		defer cancel()
		_, _, err := n.Propose(ctx, [][]byte{make([]byte, 600)})
		return err == nil
	}
	require.Eventually(t, propose, time.Minute, 10*time.Millisecond)
	disk.full.Store(true)
	require.Eventually(t, func() bool { return !propose() && len(n.Impairments()) > 0 }, time.Minute, 10*time.Millisecond)
	r := Examine(t.Context(), &bundle.Bundle{}, &Probe{Addresses: []string{addr}, Timeout: time.Minute})
	got, text := outcome(t, r)
	assert.Equal(t, "disk-full", got, text)
}
