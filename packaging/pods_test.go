//go:build deploy && linux

package packaging

import (
	"cmp"
	"fmt"
	"maps"
	"math/rand/v2"
	"net"
	"net/http"
	"os"
	"os/exec"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/quorate/quorate/impl/sasl"
	"github.com/quorate/quorate/impl/ssl"
	"github.com/quorate/quorate/internal/node/client"
	"github.com/quorate/quorate/internal/shared/testlevel"
	"github.com/quorate/quorate/internal/shared/tlstest"
)

const (
	clusterID = "4L6g3nShT-eMCtK--X86sw"
	podValues = "clusterId=" + clusterID + ",open=true,releaseVersion=4.0,antiAffinity=preferred,image.repository=local/kraftd,image.pullPolicy=Never"
)

// release is the chart on real pods. Its operations follow docs/containers.md, and wait for nothing but Ready.
type release struct {
	*kubernetes
	writer   *writer
	replicas int
	upgrades int
}

func podName(id int) string { return fmt.Sprint("q-kraftd-", id) }

// awaitReady waits until the rollout has finished and all pods are Ready.
func (r *release) awaitReady() {
	r.Helper()
	eventually(r.T, "all pods are Ready", func() bool {
		var set struct {
			Metadata struct{ Generation int }
			Status   struct{ ObservedGeneration, UpdatedReplicas, ReadyReplicas, Replicas int }
		}
		r.call("GET", "/apis/apps/v1/namespaces/kafka/statefulsets/q-kraftd", nil, &set)
		s, pods := set.Status, r.list("pods")
		for id := range r.replicas {
			if !pods[podName(id)].ready() {
				return false
			}
		}
		return s.ObservedGeneration == set.Metadata.Generation && s.UpdatedReplicas == r.replicas && s.ReadyReplicas == r.replicas && s.Replicas == r.replicas
	})
}

// do runs an operation, waits for Ready, and checks that every volume has all acknowledged writes.
func (r *release) do(name string, operation func()) {
	r.Helper()
	began := time.Now()
	operation()
	r.awaitReady()
	took := time.Since(began)
	acked, gap := r.writer.gap()
	claims := r.list("persistentvolumeclaims")
	for id := range r.replicas {
		r.writer.requireStored(r.volume(claims["data-"+podName(id)])+"/data", acked)
	}
	for name, p := range r.list("pods") {
		for _, c := range p.Status.ContainerStatuses {
			assert.Zero(r, c.RestartCount, "%s has restarted", name)
		}
	}
	if !strings.HasSuffix(name, "delete all pods") {
		assert.Less(r, gap, 15*time.Second, "%s: the quorum was down for longer than an election can explain", name)
	}
	r.Logf("%s %-30s took %3.0f s; longest wait for a write %4.1f s; %d writes on each volume", began.Format(time.TimeOnly), name, took.Seconds(), gap.Seconds(), acked)
}

func (r *release) helmUpgrade(args ...string) *exec.Cmd {
	return exec.Command("helm", append([]string{"upgrade", "q", "chart", "--reuse-values"}, args...)...)
}

func (r *release) change(args ...string) {
	r.Helper()
	run(r.T, "helm", r.helmUpgrade(args...).Args[1:]...)
}

// newSettings returns arguments that restart all pods.
func (r *release) newSettings() []string {
	r.upgrades++
	return []string{"--set-string", fmt.Sprint("podAnnotations.upgrade=", r.upgrades)}
}

func (r *release) upgrade() { r.change(r.newSettings()...) }

func (r *release) replaceVolume(id int) {
	r.remove("persistentvolumeclaims", "data-"+podName(id))
	r.remove("pods", podName(id))
}

func (r *release) replaceVolumes() {
	for id := range r.replicas {
		r.replaceVolume(id)
		r.awaitReady()
	}
}

func (r *release) evict(id int) int {
	return r.call("POST", inKafka+"pods/"+podName(id)+"/eviction", object{"apiVersion": "policy/v1", "kind": "Eviction", "metadata": object{"name": podName(id)}}, nil)
}

// drain evicts all pods as fast as the disruption budget allows.
func (r *release) drain() {
	for id := range r.replicas {
		eventually(r.T, "the eviction is allowed", func() bool { return r.evict(id) == http.StatusCreated })
	}
}

// drainAtOnce evicts all pods concurrently, as drains of all machines do.
func (r *release) drainAtOnce() {
	pending := r.list("pods")
	eventually(r.T, "all evictions are allowed", func() bool {
		var evictions sync.WaitGroup
		codes := make([]int, r.replicas)
		for id := range r.replicas {
			if _, ok := pending[podName(id)]; ok {
				evictions.Go(func() { codes[id] = r.evict(id) })
			}
		}
		evictions.Wait()
		for id, code := range codes {
			if code == http.StatusCreated {
				delete(pending, podName(id))
			}
		}
		var down []string
		for id, pods := 0, r.list("pods"); id < r.replicas; id++ {
			if !pods[podName(id)].ready() {
				down = append(down, podName(id))
			}
		}
		require.LessOrEqual(r, len(down), 1, "not Ready: %v", down)
		return len(pending) == 0
	})
}

// signal sends a signal to the container of a pod.
func (r *release) signal(id int, signal string) {
	container := strings.TrimPrefix(r.list("pods")[podName(id)].Status.ContainerStatuses[0].ContainerID, "containerd://")
	run(r.T, "ctr", "--namespace=k8s.io", "tasks", "kill", "--signal", signal, container)
}

// mistype upgrades with a value that stops the first new pod, and restarts the container of each old pod in turn.
// The quorum must return each time. The corrected upgrade then replaces all pods.
func (r *release) mistype() {
	const key = `config.controller\.quorum\.fetch\.timeout\.ms=`
	restarts := func(id int) int {
		for _, c := range r.list("pods")[podName(id)].Status.ContainerStatuses {
			return c.RestartCount
		}
		return 0
	}
	r.change("--set", "image.tag=current", "--set-string", key+"5s")
	eventually(r.T, "the new pod fails", func() bool { return restarts(r.replicas-1) > 0 })
	for id := range r.replicas - 1 {
		r.signal(id, "SIGKILL")
		eventually(r.T, "the old container restarts", func() bool { return restarts(id) > 0 })
		_, gap := r.writer.gap()
		r.Logf("writes resume %.1f s after the container of %s was killed", gap.Seconds(), podName(id))
		eventually(r.T, "the old pod is Ready", func() bool { return r.list("pods")[podName(id)].ready() })
	}
	r.change(append(r.newSettings(), "--set-string", key+"2000")...)
}

// repairOnDelete gives one pod new values, and then the others.
func (r *release) repairOnDelete() {
	values := append(r.newSettings(), "--set", "image.tag=current,updateStrategy=OnDelete")
	if out, err := r.helmUpgrade(values...).CombinedOutput(); err != nil {
		remedy := regexp.MustCompile(`(?m)^Error: .*(kubectl patch .*')`).FindSubmatch(out)
		require.NotNil(r, remedy, "%s", out)
		run(r.T, "sh", "-c", string(remedy[1]))
		r.change(values...)
	}
	old := r.list("pods")[podName(0)]
	r.remove("pods", podName(0))
	eventually(r.T, "the repaired pod is Ready", func() bool {
		p := r.list("pods")[podName(0)]
		return p.ready() && p.Metadata.UID != old.Metadata.UID
	})
	r.change("--set", "updateStrategy=RollingUpdate")
}

// freeze stops each pod in turn for longer than the fetch timeout, which causes at least one election. The other
// pods must stay Ready, or a drain could evict them.
func (r *release) freeze() {
	for id := range r.replicas {
		before := r.list("pods")
		for _, signal := range []string{"SIGSTOP", "SIGCONT"} {
			r.signal(id, signal)
			time.Sleep(6 * time.Second)
		}
		r.awaitReady()
		for name, p := range r.list("pods") {
			if name != podName(id) {
				assert.Equal(r, before[name].Status.Conditions, p.Status.Conditions, "%s while %s was frozen", name, podName(id))
			}
		}
	}
}

func (r *release) upgradeWithPendingPod() {
	r.withhold("data-" + podName(0))
	r.replaceVolume(0)
	eventually(r.T, "pod 0 is Pending", func() bool { return r.list("pods")[podName(0)].Status.Phase == "Pending" })
	eventually(r.T, "the others are Ready", func() bool { p := r.list("pods"); return p[podName(1)].ready() && p[podName(2)].ready() })
	out, _ := r.helmUpgrade(r.newSettings()...).CombinedOutput()
	require.Contains(r, string(out), podName(0)+" is not ready")
	require.Equal(r, http.StatusTooManyRequests, r.evict(2))
	r.withhold("")
}

func (r *release) scale(replicas int) {
	r.change("--set", fmt.Sprint("replicas=", replicas))
	r.replicas = replicas
	r.awaitReady()
}

func (r *release) deleteAll() {
	for id := range r.replicas {
		r.remove("pods", podName(id))
	}
}

// secure switches on TLS and SASL.
func (r *release) secure() {
	r.createLogins("logins", "p")
	const old, secure = `{"name":"CONTROLLER","port":9093,"protocol":"PLAINTEXT"}`, `{"name":"SECURE","port":9094}`
	for _, values := range []string{
		`tls.secretName="certificates",sasl.secretName="logins",listeners=[` + old + "," + secure + "]",
		"listeners=[" + secure + "," + old + "]",
		"listeners=[" + secure + `],config={"super.users":"User:c"}`,
	} {
		r.change("--set-json", values)
		r.awaitReady()
	}
	for name, p := range r.list("pods") {
		_, err := net.DialTimeout("tcp", p.Status.PodIP+":9093", time.Minute)
		require.ErrorIs(r, err, syscall.ECONNREFUSED, "the PLAINTEXT port of %s", name)
	}
}

// login returns the login of the user that createLogins defines.
func login(password string) sasl.Login {
	return sasl.Login{Mechanism: sasl.Plain, Username: "c", Password: password}
}

func (k *kubernetes) createLogins(secret, password string) {
	run(k.T, "kubectl", "create", "secret", "generic", secret, fmt.Sprintf(
		`--from-literal=jaas.conf=KafkaServer { org.apache.kafka.common.security.plain.PlainLoginModule required username="c" password=%q user_c=%[1]q; };`, password))
}

// createCertificates creates the secret "certificates", and returns a client's keys.
func (r *release) createCertificates() *ssl.TLS {
	ca := tlstest.NewAuthority(r, "ca")
	key, chain := ca.Issue("controller", "*.q-kraftd.kafka.svc.cluster.local")
	keys, err := ssl.New(ssl.Config{Key: key, Chain: chain, Authorities: ca.PEM, AnyHost: true})
	require.NoError(r, err)
	run(r.T, "kubectl", "create", "secret", "generic", "certificates", "--from-literal=tls-combined.pem="+key+chain, "--from-literal=ca.crt="+ca.PEM)
	return keys
}

// TestPods runs the chart on a kubelet, under PodSecurity "restricted", while a client writes. It installs with TLS
// and a late volume, and then loses volumes. Below the release level, it waits less, and freezes no pod.
func TestPods(t *testing.T) {
	if !inNamespaces(t, false) {
		return
	}
	dnsSeconds, delay := usualDNS, 70*time.Second // longer than Kafka's controller would wait
	if !testlevel.AtLeast(testlevel.Release) {
		dnsSeconds, delay = shortDNS, 0
	}
	r := &release{kubernetes: startKubernetes(t, dnsSeconds), replicas: 3}
	keys := r.createCertificates()
	r.withhold("data-" + podName(2))
	run(t, "helm", "install", "q", "chart", "--set", fmt.Sprint(podValues, ",image.tag=current,tls.secretName=certificates,dnsCacheSeconds=", dnsSeconds))
	eventually(t, "two pods run", func() bool {
		pods := r.list("pods")
		return pods[podName(0)].Status.Phase == "Running" && pods[podName(1)].Status.Phase == "Running"
	})
	time.Sleep(delay)
	r.withhold("")
	r.awaitReady()
	r.writer = startWriter(r.kubernetes, map[string]client.Dialer{":9093": {TLS: keys}})
	r.do("install with a late volume", func() {})
	r.do("upgrade with a pod Pending", r.upgradeWithPendingPod)
	r.do("replace all volumes", r.replaceVolumes)
	if testlevel.AtLeast(testlevel.Release) {
		r.do("freeze each pod", r.freeze)
	}
}

// TestPodMistakes begins with the released chart. It repairs a pod, rolls back, and mistypes a value while the old
// pods are those of either chart. Then it drains all pods at once, twenty times.
func TestPodMistakes(t *testing.T) {
	testlevel.Require(t, testlevel.Release) // it takes half an hour
	if !inNamespaces(t, true) {
		return
	}
	r := &release{kubernetes: startKubernetes(t, shortDNS), replicas: 3}
	run(t, "helm", "install", "q", "released-chart", "--set", fmt.Sprint(podValues, ",image.tag=released,dnsCacheSeconds=", shortDNS))
	r.awaitReady()
	r.writer = startWriter(r.kubernetes, map[string]client.Dialer{":9093": {}})
	r.do("repair with OnDelete", r.repairOnDelete)
	r.do("roll back to the released chart", func() { run(t, "helm", "rollback", "q", "1") })
	r.do("mistype on the released chart", r.mistype)
	r.do("mistype on this chart", r.mistype)
	for i := range 20 {
		r.do(fmt.Sprint(i+1, ": drain all at once"), r.drainAtOnce)
	}
}

// TestPodOperations begins with the released chart, and runs every operation. Then it runs OPERATIONS more, in an
// order that SEED selects.
func TestPodOperations(t *testing.T) {
	testlevel.RequireUnlessSet(t, testlevel.Release, "OPERATIONS", "SEED")
	operations, err := strconv.Atoi(cmp.Or(os.Getenv("OPERATIONS"), "30"))
	require.NoError(t, err)
	seed, err := strconv.ParseUint(cmp.Or(os.Getenv("SEED"), "1"), 10, 64)
	require.NoError(t, err)
	if !inNamespaces(t, true) {
		return
	}
	r := &release{kubernetes: startKubernetes(t, usualDNS), replicas: 3}
	run(t, "helm", "install", "q", "released-chart", "--set", podValues+",image.tag=released")
	r.awaitReady()
	r.writer = startWriter(r.kubernetes, map[string]client.Dialer{":9093": {}, ":9094": {TLS: r.createCertificates(), Login: login("p")}})
	r.withBroker(func() { r.do("upgrade the released chart", func() { r.change("--set", "image.tag=current") }) })
	all := map[string]func(){
		"upgrade": r.upgrade, "upgrade with a pod Pending": r.upgradeWithPendingPod, "drain": r.drain, "delete all pods": r.deleteAll,
		"replace all volumes": r.replaceVolumes, "scale to 5 and back": func() { r.scale(5); r.scale(3) },
	}
	names := slices.Sorted(maps.Keys(all))
	for _, name := range names {
		r.do(name, all[name])
	}
	r.do("shorten the DNS cache", func() {
		r.cacheDNS(shortDNS)
		r.change("--set", fmt.Sprint("dnsCacheSeconds=", shortDNS))
	})
	r.do("switch on TLS and SASL", r.secure)
	random := rand.New(rand.NewPCG(seed, 0))
	for i := range operations {
		name := names[random.IntN(len(names))]
		r.do(fmt.Sprint(i+1, ": ", name), all[name])
	}
}
