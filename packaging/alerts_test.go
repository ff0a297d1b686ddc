//go:build deploy && linux

package packaging

import (
	"encoding/json"
	"fmt"
	"net/http"
	"net/url"
	"os"
	"regexp"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/quorate/quorate/impl/metadata"
	"github.com/quorate/quorate/impl/node/loopback"
	"github.com/quorate/quorate/impl/wire"
	"github.com/quorate/quorate/internal/node/client"
	"github.com/quorate/quorate/internal/shared/testlevel"
)

// quorum is a release of the chart, which Prometheus scrapes as one job.
type quorum struct {
	*kubernetes
	name     string
	replicas int
}

// installQuorum installs a release, and does not wait for it. The values are in the form of helm's --set-json.
func (k *kubernetes) installQuorum(name string, replicas int, values ...string) *quorum {
	run(k.T, "helm", "install", name, "chart", "--set", podValues,
		"--set", fmt.Sprintf("releaseVersion=3.6,image.tag=current,sasl.secretName=logins,resources=null,dnsCacheSeconds=%d,replicas=%d", shortDNS, replicas),
		"--set-json", strings.Join(append([]string{fmt.Sprintf("podAnnotations.job=%q", strings.TrimSuffix(name, "-twin"))}, values...), ","))
	return &quorum{k, name, replicas}
}

func (q *quorum) podName(id int) string { return fmt.Sprint(q.name, "-kraftd-", id) }

// restart deletes a pod, and waits until its successor has an address.
func (q *quorum) restart(id int) {
	old := q.list("pods")[q.podName(id)].Metadata.UID
	q.remove("pods", q.podName(id))
	eventually(q.T, q.podName(id)+" is replaced", func() bool {
		p := q.polled()[q.podName(id)]
		return p.Metadata.UID != old && p.Status.PodIP != ""
	})
}

// crash puts a pod into a crash loop, in which it has an address but serves nothing.
func (q *quorum) crash(id int) {
	dir := q.volume(q.list("persistentvolumeclaims")["data-"+q.podName(id)]) + "/data"
	write(q.T, dir, "meta.properties", "version=1\nnode.id=99\ncluster.id="+clusterID+"\n")
	q.restart(id)
}

// ask returns the first response without an error, and the index of the node that gave it.
func (q *quorum) ask(password string, request kmsg.Request) (kmsg.Response, int) {
	for i := range q.replicas {
		conn, err := client.Dialer{Login: login(password)}.Dial(q.polled()[q.podName(i)].Status.PodIP+":9093", time.Now().Add(10*time.Second))
		if err != nil {
			continue
		}
		r, err := conn.Ask(request)
		if conn.Close(); err == nil && wire.FirstError(r) == 0 {
			return r, i
		}
	}
	return nil, -1
}

func (q *quorum) must(request kmsg.Request) (r kmsg.Response, node int) {
	eventually(q.T, kmsg.NameForKey(request.Key()), func() bool { r, node = q.ask("p", request); return r != nil })
	return r, node
}

// repeat calls f until the test ends.
func (q *quorum) repeat(f func()) {
	go func() {
		for ; q.Context().Err() == nil; time.Sleep(300 * time.Millisecond) {
			f()
		}
	}()
}

func registration(id int32, cluster string) kmsg.Request {
	return &kmsg.BrokerRegistrationRequest{BrokerID: id, ClusterID: cluster, IncarnationID: [16]byte{1}, Features: []kmsg.BrokerRegistrationRequestFeature{
		{Name: metadata.VersionFeature, MinSupportedVersion: 1, MaxSupportedVersion: int16(metadata.MaxVersion)},
		{Name: metadata.KRaftVersionFeature, MaxSupportedVersion: 1},
	}}
}

// broker registers a broker, which sends heartbeats while alive is set.
func (q *quorum) broker(id int32) (epoch int64, alive *atomic.Bool) {
	r, _ := q.must(registration(id, clusterID))
	epoch, alive = r.(*kmsg.BrokerRegistrationResponse).BrokerEpoch, new(atomic.Bool)
	heartbeat := &kmsg.BrokerHeartbeatRequest{BrokerID: id, BrokerEpoch: epoch, CurrentMetadataOffset: 1 << 40}
	q.must(heartbeat)
	alive.Store(true)
	q.repeat(func() {
		if alive.Load() {
			q.ask("p", heartbeat)
		}
	})
	return epoch, alive
}

func (q *quorum) topic(replicas ...int32) [16]byte {
	r, _ := q.must(&kmsg.CreateTopicsRequest{Topics: []kmsg.CreateTopicsRequestTopic{{
		Topic: "t", NumPartitions: -1, ReplicationFactor: -1, ReplicaAssignment: []kmsg.CreateTopicsRequestTopicReplicaAssignment{{Replicas: replicas}},
	}}})
	return r.(*kmsg.CreateTopicsResponse).Topics[0].TopicID
}

// startPrometheus starts a Prometheus with the rules, in which one minute is scaled to six seconds. It scrapes at the
// default interval of one minute. It discovers the pods, and takes the job's name from an annotation.
// It returns a function that returns the labels of a query's results.
func startPrometheus(t *testing.T) func(expr string) []map[string]string {
	dir, addr := t.TempDir(), loopback.Addr(t)
	rules, err := os.ReadFile("monitoring/alerts.yaml")
	require.NoError(t, err)
	scaled := regexp.MustCompile(`(\[|for: |offset )\d+[ms]`).ReplaceAllStringFunc(string(rules), func(s string) string {
		i := strings.IndexAny(s, "0123456789")
		d, _ := time.ParseDuration(s[i:])
		return fmt.Sprintf("%s%dms", s[:i], d.Milliseconds()/10)
	})
	label := func(source, target string) object {
		return object{"source_labels": []string{"__meta_kubernetes_" + source}, "target_label": target}
	}
	config, err := json.Marshal(object{
		"global": object{"scrape_interval": "6s", "evaluation_interval": "6s"}, "rule_files": []string{write(t, dir, "rules.yaml", scaled)},
		"scrape_configs": []object{{
			"job_name":              "pods",
			"kubernetes_sd_configs": []object{{"role": "pod", "kubeconfig_file": os.Getenv("KUBECONFIG")}},
			"relabel_configs": []object{
				{"source_labels": []string{"__meta_kubernetes_pod_container_port_name"}, "regex": "metrics", "action": "keep"},
				label("namespace", "namespace"), label("pod_name", "pod"), label("pod_annotation_job", "job"),
			},
		}},
	})
	require.NoError(t, err)
	start(t, "prometheus", "--config.file", write(t, dir, "config.yaml", string(config)), "--storage.tsdb.path", dir+"/data", "--web.listen-address", addr)
	return func(expr string) (labels []map[string]string) {
		var body struct {
			Data struct {
				Result []struct{ Metric map[string]string }
			}
		}
		if r, err := http.Get("http://" + addr + "/api/v1/query?query=" + url.QueryEscape(expr)); err == nil {
			json.NewDecoder(r.Body).Decode(&body) // decoding fails while Prometheus is starting
			r.Body.Close()
		}
		for _, r := range body.Data.Result {
			labels = append(labels, r.Metric)
		}
		return labels
	}
}

// TestAlerts triggers each alert in a separate release on real pods. Each must fire exactly the expected alerts.
func TestAlerts(t *testing.T) {
	testlevel.Require(t, testlevel.Release)
	if !inNamespaces(t, false, "prometheus") {
		return
	}
	k := startKubernetes(t, shortDNS)
	query := startPrometheus(t)
	eventually(t, "KraftdAbsent fires without any pod", func() bool { return len(query(`ALERTS{alertstate="firing", alertname="KraftdAbsent"}`)) == 1 })

	k.createLogins("logins", "p")
	k.createLogins("other-logins", "other")
	want, pods := map[string][]string{}, 0
	add := func(q *quorum, alerts ...string) *quorum {
		want[q.name], pods = alerts, pods+q.replicas
		return q
	}
	healthy := add(k.installQuorum("healthy", 3))
	minority := add(k.installQuorum("minority-down", 3), "Down", "VoterMissing")
	pending := add(k.installQuorum("one-pending", 3), "VoterMissing")
	majority := add(k.installQuorum("majority-down", 2), "Down", "NoLeader", "VoterMissing")
	isolated := add(k.installQuorum("voter-locked-out", 3), "ClientsRefused", "VoterMissing")
	absent := add(k.installQuorum("all-pending", 1), "Absent")
	add(k.installQuorum("split", 1), "SeveralLeaders")
	flapping := add(k.installQuorum("flapping", 1), "FrequentElections")
	slow := add(k.installQuorum("slow", 1, `config={"controller.quorum.append.linger.ms":1500}`), "SlowRequests")
	stranger := add(k.installQuorum("wrong-password", 1), "ClientsRefused")
	foreign := add(k.installQuorum("foreign-broker", 1), "BrokerRefused")
	fenced := add(k.installQuorum("broker-down", 1), "BrokerFenced")
	offline := add(k.installQuorum("replicas-down", 1), "BrokerFenced", "PartitionsOffline")
	unclean := add(k.installQuorum("unclean", 1, `config={"unclean.leader.election.enable":true}`), "BrokerFenced", "UncleanElection")
	eventually(t, "all pods are Ready and scraped, and no alert is pending", func() bool {
		for _, p := range k.polled() {
			if !p.ready() {
				return false
			}
		}
		return len(query("up == 1")) == pods && len(query("ALERTS")) == 0
	})
	began := time.Now()

	// Ordinary operation: a broker with a topic, one mistyped password, and a restart of the leader.
	healthy.broker(10)
	healthy.topic(10)
	healthy.ask("wrong", wire.DescribeQuorumRequest())
	_, leader := healthy.must(wire.DescribeQuorumRequest())
	healthy.restart(leader)

	k.installQuorum("split-twin", 1)
	add(k.installQuorum("empty", 1, "newCluster=false"), "NotVoting")
	run(t, "helm", "upgrade", isolated.name, "chart", "--reuse-values", "--set", "updateStrategy=OnDelete,sasl.secretName=other-logins")
	isolated.restart(0)
	k.withhold("-pending-")
	for _, q := range []*quorum{pending, absent} {
		k.remove("persistentvolumeclaims", "data-"+q.podName(0))
		k.remove("pods", q.podName(0))
	}
	minority.crash(0)
	majority.crash(0)
	slow.repeat(func() {
		slow.ask("p", &kmsg.AlterClientQuotasRequest{Entries: []kmsg.AlterClientQuotasRequestEntry{{
			Entity: []kmsg.AlterClientQuotasRequestEntryEntity{{Type: "user"}}, Ops: []kmsg.AlterClientQuotasRequestEntryOp{{Key: "producer_byte_rate", Value: float64(time.Now().Unix())}},
		}}})
	})
	stranger.repeat(func() { stranger.ask("wrong", wire.DescribeQuorumRequest()) })
	foreign.repeat(func() { foreign.ask("p", registration(10, "other")) })
	_, alive := fenced.broker(10)
	alive.Store(false)
	_, alive = offline.broker(10)
	offline.topic(10)
	alive.Store(false)
	epoch, alive := unclean.broker(10)
	unclean.broker(11)
	unclean.must(&kmsg.AlterPartitionRequest{BrokerID: 10, BrokerEpoch: epoch, Topics: []kmsg.AlterPartitionRequestTopic{{
		TopicID:    unclean.topic(10, 11),
		Partitions: []kmsg.AlterPartitionRequestTopicPartition{{NewEpochISR: []kmsg.AlterPartitionRequestTopicPartitionNewEpochISR{{BrokerID: 10, BrokerEpoch: epoch}}}},
	}}})
	alive.Store(false)
	for range 6 { // each pod has a new address, so Prometheus starts new series
		flapping.restart(0)
		eventually(t, "the new pod is scraped", func() bool {
			return len(query(fmt.Sprintf(`kafka_controller_kafkacontroller_activecontrollercount{instance="%s:9404"} == 1`, k.polled()[flapping.podName(0)].Status.PodIP))) == 1
		})
	}

	got := map[string][]string{}
	fired := func() (n int) {
		clear(got)
		for _, labels := range query(fmt.Sprintf(`count by (job, alertname) (count_over_time(ALERTS{alertstate="firing"}[%dms]))`, time.Since(began).Milliseconds())) {
			got[labels["job"]] = append(got[labels["job"]], strings.TrimPrefix(labels["alertname"], "Kraftd"))
			n++
		}
		return n
	}
	var all []string
	for _, alerts := range want {
		all = append(all, alerts...)
	}
	for deadline := time.Now().Add(2 * time.Minute); fired() < len(all) && time.Now().Before(deadline); {
		time.Sleep(time.Second)
	}
	time.Sleep(30 * time.Second) // wait for the longest "for" duration, during which an unexpected alert could still fire
	fired()
	for job, alerts := range want {
		t.Logf("%s: %v", job, got[job])
		assert.ElementsMatch(t, alerts, got[job], job)
	}
	all = append(all, "Impaired", "FilesRepaired", "CertificateExpiring") // see TestAlertsOnSamples
	slices.Sort(all)
	rules, err := os.ReadFile("monitoring/alerts.yaml")
	require.NoError(t, err)
	require.Len(t, slices.Compact(all), strings.Count(string(rules), "- alert:"), "each alert has a cause")

	var dashboard struct {
		Panels []struct{ Targets []struct{ Expr string } }
	}
	text, err := os.ReadFile("monitoring/dashboard.json")
	require.NoError(t, err)
	require.NoError(t, json.Unmarshal(text, &dashboard))
	for _, p := range dashboard.Panels {
		expr := strings.NewReplacer("$job", healthy.name, "$__rate_interval", "5m").Replace(p.Targets[0].Expr)
		assert.NotEmpty(t, query(expr), expr)
	}
}
