//go:build deploy && linux

package packaging

import (
	"bytes"
	"crypto/tls"
	"crypto/x509"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/quorate/quorate/internal/shared/launch"
)

const (
	nodeName = "node"
	nodeIP   = "10.88.0.1"
	inKafka  = "/api/v1/namespaces/kafka/"

	// Clusters cache names for usualDNS seconds. With shortDNS, pods are Ready sooner, and their probe matters more.
	usualDNS, shortDNS = 30, 5
)

type object = map[string]any

// kubernetes is a cluster of one node, in the namespaces of this process. It has no route out, and pulls no image.
type kubernetes struct {
	*testing.T
	apiServer
	dir    string
	client http.Client
	dns    *launch.Process

	mu       sync.Mutex
	withheld string         // selects the claims that get no volume; guarded by mu
	pods     map[string]pod // by name, as of the last poll; guarded by mu
}

// pod holds the fields that the tests read of a pod or a volume claim.
type pod struct {
	Metadata struct {
		Name, UID, DeletionTimestamp string
	}
	Status struct {
		Phase, PodIP      string
		Conditions        []struct{ Type, Status, LastTransitionTime string }
		ContainerStatuses []struct {
			RestartCount int
			ContainerID  string
		}
	}
}

func (p pod) ready() bool {
	for _, c := range p.Status.Conditions {
		if c.Type == "Ready" {
			return c.Status == "True" && p.Metadata.DeletionTimestamp == ""
		}
	}
	return false
}

func startKubernetes(t *testing.T, dnsSeconds int) *kubernetes {
	dir := os.Getenv("HOME")
	require.NoError(t, os.Chmod(dir, 0o755))
	require.NoError(t, syscall.Sethostname([]byte(nodeName)))
	run(t, "sh", "-ec", `mount --make-rprivate /; mount --make-rshared /; mount -t proc proc /proc
		for d in /run /var/lib /var/log /usr/libexec; do mount -t tmpfs tmpfs $d; done
		for d in /sys/fs/cgroup /sys/fs/cgroup/*; do if mountpoint -q $d; then mount -o remount,bind,ro $d; fi; done
		mount --bind $0 /etc/resolv.conf
		ip link set lo up; ip link add name pods type bridge; ip link set pods address 02:00:00:00:00:01; ip address add $1/16 dev pods; ip link set pods up`,
		write(t, dir, "resolv.conf", "nameserver "+nodeIP+"\n"), nodeIP)
	write(t, dir+"/cni", "pods.conflist", `{"cniVersion": "0.4.0", "name": "pods", "plugins": [{"type": "bridge", "bridge": "pods",
		"ipam": {"type": "host-local", "subnet": "10.88.0.0/16", "gateway": "`+nodeIP+`"}}]}`)
	start(t, "containerd", "--config", write(t, dir, "containerd.toml", fmt.Sprintf(`version = 2
		disabled_plugins = ["io.containerd.internal.v1.opt"]
		[plugins."io.containerd.grpc.v1.cri"]
		sandbox_image = "docker.io/local/kraftd:pause"
		disable_cgroup = true
		disable_apparmor = true
		restrict_oom_score_adj = true
		disable_hugetlb_controller = true
		containerd.snapshotter = "native"
		cni.bin_dir = %q
		cni.conf_dir = %q`, cniDir(), dir+"/cni")))

	k := &kubernetes{T: t, apiServer: startAPIServer(t, "enforce"), dir: dir}
	roots := x509.NewCertPool()
	roots.AppendCertsFromPEM([]byte(k.authority))
	k.client = http.Client{Transport: &http.Transport{TLSClientConfig: &tls.Config{RootCAs: roots}}, Timeout: time.Minute}
	images, _ := filepath.Glob(dir + "/*.tar")
	for _, image := range images {
		run(t, "ctr", "--namespace=k8s.io", "images", "import", "--snapshotter=native", image)
	}
	config := "--kubeconfig=" + os.Getenv("KUBECONFIG")
	start(t, "kube-controller-manager", config, "--leader-elect=false", "--secure-port=0", "--node-monitor-grace-period=1h", "--pvclaimbinder-sync-period=2s",
		"--controllers=statefulset,job,disruption,endpointslice,serviceaccount,garbagecollector,nodelifecycle,persistentvolume-binder,pvc-protection")
	start(t, "kube-scheduler", config, "--leader-elect=false", "--secure-port=0")
	k.cacheDNS(dnsSeconds)
	// For kubectl logs, the API server calls the kubelet without a certificate. Nothing outside these namespaces can reach it.
	start(t, "kubelet", config, "--node-ip", nodeIP, "--config", write(t, dir, "kubelet.json", `{"apiVersion": "kubelet.config.k8s.io/v1beta1", "kind": "KubeletConfiguration",
		"featureGates": {"KubeletInUserNamespace": true}, "cgroupsPerQOS": false, "enforceNodeAllocatable": [], "failSwapOn": false, "failCgroupV1": false, "makeIPTablesUtilChains": false,
		"localStorageCapacityIsolation": false, "resolvConf": "", "evictionHard": {"memory.available": "1Ki"}, "imageGCHighThresholdPercent": 100,
		"authentication": {"anonymous": {"enabled": true}}, "authorization": {"mode": "AlwaysAllow"},
		"clusterDNS": ["`+nodeIP+`"], "clusterDomain": "cluster.local", "containerRuntimeEndpoint": "unix:///run/containerd/containerd.sock"}`))
	run(t, "kubectl", "wait", "--for=create", "node/"+nodeName, "--timeout=3m")
	run(t, "kubectl", "wait", "--for=condition=Ready", "node/"+nodeName, "--timeout=3m")
	go k.poll()
	t.Cleanup(k.logPods)
	return k
}

// cacheDNS starts or restarts the cluster's DNS server.
func (k *kubernetes) cacheDNS(seconds int) {
	k.dns.Kill()
	k.dns = start(k.T, "coredns", "-conf", write(k.T, k.dir, "Corefile",
		fmt.Sprintf(".:53 {\nbind %s\nkubernetes cluster.local {\nkubeconfig %s\nttl %d\n}\ncache %[3]d\n}\n", nodeIP, os.Getenv("KUBECONFIG"), seconds)))
}

// call sends a request to the API server, and returns the status code, or 0 after an error.
func (k *kubernetes) call(method, path string, body, response any) int {
	b, _ := json.Marshal(body)
	if body == nil {
		b = nil
	}
	q, _ := http.NewRequest(method, k.url+path, bytes.NewReader(b))
	q.Header = http.Header{"Authorization": {"Bearer test"}, "Content-Type": {"application/json"}}
	r, err := k.client.Do(q)
	if err != nil {
		return 0
	}
	defer r.Body.Close()
	if b, err = io.ReadAll(r.Body); err != nil || response != nil && json.Unmarshal(b, response) != nil {
		return 0
	}
	return r.StatusCode
}

func (k *kubernetes) list(kind string) map[string]pod {
	var list struct{ Items []pod }
	k.call("GET", inKafka+kind, nil, &list)
	all := map[string]pod{}
	for _, p := range list.Items {
		all[p.Metadata.Name] = p
	}
	return all
}

func (k *kubernetes) remove(kind, name string) {
	k.Helper()
	require.Contains(k, []int{http.StatusOK, http.StatusAccepted}, k.call("DELETE", inKafka+kind+"/"+name, nil, nil))
}

// polled returns the pods by name, as of the last poll.
func (k *kubernetes) polled() map[string]pod {
	k.mu.Lock()
	defer k.mu.Unlock()
	return k.pods
}

// poll records the pods, and gives each claim that is not withheld a new local volume.
func (k *kubernetes) poll() {
	for provided := map[string]bool{}; k.Context().Err() == nil; time.Sleep(500 * time.Millisecond) {
		pods := k.list("pods")
		k.mu.Lock()
		k.pods = pods
		k.mu.Unlock()
		for name, claim := range k.list("persistentvolumeclaims") {
			k.mu.Lock()
			withheld := strings.Contains(name, k.withheld) && k.withheld != ""
			k.mu.Unlock()
			if uid := claim.Metadata.UID; !provided[uid] && !withheld && os.MkdirAll(k.volume(claim), 0o755) == nil {
				provided[uid] = http.StatusCreated == k.call("POST", "/api/v1/persistentvolumes", object{"metadata": object{"name": uid}, "spec": object{
					"capacity": object{"storage": "8Gi"}, "accessModes": []string{"ReadWriteOnce"}, "local": object{"path": k.volume(claim)},
					"claimRef": object{"namespace": "kafka", "name": name, "uid": uid},
					"nodeAffinity": object{"required": object{"nodeSelectorTerms": []object{{
						"matchExpressions": []object{{"key": "kubernetes.io/hostname", "operator": "In", "values": []string{nodeName}}},
					}}}},
				}}, nil)
			}
		}
	}
}

func (k *kubernetes) volume(claim pod) string {
	return filepath.Join(k.dir, "volumes", claim.Metadata.UID)
}

// withhold keeps the claims pending whose names contain a text. The empty text releases them.
func (k *kubernetes) withhold(text string) {
	k.mu.Lock()
	defer k.mu.Unlock()
	k.withheld = text
}

func (k *kubernetes) logPods() {
	if !k.Failed() {
		return
	}
	k.Log(tail(run(k.T, "kubectl", "get", "events", "--sort-by=.lastTimestamp")), "\n", run(k.T, "kubectl", "get", "pods,pvc", "-o", "wide"))
	logs, _ := filepath.Glob("/var/log/pods/*/*/*.log")
	for _, name := range logs {
		b, _ := os.ReadFile(name)
		k.Logf("%s:\n%s", name, tail(string(b)))
	}
}
