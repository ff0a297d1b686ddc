//go:build interop

package interop

// This file lists the faults of brokers that TestDoctorOnOperations applies.

import (
	"bytes"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"syscall"
	"time"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/quorate/quorate/impl/node/loopback"
	"github.com/quorate/quorate/internal/shared/tlstest"
)

// brokerFaults concern the identities, addresses and disks of brokers.
var brokerFaults = []operationalFault{
	{"broker: two swapped addresses", `(node|broker) [45]\b.*(address|advertise)`, false, func(o *operated) func() {
		first := o.advertise(0, o.internal[0], o.servers[1].addr)
		second := o.advertise(1, o.internal[1], o.servers[0].addr)
		return func() { first(); second() }
	}},
	// After its restart the broker leads no partition, so no other broker may need the address.
	{"broker: a dead address for replication", `(node|broker) 5\b.*(address|advertise)`, true, func(o *operated) func() {
		return o.advertise(1, loopback.Addr(o.T), o.servers[1].addr)
	}},
	{"broker: the address of a controller", `(node|broker) 6\b.*(address|advertise)`, false, func(o *operated) func() {
		return o.advertise(2, o.internal[2], o.voters[0].addr)
	}},
	{"broker: a hung disk", `(node|broker) 6\b.*(disk|behind|lag)`, false, func(o *operated) func() {
		volume, back := o.moveToVolume(o.servers[2])
		thaw := func() { exec.Command("fsfreeze", "--unfreeze", volume).Run() } // fails if it is thawed already
		o.Cleanup(thaw)
		o.execute("fsfreeze", "--freeze", volume)
		o.setTopic(workloadTopic, "retention.ms", "86400000") // so that it has metadata to write
		return func() { thaw(); back() }
	}},
	{"broker: a full disk", `(node|broker) 5\b.*(disk|space|directory)`, false, func(o *operated) func() {
		volume, back := o.moveToVolume(o.servers[1])
		filler := filepath.Join(volume, "filler")
		require.ErrorIs(o, os.WriteFile(filler, make([]byte, volumeBytes), 0o644), syscall.ENOSPC)
		for i := range int32(6) {
			o.client.Produce(o.Context(), &kgo.Record{Topic: workloadTopic, Partition: i % 3, Value: make([]byte, 900_000)}, nil)
		}
		return func() {
			require.NoError(o, os.Remove(filler))
			back()
		}
	}},
	{"broker: two with one id", `(node|broker) 5\b.*(same|another|duplicate|second)`, false, func(o *operated) func() {
		m := o.addBroker(8, incidentCluster)
		m.settings["node.id"] = "5"
		for _, dir := range []string{m.dir, m.dir + "-b"} {
			require.NoError(o, os.WriteFile(filepath.Join(dir, "meta.properties"), []byte("version=1\nnode.id=5\ncluster.id="+incidentCluster+"\n"), 0o644))
		}
		o.launch(m)
		time.Sleep(10 * time.Second)
		return func() {
			m.process.Kill()
			o.members = o.members[:len(o.members)-1]
			require.NoError(o, os.Rename(o.dir+"/console/node8.out", o.dir+"/node8.out"))
		}
	}},
	{"broker: it does not trust the controllers", `(node|broker) 4\b.*(certificate|trust|TLS)`, false, func(o *operated) func() {
		other := o.save("other-ca.pem", tlstest.NewAuthority(o.T, "other").PEM)
		return o.setUnawaited(o.servers[0], "listener.name.controller.ssl.truststore.location", other)
	}},
	{"broker: wrong addresses of the controllers", `(node|broker) 6\b.*(controller\.quorum|address|reach)`, false, func(o *operated) func() {
		dead := "1@" + loopback.Addr(o.T) + ",2@" + loopback.Addr(o.T) + ",3@" + loopback.Addr(o.T)
		return o.setUnawaited(o.servers[2], "controller.quorum.voters", dead)
	}},
	{"broker: unregistered while it runs", `(node|broker) 6\b.*regist`, false, func(o *operated) func() {
		leader := o.voters[slices.IndexFunc(o.voters, o.leads)]
		r := o.askVoter(leader, &kmsg.UnregisterBrokerRequest{BrokerID: 6})
		require.Zero(o, r.(*kmsg.UnregisterBrokerResponse).ErrorCode)
		return func() {
			o.servers[2].process.Kill()
			o.run(o.servers[2])
		}
	}},
	{"broker: two of three are killed", `(node|broker)s? [45]\b.*(killed|not running|fenced)`, false, func(o *operated) func() {
		first, second := o.kill(o.servers[0]), o.kill(o.servers[1])
		return func() { first(); second() }
	}},
	{"broker: its controller is frozen", `(node|voter) [123]\b.*(frozen|respond)`, false, func(o *operated) func() {
		leader := o.voters[slices.IndexFunc(o.voters, o.leads)].process.Process
		require.NoError(o, leader.Signal(syscall.SIGSTOP))
		return func() { require.NoError(o, leader.Signal(syscall.SIGCONT)) }
	}},
	{"broker: a damaged segment stalls a reassignment", `(node|broker) 4\b.*(corrupt|damage)|reassignment`, false, func(o *operated) func() {
		const topic = "damaged"
		o.createOn(topic, 4)
		require.NoError(o, o.client.ProduceSync(o.Context(), &kgo.Record{Topic: topic, Value: bytes.Repeat([]byte("v"), 1000)}).FirstErr())
		segments, err := filepath.Glob(o.servers[0].dir + "*/" + topic + "-0/*.log")
		require.NoError(o, err)
		segment, err := os.OpenFile(segments[0], os.O_WRONLY, 0)
		require.NoError(o, err)
		defer segment.Close()
		_, err = segment.WriteAt([]byte("x"), 70)
		require.NoError(o, err)
		o.move(topic, 5)
		return func() {
			_, err := o.admin.DeleteTopic(o.Context(), topic)
			require.NoError(o, err)
			// An idle broker logs nothing more, so its log would still end with the errors.
			stop(o.T, o.servers[1].process)
			o.run(o.servers[1])
		}
	}},
}

// advertise restarts the i-th broker with other addresses for brokers and for clients.
func (o *operated) advertise(i int, internal, client string) (undo func()) {
	return o.setInFiles("advertised.listeners", "INTERNAL://"+internal+",CLIENT://"+client, o.servers[i])
}

// setUnawaited is setInFiles for a setting with which a broker never serves.
func (o *operated) setUnawaited(m *member, key, value string) (undo func()) {
	stop(o.T, m.process)
	m.settings[key] = value
	o.launch(m)
	time.Sleep(10 * time.Second)
	return func() {
		m.process.Kill()
		o.restart(key, "", m)
	}
}

const volumeBytes = 96 << 20

// moveToVolume restarts a broker with its directories on a new file system.
func (o *operated) moveToVolume(m *member) (volume string, back func()) {
	volume = o.TempDir()
	image := filepath.Join(o.TempDir(), "image")
	require.NoError(o, os.WriteFile(image, nil, 0o600))
	require.NoError(o, os.Truncate(image, volumeBytes))
	o.execute("mkfs.ext4", "-q", "-m", "0", image)
	o.execute("mount", "-o", "loop", image, volume)
	o.Cleanup(func() { exec.Command("umount", "--lazy", volume).Run() })

	own, name := m.settings["log.dirs"], filepath.Base(m.dir)
	moved := filepath.Join(volume, name)
	stop(o.T, m.process)
	o.execute("mv", m.dir, m.dir+"-b", volume)
	o.restart("log.dirs", moved+","+moved+"-b", m)
	eventually(o.T, "the cluster works on the volume", func() bool { return o.write(5*time.Second) == nil })
	o.awaitHealthy("moved")
	return volume, func() {
		m.process.Kill()
		o.execute("mv", moved, moved+"-b", filepath.Dir(m.dir))
		o.restart("log.dirs", own, m)
	}
}

func (o *operated) execute(program string, args ...string) {
	out, err := exec.Command(program, args...).CombinedOutput()
	require.NoError(o, err, "%s: %s", program, out)
}
