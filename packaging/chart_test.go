//go:build deploy

package packaging

import (
	"fmt"
	"net"
	"os/exec"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/quorate/quorate/impl/node/loopback"
	"github.com/quorate/quorate/internal/shared/tlstest"
)

const secured = "clusterId=chart,firstNodeId=100,tls.secretName=certificates,sasl.secretName=logins"

const recording = `config.quorate\.trace\.dir=/var/lib/kraftd/traces`

type apiServer struct{ url, authority string }

// startAPIServer starts an API server, and points KUBECONFIG at it. Its namespace kafka has the PodSecurity level
// "restricted" in the given mode.
func startAPIServer(t *testing.T, mode string) apiServer {
	dir, etcd, peer, api := t.TempDir(), "http://"+loopback.Addr(t), "http://"+loopback.Addr(t), loopback.Addr(t)
	_, port, _ := net.SplitHostPort(api)
	ca := tlstest.NewAuthority(t, "ca")
	key, chain := ca.Issue("api", "127.0.0.1")
	keyFile, certificate := write(t, dir, "key", key), write(t, dir, "certificate", chain)
	start(t, "etcd", "--data-dir", dir+"/etcd", "--unsafe-no-fsync", "--listen-client-urls", etcd, "--advertise-client-urls", etcd, "--listen-peer-urls", peer)
	server := start(t, "kube-apiserver", "--etcd-servers", etcd, "--bind-address=127.0.0.1", "--advertise-address=127.0.0.1", "--endpoint-reconciler-type=none", "--secure-port", port,
		"--tls-cert-file", certificate, "--tls-private-key-file", keyFile, "--token-auth-file", write(t, dir, "tokens", "test,test,1,system:masters\n"),
		"--service-account-key-file", certificate, "--service-account-signing-key-file", keyFile, "--service-account-issuer=test", "--service-cluster-ip-range=10.0.0.0/24",
		"--kubelet-preferred-address-types=InternalIP")
	t.Setenv("HOME", dir)
	t.Setenv("KUBECONFIG", write(t, dir, "kubeconfig", fmt.Sprintf(`{"apiVersion": "v1", "kind": "Config", "current-context": "c",
		"clusters": [{"name": "c", "cluster": {"server": "https://%s", "certificate-authority": %q}}], "users": [{"name": "u", "user": {"token": "test"}}],
		"contexts": [{"name": "c", "context": {"cluster": "c", "user": "u", "namespace": "kafka"}}]}`, api, write(t, dir, "ca", ca.PEM))))
	eventually(t, "the API server is ready", func() bool {
		require.NotContains(t, server.Output(), "command failed")
		return exec.Command("kubectl", "get", "--raw=/readyz").Run() == nil
	})
	run(t, "kubectl", "create", "namespace", "kafka")
	run(t, "kubectl", "label", "namespace", "kafka", "pod-security.kubernetes.io/"+mode+"=restricted")
	return apiServer{"https://" + api, ca.PEM}
}

// TestChartGivesRecordingsAKey checks that controllers which record share a key.
func TestChartGivesRecordingsAKey(t *testing.T) {
	const open = "clusterId=x,open=true"
	for values, want := range map[string]struct{ hasKey, isCreated bool }{
		"replicas=3": {},
		recording:    {true, true},
		"env[0].name=KAFKA_QUORATE_TRACE_FILE,env[0].value=/var/lib/kraftd/events": {true, true},
		recording + ",trace=null":                                {true, true},
		recording + ",trace.secretName=own":                      {true, false},
		recording + `,config.quorate\.trace\.key\.file=/own.key`: {true, false},
	} {
		out := run(t, "helm", "template", "q", "chart", "--set", open+","+values)
		require.Equal(t, want.hasKey, strings.Contains(out, "KAFKA_QUORATE_TRACE_KEY_FILE"), values)
		for _, part := range []string{"kind: Secret", `secretName: "q-kraftd-trace"`} {
			require.Equal(t, want.isCreated, strings.Contains(out, part), "%s: %s", values, part)
		}
		require.Equal(t, strings.Contains(out, "/etc/kraftd/trace/trace.key"), strings.Contains(out, "mountPath: /etc/kraftd/trace,"), values)
	}
}

// TestChartOnAPIServer installs and upgrades the chart in a namespace that admits only restricted pods. There is no
// kubelet, so no pod runs.
func TestChartOnAPIServer(t *testing.T) {
	t.Log(run(t, "helm", "lint", "--strict", "chart", "--set", secured))
	for values, refusal := range map[string]string{
		"open=false": "listener CONTROLLER would let any pod",
		"tls.secretName=s,tls.clientAuth=requested":               "listener CONTROLLER would let any pod",
		"tls.secretName=s,tls.clientAuth=requested,open=true":     "set tls.clientAuth to required or none",
		"sasl.secretName=s,sasl.mechanisms={PLAIN,SCRAM-SHA-512}": "every SCRAM user",
	} {
		out, err := exec.Command("helm", "template", "q", "chart", "--set", "clusterId=x,"+values).CombinedOutput()
		require.Error(t, err, values)
		require.Contains(t, string(out), refusal)
	}
	startAPIServer(t, "warn")

	for _, args := range [][]string{{"--set", "clusterId=x,open=true,antiAffinity=preferred," + recording}, {"--set", secured + ",tls.passwordKey=password,trace.secretName=key", "--is-upgrade"}} {
		manifest := write(t, t.TempDir(), "manifest.yaml", run(t, "helm", append([]string{"template", "q", "chart"}, args...)...))
		t.Log(run(t, "kubectl", "apply", "--dry-run=server", "--validate=strict", "--warnings-as-errors", "-f", manifest))
	}
	state := func() string {
		return run(t, "kubectl", "get", "configmap/q-kraftd-quorum", "statefulset/q-kraftd", "-o",
			"jsonpath={.items[0].data.KAFKA_QUORATE_FORMAT} {.items[1].spec.replicas} {.items[1].spec.template}")
	}
	notes := run(t, "helm", "install", "q", "chart", "--set", secured+","+recording)
	traceKey := func() string { return run(t, "kubectl", "get", "secret/q-kraftd-trace", "-o", "jsonpath={.data}") }
	firstKey := traceKey()
	template, ok := strings.CutPrefix(state(), "bootstrap 3 ")
	require.True(t, ok)
	_, step, ok := strings.Cut(strings.ReplaceAll(notes, "CHART", "chart"), "  helm ")
	require.True(t, ok, notes)
	require.NotContains(t, run(t, "helm", strings.Fields(step)...), "helm upgrade")
	require.Equal(t, "auto 3 "+template, state(), "the step in the notes restarts no pod")
	run(t, "helm", "rollback", "q", "1") // any other upgrade must switch creation off too
	run(t, "helm", "upgrade", "q", "chart", "--reuse-values", "--set", "replicas=5")
	require.Equal(t, "auto 5 "+template, state(), "scaling restarts no pod")
	require.Equal(t, firstKey, traceKey())
	// The job that removes the voters never runs here, so the pods must stay.
	require.Error(t, exec.Command("helm", "upgrade", "q", "chart", "--reuse-values", "--set", "replicas=3", "--timeout=2s").Run())
	require.Contains(t, run(t, "kubectl", "get", "job/q-kraftd-scale-down", "-o", "yaml"), "--controller-ids=100,101,102\n")
	require.Equal(t, "auto 5 "+template, state())
	out, _ := exec.Command("helm", "upgrade", "q", "chart", "--reuse-values", "--set", "firstNodeId=0").CombinedOutput()
	require.Contains(t, string(out), "firstNodeId cannot change")
	run(t, "helm", "rollback", "q", "1")
	require.Equal(t, "auto", run(t, "kubectl", "get", "configmap/q-kraftd-format", "-o", "jsonpath={.data.KAFKA_QUORATE_FORMAT}"))

	// The pods of a second release exist only as objects, whose readiness the test sets.
	run(t, "kubectl", "create", "serviceaccount", "default")
	run(t, "helm", "install", "r", "chart", "--set", "clusterId=x,open=true")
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
