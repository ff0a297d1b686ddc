//go:build interop

package interop

// This file lists the known ways in which TestDoctorRecord breaks a cluster.

import (
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"time"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/quorate/quorate/impl/node/loopback"
	"github.com/quorate/quorate/internal/shared/tlstest"
	"github.com/quorate/quorate/kafka/records"
)

// scenarios maps each cause that quorate doctor should diagnose to a function that breaks a cluster in that way.
// The first two scenarios leave the cluster healthy.
var scenarios = map[string]func(r *incident){
	"healthy": func(r *incident) {
		r.quorum()
		r.linger(8)
	},
	"rolling-restart": func(r *incident) {
		members := r.quorum()
		for _, m := range members {
			stop(r.T, m.process)
			r.run(m)
			eventually(r.T, "all voters have caught up", func() bool {
				s, ok := describe(members)
				return ok && s.ends[int32(m.id)] >= s.highWatermark
			})
			r.linger(2)
		}
		r.linger(3)
	},
	"lost-majority": func(r *incident) {
		for _, m := range r.quorum()[:2] {
			if r.IntN(2) == 0 {
				m.process.Kill()
			} else {
				stop(r.T, m.process)
			}
		}
		r.linger(15)
	},
	"cluster-id": func(r *incident) {
		members := r.static(3)
		r.format(members[1:])
		r.format(members[:1], "-cluster-id", strings.TrimSpace(kraftdRun(r.T, "random-uuid")))
		r.run(members[:2+r.IntN(2)]...)
		r.linger(12)
	},
	"directory-id": func(r *incident) {
		members, initial := r.dynamic(3)
		r.format(members[:1], "-initial-controllers", initial)
		r.format(members[1:], "-no-initial-controllers")
		r.run(members...)
		r.linger(12)
	},
	"voters-differ": func(r *incident) {
		members := r.static(3)
		members[0].voters = votersOf(members[:1+r.IntN(2)])
		r.format(members)
		r.run(members...)
		r.linger(12)
	},
	"address-moved": func(r *incident) {
		members, initial := r.dynamic(3)
		r.format(members, "-initial-controllers", initial)
		r.history(members...)
		for _, m := range members {
			m.addr = loopback.Addr(r.T)
			m.settings["advertised.listeners"] = "CONTROLLER://" + m.addr
		}
		r.run(members...)
		r.linger(15)
	},
	"damaged-segment": func(r *incident) {
		r.damaged("*.log", nil, func(b []byte) []byte {
			at := len(b)/4 + r.IntN(len(b)/2)
			for i := range 1 + r.IntN(40) {
				b[at+i] ^= 0x55
			}
			return b
		})
	},
	"damaged-snapshot": func(r *incident) {
		settings := map[string]string{between: "1000"}
		if !r.java { // kraftd would repair the snapshot from a log that is not trimmed
			settings["internal.metadata.log.segment.bytes"], settings["metadata.max.retention.bytes"] = "512", "1"
		}
		r.damaged("*1.checkpoint", settings, func(b []byte) []byte {
			b[len(b)/2] ^= 0x55
			return [][]byte{nil, b[:len(b)/3], b}[r.IntN(3)]
		})
	},
	"damaged-quorum-state": func(r *incident) {
		r.damaged("quorum-state", nil, func(b []byte) []byte { return [][]byte{nil, b[:len(b)/2], make([]byte, len(b))}[r.IntN(3)] })
	},
	"old-release": func(r *incident) {
		r.damaged("*.log", nil, func(b []byte) []byte {
			next := records.Batch{Time: time.Now().UnixMilli()}
			for batches := records.NewReader(strings.NewReader(string(b))); ; {
				last, err := batches.Next()
				if err != nil {
					break
				}
				next.Base, next.Epoch = last.End(), last.Epoch
			}
			future := &records.FeatureLevelRecord{Name: "metadata.version", FeatureLevel: int16(40 + r.IntN(20))}
			return records.AppendBatch(b, next, records.Append(nil, future, 0))
		})
	},
	"permissions": func(r *incident) {
		m := r.single(nil)
		name := filepath.Join(m.dir, []string{"", metadataLogDir, metadataLogDir + "/00000000000000000000.log", "meta.properties"}[r.IntN(4)])
		require.NoError(r, os.Chmod(name, 0))
		r.launch(m, "unshare", "--user") // drop root's privileges
		r.await(m)
		r.linger(8)
		require.NoError(r, os.Chmod(name, 0o755)) // make the files readable again, as they would be in a copy
	},
	"disk-full": func(r *incident) {
		m := r.single(nil)
		const script = `cp -r "$1" "$2/copy" && mount -t tmpfs -o size=2m none "$1" && cp -r "$2/copy/." "$1" &&
			fill() { cat /dev/zero >>"$1/filler" 2>/dev/null; true; } && fill "$1" &&
			{ while kill -0 $$ 2>/dev/null; do fill "$1"; sleep 0.1; done & shift 2; exec "$@"; }`
		r.launch(m, "unshare", "--map-root-user", "--mount", "sh", "-c", script, "sh", m.dir, r.TempDir())
		r.await(m)
		r.linger(8)
	},
	"authentication": func(r *incident) {
		members := r.static(3)
		for _, m := range members[:2] { // each member trusts only its own certificate authority
			r.secure(m, tlstest.NewAuthority(r, r.name(m)))
		}
		r.format(members[:2])
		r.run(members[:2]...)
		r.linger(12)
	},
	"authorization": func(r *incident) {
		members, ca := r.static(3)[:2+r.IntN(2)], tlstest.NewAuthority(r, "all")
		for _, m := range members {
			r.secure(m, ca)
			maps.Copy(m.settings, authorizer)
			m.settings["super.users"] = "User:CN=admin"
		}
		r.format(members)
		r.run(members...)
		r.linger(12)
	},
	"duplicate-broker-id": func(r *incident) {
		controller := r.single(nil)
		id := 4 + r.IntN(100)
		first, second := r.broker(id, "broker-a", []*member{controller}), r.broker(id, "broker-b", []*member{controller})
		r.run(controller)
		r.run(first)
		r.launch(second)
		eventually(r.T, "the second broker is refused", func() bool { return r.logged(second, "Unable to register") > 0 })
		r.linger(6 + 20*r.IntN(2))
	},
	"departed-node": func(r *incident) {
		members := r.static(1)
		r.format(members, "-release-version", "3.7")
		r.run(members...)
		m, _ := awaitLeader(r.T, members)
		const level = 19 // 3.7-IV4
		q := kmsg.NewPtrBrokerRegistrationRequest()
		q.Version, q.BrokerID, q.ClusterID, q.IncarnationID, q.LogDirs = 3, int32(4+r.IntN(100)), incidentCluster, [16]byte{1}, [][16]byte{{2}}
		q.Listeners = []kmsg.BrokerRegistrationRequestListener{{Name: "PLAINTEXT", Host: "localhost", Port: 9092}}
		q.Features = []kmsg.BrokerRegistrationRequestFeature{{Name: "metadata.version", MinSupportedVersion: 1, MaxSupportedVersion: level}}
		eventually(r.T, "a broker of 3.7 registers", func() bool {
			response, err := ask(m.addr, q)
			return err == nil && response.(*kmsg.BrokerRegistrationResponse).ErrorCode == 0
		})
		r.linger(12)
		upgrade := kmsg.NewPtrUpdateFeaturesRequest()
		upgrade.Version = 1
		upgrade.FeatureUpdates = []kmsg.UpdateFeaturesRequestFeatureUpdate{{Feature: "metadata.version", MaxVersionLevel: level + 2, UpgradeType: 1}}
		_, err := ask(m.addr, upgrade)
		require.NoError(r, err)
		r.linger(1)
	},
	"election-storm": func(r *incident) {
		members := r.quorum()
		for range 5 + r.IntN(3) { // the leader stalls, as on a slow disk, for longer than the fetch timeout
			leader, before := awaitLeader(r.T, members)
			others := slices.DeleteFunc(slices.Clone(members), func(m *member) bool { return m == leader })
			require.NoError(r, leader.process.Process.Signal(syscall.SIGSTOP))
			eventually(r.T, "another node leads", func() bool {
				s, ok := describe(others)
				return ok && s.epoch > before.epoch
			})
			require.NoError(r, leader.process.Process.Signal(syscall.SIGCONT))
			time.Sleep(time.Duration(500+r.IntN(1500)) * time.Millisecond)
		}
	},
}

// quorum starts three controllers, static or dynamic, and waits until they have a leader.
func (r *incident) quorum() []*member {
	var members []*member
	if r.IntN(2) == 0 {
		members = r.static(3)
		r.format(members)
	} else {
		var initial string
		members, initial = r.dynamic(3)
		r.format(members, "-initial-controllers", initial)
	}
	r.run(members...)
	awaitLeader(r.T, members)
	return members
}

// single returns the stopped voter of a single-voter quorum whose log already has records.
func (r *incident) single(settings map[string]string) *member {
	members := r.static(1)
	maps.Copy(members[0].settings, settings)
	r.format(members)
	r.history(members...)
	return members[0]
}

// damaged modifies the last controller file that matches pattern, then starts the controller.
func (r *incident) damaged(pattern string, settings map[string]string, change func([]byte) []byte) {
	m := r.single(settings)
	names, err := filepath.Glob(filepath.Join(m.dir, metadataLogDir, pattern))
	require.NoError(r, err)
	require.NotEmpty(r, names)
	name := names[len(names)-1]
	b, err := os.ReadFile(name)
	require.NoError(r, err)
	require.NoError(r, os.WriteFile(name, change(b), 0o644))
	if pattern == "quorum-state" { // kraftd would restore it from its second copy
		require.NoError(r, os.Remove(filepath.Join(m.dir, "replica-state")))
	}
	r.run(m)
	r.linger(8)
}

// secure makes a member use TLS with a certificate of ca, and trust no other.
func (r *incident) secure(m *member, ca *tlstest.Authority) {
	key, chain := ca.Issue(r.name(m), "127.0.0.1")
	name := filepath.Join(r.TempDir(), r.name(m))
	require.NoError(r, os.WriteFile(name+".pem", []byte(key+chain), 0o600))
	require.NoError(r, os.WriteFile(name+".ca", []byte(ca.PEM), 0o600))
	maps.Copy(m.settings, map[string]string{
		"listener.security.protocol.map": "CONTROLLER:SSL", "ssl.client.auth": "required",
		"ssl.keystore.type": "PEM", "ssl.keystore.location": name + ".pem", "ssl.truststore.type": "PEM", "ssl.truststore.location": name + ".ca",
	})
}
