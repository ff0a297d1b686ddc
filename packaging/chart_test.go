//go:build deploy

package packaging

import (
	"fmt"
	"io"
	"maps"
	"net"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
	"go.yaml.in/yaml/v3"

	"github.com/quorate/quorate/impl/node/loopback"
	"github.com/quorate/quorate/impl/node/tlstest"
)

const secured = "clusterId=chart,firstNodeId=100,tls.secretName=certificates,sasl.secretName=logins"

// TestChartOnAPIServer installs and upgrades the chart in a namespace that admits only restricted pods. There is no
// kubelet, so no pod runs.
func TestChartOnAPIServer(t *testing.T) {
	t.Log(run(t, "helm", "lint", "--strict", "chart", "--set", secured))
	dir, etcd, peer, api := t.TempDir(), "http://"+loopback.Addr(t), "http://"+loopback.Addr(t), loopback.Addr(t)
	_, port, _ := net.SplitHostPort(api)
	ca := tlstest.NewAuthority(t, "ca")
	key, chain := ca.Issue("api", "127.0.0.1")
	keyFile, certificate := write(t, dir, "key", key), write(t, dir, "certificate", chain)
	start(t, nil, "etcd", "--data-dir", dir+"/etcd", "--unsafe-no-fsync", "--listen-client-urls", etcd, "--advertise-client-urls", etcd, "--listen-peer-urls", peer)
	server := start(t, nil, "kube-apiserver", "--etcd-servers", etcd, "--bind-address=127.0.0.1", "--advertise-address=127.0.0.1", "--endpoint-reconciler-type=none", "--secure-port", port,
		"--tls-cert-file", certificate, "--tls-private-key-file", keyFile, "--token-auth-file", write(t, dir, "tokens", "test,test,1,system:masters\n"),
		"--service-account-key-file", certificate, "--service-account-signing-key-file", keyFile, "--service-account-issuer=test", "--service-cluster-ip-range=10.0.0.0/24")
	t.Setenv("HOME", dir)
	t.Setenv("KUBECONFIG", write(t, dir, "kubeconfig", fmt.Sprintf(`{"apiVersion": "v1", "kind": "Config", "current-context": "c",
		"clusters": [{"name": "c", "cluster": {"server": "https://%s", "certificate-authority": %q}}], "users": [{"name": "u", "user": {"token": "test"}}],
		"contexts": [{"name": "c", "context": {"cluster": "c", "user": "u", "namespace": "kafka"}}]}`, api, write(t, dir, "ca", ca.PEM))))
	eventually(t, "the API server is ready", func() bool {
		require.NotContains(t, server.output(), "command failed")
		return exec.Command("kubectl", "get", "--raw=/readyz").Run() == nil
	})
	run(t, "kubectl", "create", "namespace", "kafka")
	run(t, "kubectl", "label", "namespace", "kafka", "pod-security.kubernetes.io/warn=restricted")

	for _, args := range [][]string{{"--set", "clusterId=x,antiAffinity=preferred"}, {"--set", secured + ",tls.passwordKey=password", "--is-upgrade"}} {
		manifest := write(t, dir, "manifest.yaml", run(t, "helm", append([]string{"template", "q", "chart"}, args...)...))
		t.Log(run(t, "kubectl", "apply", "--dry-run=server", "--validate=strict", "--warnings-as-errors", "-f", manifest))
	}
	state := func() string {
		return run(t, "kubectl", "get", "configmap/q-kraftd", "statefulset/q-kraftd", "-o",
			"jsonpath={.items[0].data.KAFKA_QUORATE_FORMAT} {.items[1].spec.replicas} {.items[1].spec.template.metadata.annotations.checksum/settings}")
	}
	run(t, "helm", "install", "q", "chart", "--set", secured)
	checksum, ok := strings.CutPrefix(state(), "bootstrap 3 ")
	require.True(t, ok)
	run(t, "helm", "upgrade", "q", "chart", "--reuse-values", "--set", "replicas=5")
	require.Equal(t, "auto 5 "+checksum, state(), "scaling restarts no pod")
	// The job that removes the voters never runs here, so the pods must stay.
	require.Error(t, exec.Command("helm", "upgrade", "q", "chart", "--reuse-values", "--set", "replicas=3", "--timeout=2s").Run())
	require.Contains(t, run(t, "kubectl", "get", "job/q-kraftd-scale-down", "-o", "yaml"), "--controller-ids=100,101,102\n")
	require.Equal(t, "auto 5 "+checksum, state())
	out, _ := exec.Command("helm", "upgrade", "q", "chart", "--reuse-values", "--set", "firstNodeId=0").CombinedOutput()
	require.Contains(t, string(out), "firstNodeId cannot change")

	// The pods of a second release exist only as objects, whose readiness the test sets.
	run(t, "kubectl", "create", "serviceaccount", "default")
	run(t, "helm", "install", "r", "chart", "--set", "clusterId=x")
	for id := range 3 {
		run(t, "kubectl", "run", fmt.Sprint("r-kraftd-", id), "--image=none")
	}
	const both = `listeners=[{"name":"CONTROLLER","port":9093,"protocol":"PLAINTEXT"},{"name":"SECURE","port":9094}]`
	for _, c := range []struct{ ready, values, refusal string }{
		{"111", `image.tag="2"`, ""},
		{"011", `image.tag="2"`, "r-kraftd-0 is not ready"},
		{"101", `image.tag="2"`, "r-kraftd-1 is not ready"},
		{"110", `image.tag="2"`, ""}, // the rollout begins with the pod that is down
		{"000", `image.tag="2"`, ""},
		{"011", `replicas=5`, ""},
		{"011", `image.tag="2",updateStrategy="OnDelete"`, ""},
		{"111", `sasl.secretName="s"`, "cannot change from listener CONTROLLER://:9093 (PLAINTEXT) to CONTROLLER://:9093 (SASL_PLAINTEXT)"},
		{"111", `ports.controller=9000`, "cannot change from listener"},
		{"111", `sasl.secretName="s",` + both, ""},
		{"110", `sasl.secretName="s",` + both, "before the previous rollout has finished"},
	} {
		for id, ready := range c.ready {
			run(t, "kubectl", "patch", "pod", fmt.Sprint("r-kraftd-", id), "--subresource=status", "-p",
				fmt.Sprintf(`{"status": {"conditions": [{"type": "Ready", "status": %q}]}}`, map[rune]string{'0': "False", '1': "True"}[ready]))
		}
		run(t, "kubectl", "patch", "statefulset/r-kraftd", "--subresource=status", "-p",
			fmt.Sprintf(`{"status": {"replicas": 3, "updatedReplicas": 3, "readyReplicas": %d}}`, strings.Count(c.ready, "1")))
		out, err := exec.Command("helm", "upgrade", "r", "chart", "--reuse-values", "--dry-run=server", "--set-json", c.values).CombinedOutput()
		require.Equal(t, c.refusal != "", err != nil, "%v: %s", c, out)
		require.Contains(t, string(out), c.refusal)
	}
}

// object holds the fields of a rendered Kubernetes object that a kubelet would use.
type object struct {
	Kind string
	Data map[string]string
	Spec struct {
		Template struct {
			Spec struct{ Containers []container }
		}
	}
}

type container struct {
	Args []string
	Env  []struct {
		Name, Value string
		ValueFrom   struct {
			FieldRef struct {
				FieldPath string `yaml:"fieldPath"`
			} `yaml:"fieldRef"`
		} `yaml:"valueFrom"`
	}
	VolumeMounts []struct {
		Name      string
		MountPath string `yaml:"mountPath"`
	} `yaml:"volumeMounts"`
	ReadinessProbe struct {
		HTTPGet struct{ Path string } `yaml:"httpGet"`
	} `yaml:"readinessProbe"`
}

// release runs the chart's containers as local processes. Host names and ports become loopback addresses, and
// mounts become directories.
type release struct {
	*testing.T
	dir            string
	objects        map[string]object // by kind
	addrs, metrics map[int]string    // by node id
	pods           map[int]*process
}

func (r *release) render(args ...string) {
	r.objects = map[string]object{}
	for d := yaml.NewDecoder(strings.NewReader(run(r.T, "helm", append([]string{"template", "q", "chart", "--set", secured}, args...)...))); ; {
		var o object
		err := d.Decode(&o)
		if err == io.EOF {
			return
		}
		require.NoError(r, err)
		r.objects[o.Kind] = o
	}
}

func (r *release) container(kind string) container {
	return r.objects[kind].Spec.Template.Spec.Containers[0]
}

func (r *release) volume(id int) string { return filepath.Join(r.dir, fmt.Sprint("data-", id)) }

// command returns the variables and arguments of a container in the pod with the given index.
func (r *release) command(kind string, id int) (environ, args []string) {
	c, name := r.container(kind), fmt.Sprint("q-kraftd-", id)
	local := []string{"CONTROLLER://:9093", "CONTROLLER://" + r.addrs[id], ":9404", r.metrics[id]}
	for id, addr := range r.addrs {
		local = append(local, fmt.Sprintf("q-kraftd-%d.q-kraftd.default.svc.cluster.local:9093", id), addr)
	}
	for _, m := range c.VolumeMounts {
		local = append(local, m.MountPath, map[bool]string{true: r.volume(id), false: filepath.Join(r.dir, m.Name)}[m.Name == "data"])
	}
	variables := maps.Clone(r.objects["ConfigMap"].Data)
	fields := map[string]string{"metadata.name": name, "metadata.labels['apps.kubernetes.io/pod-index']": fmt.Sprint(id)}
	for _, e := range c.Env {
		variables[e.Name] = fields[e.ValueFrom.FieldRef.FieldPath] + strings.ReplaceAll(e.Value, "$(POD_NAME)", variables["POD_NAME"])
	}
	replacer := strings.NewReplacer(local...)
	for name, value := range variables {
		environ = append(environ, name+"="+replacer.Replace(value))
	}
	for _, arg := range c.Args {
		args = append(args, replacer.Replace(arg))
	}
	return environ, args
}

func (r *release) start(ids ...int) {
	for _, id := range ids {
		environ, args := r.command("StatefulSet", id)
		r.pods[id] = start(r.T, environ, kraftd, args...)
	}
}

func (r *release) stop(ids ...int) {
	for _, id := range ids {
		r.pods[id].kill()
		delete(r.pods, id)
	}
}

// await waits until the running pods are ready, and are exactly the voters, with their current volumes.
func (r *release) await(step string) {
	r.Helper()
	ids := slices.Sorted(maps.Keys(r.pods))
	var table []byte
	eventually(r.T, step, func() bool {
		describe := exec.Command(kraftd, "quorum", "describe", "--replication", "--bootstrap-controller", r.addrs[ids[0]])
		describe.Env, _ = r.command("StatefulSet", ids[0]) // as with kubectl exec
		table, _ = describe.Output()
		return len(regexp.MustCompile(`Leader|Follower`).FindAll(table, -1)) == len(ids) && !slices.ContainsFunc(ids, func(id int) bool {
			meta, _ := os.ReadFile(r.volume(id) + "/data/meta.properties")
			_, directory, _ := strings.Cut(string(meta), "directory.id=")
			response, err := http.Get("http://" + r.metrics[id] + r.container("StatefulSet").ReadinessProbe.HTTPGet.Path)
			return err != nil || response.Body.Close() != nil || response.StatusCode != http.StatusOK || len(directory) < 22 ||
				!regexp.MustCompile(directory[:22]+`\s+\d+\s+0\s.*(Leader|Follower)`).Match(table)
		})
	})
	r.Logf("%s:\n%s", step, table)
}

func TestChartAsProcesses(t *testing.T) {
	r := &release{T: t, dir: t.TempDir(), addrs: map[int]string{}, metrics: map[int]string{}, pods: map[int]*process{}}
	for id := 100; id < 105; id++ {
		r.addrs[id], r.metrics[id] = loopback.Addr(t), loopback.Addr(t)
	}
	ca := tlstest.NewAuthority(t, "ca")
	key, chain := ca.Issue("controller", "127.0.0.1")
	write(t, r.dir+"/tls", "tls-combined.pem", key+chain)
	write(t, r.dir+"/tls", "ca.crt", ca.PEM)
	write(t, r.dir+"/sasl", "jaas.conf", `KafkaServer { org.apache.kafka.common.security.plain.PlainLoginModule required username="c" password="p" user_c="p"; };`)

	r.render()
	r.start(100, 101, 102)
	r.await("installed")

	// Even with the initial installation's settings, the first pod does not start a second quorum.
	r.stop(100, 101, 102)
	require.NoError(t, os.RemoveAll(r.volume(100)))
	r.start(100)
	eventually(t, "it waits for the others", func() bool { return strings.Contains(r.pods[100].output(), "the directory is empty: waiting") })
	require.NoDirExists(t, r.volume(100))
	r.start(101, 102)
	r.await("the first volume was replaced while the others were down")

	r.render("--is-upgrade", "--set", "replicas=5")
	r.start(103, 104)
	r.await("scaled up")

	r.stop(100)
	require.NoError(t, os.RemoveAll(r.volume(100)))
	r.start(100)
	r.await("the first volume was replaced")

	r.render("--is-upgrade", "--set", "replicas=1")
	environ, args := r.command("Job", 100)
	job := start(t, environ, kraftd, args...)
	<-job.exited
	require.True(t, job.ProcessState.Success())
	t.Log(job.output())
	r.stop(101, 102, 103, 104)
	r.await("scaled down")

	r.render("--is-upgrade", "--set", "replicas=3")
	r.start(101, 102)
	r.await("scaled up, on the old volumes")
}
