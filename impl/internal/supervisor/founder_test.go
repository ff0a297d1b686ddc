package supervisor_test

import (
	"encoding/binary"
	"io"
	"net"
	"path"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/quorate/quorate/impl/config"
	"github.com/quorate/quorate/impl/fs"
	"github.com/quorate/quorate/impl/internal/supervisor"
	"github.com/quorate/quorate/impl/kraftd"
	"github.com/quorate/quorate/impl/log"
	"github.com/quorate/quorate/impl/metaprops"
	"github.com/quorate/quorate/internal/shared/tlstest"
	"github.com/quorate/quorate/internal/simulation/simhost"
)

const (
	secondFounder = "is formatted to create a quorum"
	logDir        = dataDir + "/__cluster_metadata-0"
	firstSegment  = logDir + "/00000000000000000000.log"
)

// reformat gives a controller a new disk, and formats it as a static voter, with some initial voters, or else as the only voter.
func reformat(t *testing.T, m *member, id metaprops.DirectoryID, initial ...log.Voter) {
	if m.process != nil {
		m.process.Kill()
	}
	require.NoError(t, fs.RemoveAll(m.computer.Disk(), dataDir))
	writeSettings(t, m)
	tool := m.computer.Start()
	defer tool.Kill()
	c, err := config.LoadOn(tool.Host, "/settings", nil, nil)
	require.NoError(t, err)
	options, err := kraftd.FormatOptions(c, m.cluster, !m.static && initial == nil)
	require.NoError(t, err)
	options.Initial = initial
	options.NewID = func() metaprops.DirectoryID { return id }
	require.NoError(t, kraftd.Format(c, options, io.Discard, func(string) {}))
}

// restart starts a controller again, and returns what it logs within some time.
func restart(t *testing.T, m *member, within time.Duration) string {
	if m.process != nil {
		m.process.Kill()
		time.Sleep(100 * time.Millisecond)
	}
	logged := len(m.output())
	startKraftd(t, m)
	time.Sleep(within)
	return m.output()[logged:]
}

func useTLS(t *testing.T, w *world) {
	authority, escape := tlstest.NewAuthority(t, "us"), strings.NewReplacer("\n", `\n`).Replace
	for _, m := range w.members {
		key, chain := authority.Issue(m.name, m.name)
		m.settings = []string{
			"listener.security.protocol.map=C:SASL_SSL,A:SASL_PLAINTEXT", "listener.name.c.ssl.client.auth=required",
			"ssl.keystore.type=PEM", "ssl.keystore.key=" + escape(key), "ssl.keystore.certificate.chain=" + escape(chain),
			"ssl.truststore.type=PEM", "ssl.truststore.certificates=" + escape(authority.PEM),
		}
	}
}

func TestSecondFounderIsRefused(t *testing.T) {
	for name, c := range map[string]struct{ tls, leaderless, sameID bool }{
		"with SASL":                  {},
		"with TLS":                   {tls: true},
		"without a leader":           {leaderless: true},
		"with the same directory id": {sameID: true},
	} {
		t.Run(name, func(t *testing.T) {
			simulate(t, func(t *testing.T, w *world) {
				if c.tls {
					useTLS(t, w)
				}
				form(t, w, startKraftd)
				m := w.members[0]
				meta, err := metaprops.Read(m.computer.Disk(), dataDir)
				require.NoError(t, err)
				if !c.sameID {
					meta.Directory = metaprops.NewDirectoryID()
				}
				if c.leaderless {
					w.members[2].process.Kill()
				}
				reformat(t, m, meta.Directory)
				for range 2 {
					assert.Contains(t, restart(t, m, 5*time.Second), secondFounder)
				}
				assert.False(t, fs.Exists(m.computer.Disk(), firstSegment))

				restart(t, w.members[2], 0)
				emptyExcept(t, m, "")
				restart(t, m, 15*time.Second)
				assertVote(t, w, w.members...)
			})
		})
	}
}

// A refused founder that took a new directory id instead would fail the first two scenarios.
func TestAfterARefusal(t *testing.T) {
	for name, scenario := range map[string]func(t *testing.T, w *world, m *member){
		"the volume returns, and is still a voter": func(t *testing.T, w *world, m *member) {
			restart(t, m, 10*time.Second)
			require.NoError(t, m.computer.Exchange(dataDir, volume))
			w.members[1].process.Kill()
			restart(t, m, 10*time.Second)
			assertVote(t, w, m)
		},
		"the cluster is created again": func(t *testing.T, w *world, m *member) {
			stopAll(w)
			file := path.Join(dataDir, supervisor.RefusedFile)
			assert.Contains(t, restart(t, m, 5*time.Second), "delete "+file)
			remove(t, m, file)
			assert.Contains(t, restart(t, m, 5*time.Second), "is Leader")
		},
		"only the refusal is left": func(t *testing.T, w *world, m *member) {
			emptyExcept(t, m, supervisor.RefusedFile)
			restart(t, m, 15*time.Second)
			assertVote(t, w, m)
		},
		"the node lists only itself": func(t *testing.T, _ *world, m *member) {
			m.list = m.list[:1]
			assert.Contains(t, restart(t, m, 5*time.Second), secondFounder)
		},
	} {
		t.Run(name, func(t *testing.T) {
			simulate(t, func(t *testing.T, w *world) {
				form(t, w, startKraftd)
				m := w.members[0]
				m.process.Kill()
				require.NoError(t, m.computer.Exchange(dataDir, volume))
				reformat(t, m, metaprops.NewDirectoryID())
				require.Contains(t, restart(t, m, 5*time.Second), secondFounder)
				scenario(t, w, m)
			})
		})
	}
}

// Broader rules would fail in these scenarios.
func TestNoSecondFounder(t *testing.T) {
	for name, scenario := range map[string]func(t *testing.T, w *world, a, b, c *member){
		"silent peers delay only the first start, and only once": func(t *testing.T, w *world, a, b, c *member) {
			a.computer.Cut(b.computer, time.Minute)
			a.computer.Cut(c.computer, time.Minute)
			reformat(t, a, metaprops.NewDirectoryID())
			assert.Contains(t, restart(t, a, 2500*time.Millisecond), "is Leader")
			assert.Contains(t, restart(t, a, 500*time.Millisecond), "msg=started")
		},
		"the peers are of another cluster": func(t *testing.T, w *world, a, _, _ *member) {
			form(t, w, startKraftd)
			a.cluster = "two"
			reformat(t, a, metaprops.NewDirectoryID())
			assert.Contains(t, restart(t, a, time.Second), "is Leader")
		},
		"the first voter has lost its log": func(t *testing.T, w *world, a, _, _ *member) {
			loseFiles(t, w, firstSegment)
		},
		"the first voter has lost its log and its vote": func(t *testing.T, w *world, a, _, _ *member) {
			loseFiles(t, w, firstSegment, logDir+"/quorum-state", path.Join(dataDir, voteFile))
		},
		"the only voter meets an empty leader of a later epoch": func(t *testing.T, w *world, a, b, _ *member) {
			reformat(t, a, metaprops.NewDirectoryID())
			restart(t, a, 5*time.Second)
			a.process.Kill()
			reformat(t, b, metaprops.NewDirectoryID())
			for range 3 {
				restart(t, b, 3*time.Second)
			}
			restart(t, a, 5*time.Second)
			b.process.Kill()
			restart(t, a, 10*time.Second)
			assertVote(t, w, a)
		},
		"a late voter meets a leader with uncommitted records, which dies": func(t *testing.T, w *world, a, b, c *member) {
			for _, m := range static(w.members) {
				reformat(t, m, metaprops.NewDirectoryID())
			}
			form(t, &world{members: w.members[:2]}, startKraftd)
			leader, follower := a, b
			if strings.Contains(b.output(), "is Leader") {
				leader, follower = b, a
			}
			follower.process.Kill()
			time.Sleep(1200 * time.Millisecond)
			startKraftd(t, c)
			require.Eventually(t, func() bool { return strings.Contains(c.output(), "msg=started") }, time.Minute, time.Millisecond)
			leader.process.Kill()
			restart(t, follower, 15*time.Second)
			// The late voter might have lost its disk instead, so both wait for the third, and say so.
			assert.Contains(t, c.output(), "this voter's disk is new, but the quorum is not")
			assert.Contains(t, follower.output(), "its disk is new, so it does not vote")
			c.process.Kill()
			restart(t, c, 15*time.Second) // on its stored floor, which no damage has caused
			assert.Contains(t, get(t, w, c.name+httpPort, "/readyz"), "this voter's disk is new, but the quorum is not")
			assert.NotContains(t, c.output(), "damaged-file")
			restart(t, leader, 15*time.Second)
			assertVote(t, w, a, b, c)
		},
	} {
		t.Run(name, func(t *testing.T) {
			simulate(t, func(t *testing.T, w *world) { scenario(t, w, w.members[0], w.members[1], w.members[2]) })
		})
	}
}

// loseFiles deletes files of the first voter of a quorum, which must then vote again.
func loseFiles(t *testing.T, w *world, names ...string) {
	form(t, w, startKraftd)
	m := w.members[0]
	m.process.Kill()
	for _, name := range names {
		require.NoError(t, m.computer.Disk().Remove(name))
	}
	restart(t, m, 20*time.Second)
	assertVote(t, w, m)
}

// The node lists only a follower, which in Kafka names its leader but no voters.
func TestSecondFounderBesideKafka(t *testing.T) {
	simulate(t, func(t *testing.T, w *world) {
		defer serveAsKafka(t, w.members[1].start(), "b.test", false).Close()
		defer serveAsKafka(t, w.members[2].start(), "c.test", true).Close()
		m := w.members[0]
		m.list, m.settings = m.list[:2], []string{"listener.security.protocol.map=C:PLAINTEXT,A:SASL_PLAINTEXT", "super.users="}
		reformat(t, m, metaprops.NewDirectoryID())
		assert.Contains(t, restart(t, m, time.Second), secondFounder)
	})
}

func serveAsKafka(t *testing.T, p *simhost.Process, name string, leads bool) io.Closer {
	listener, err := p.Host.Listen(name + quorumPort)
	require.NoError(t, err)
	serve := func(conn net.Conn) {
		defer conn.Close()
		var header struct {
			Size         int32
			Key, Version int16
			Correlation  uint32
		}
		for binary.Read(conn, binary.BigEndian, &header) == nil {
			io.CopyN(io.Discard, conn, int64(header.Size-8))
			frame := binary.BigEndian.AppendUint32(make([]byte, 4), header.Correlation)
			if kmsg.Key(header.Key) != kmsg.ApiVersions {
				frame = append(frame, 0) // no tagged fields
			}
			response := kafkaResponse(kmsg.Key(header.Key), leads)
			response.SetVersion(header.Version)
			frame = response.AppendTo(frame)
			binary.BigEndian.PutUint32(frame, uint32(len(frame)-4))
			conn.Write(frame)
		}
	}
	go func() {
		for {
			conn, err := listener.Accept()
			if err != nil {
				return
			}
			go serve(conn)
		}
	}()
	return listener
}

// kafkaResponse follows ControllerApis.handleDescribeCluster and KafkaRaftClient.handleDescribeQuorumRequest.
func kafkaResponse(key kmsg.Key, leads bool) kmsg.Response {
	switch key {
	case kmsg.ApiVersions:
		return &kmsg.ApiVersionsResponse{
			ApiKeys: []kmsg.ApiVersionsResponseApiKey{
				{ApiKey: kmsg.DescribeCluster.Int16(), MaxVersion: 2}, {ApiKey: kmsg.DescribeQuorum.Int16(), MaxVersion: 2},
			},
			FinalizedFeatures: []kmsg.ApiVersionsResponseFinalizedFeature{{Name: "metadata.version", MaxVersionLevel: 27}},
		}
	case kmsg.DescribeCluster:
		leader := kmsg.DescribeClusterResponseBroker{NodeID: 2, Host: "c.test", Port: 9093}
		return &kmsg.DescribeClusterResponse{ClusterID: "one", ControllerID: 2, Brokers: []kmsg.DescribeClusterResponseBroker{leader}}
	}
	partitions := []kmsg.DescribeQuorumResponseTopicPartition{{ErrorCode: kerr.NotLeaderForPartition.Code}}
	if leads {
		partitions[0] = kmsg.DescribeQuorumResponseTopicPartition{LeaderID: 2, LeaderEpoch: 1}
		for id := range int32(3) {
			voter := kmsg.DescribeQuorumResponseTopicPartitionReplicaState{ReplicaID: id, ReplicaDirectoryID: metaprops.NewDirectoryID()}
			partitions[0].CurrentVoters = append(partitions[0].CurrentVoters, voter)
		}
	}
	return &kmsg.DescribeQuorumResponse{Topics: []kmsg.DescribeQuorumResponseTopic{{Partitions: partitions}}}
}
