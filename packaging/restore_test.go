//go:build deploy && linux

package packaging

import (
	"fmt"
	"os"
	"os/exec"
	"regexp"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/quorate/quorate/internal/node/client"
	"github.com/quorate/quorate/internal/shared/testlevel"
)

// printedBlocks returns the code blocks of a section of docs/containers.md, with the names of these tests.
func printedBlocks(t *testing.T, heading string) (blocks []string) {
	page, err := os.ReadFile("containers.md")
	require.NoError(t, err)
	_, section, found := strings.Cut(string(page), "\n### "+heading+"\n")
	require.True(t, found, heading)
	section, _, _ = strings.Cut(section, "\n### ")
	section = strings.NewReplacer("quorum", "q", "packaging/", "./").Replace(section)
	for _, block := range regexp.MustCompile("(?s)```\\w*\n(.*?)```").FindAllStringSubmatch(section, -1) {
		blocks = append(blocks, block[1])
	}
	return blocks
}

// TestPodRestore runs the manual's commands: it takes a backup with TLS, loses all volumes, and restores the backup.
func TestPodRestore(t *testing.T) {
	testlevel.Require(t, testlevel.Release)
	if !inNamespaces(t, false) {
		return
	}
	r := &release{kubernetes: startKubernetes(t, shortDNS), replicas: 3}
	listeners := map[string]client.Dialer{":9093": {TLS: r.createCertificates()}}
	run(t, "helm", "install", "q", "chart", "--set",
		fmt.Sprint(podValues, ",image.tag=current,tls.secretName=certificates,dnsCacheSeconds=", shortDNS))
	r.awaitReady()
	r.change("--set", "newCluster=false")
	r.writer = startWriter(r.kubernetes, listeners)
	follow := func(heading string) {
		for _, block := range printedBlocks(t, heading) {
			t.Log(run(t, "sh", "-ec", block))
		}
	}
	requireStored := func(writes int) {
		claims := r.list("persistentvolumeclaims")
		for id := range r.replicas {
			r.writer.requireStored(r.volume(claims["data-"+podName(id)])+"/data", writes)
		}
	}
	var saved int
	for saved < 10 {
		saved, _ = r.writer.gap()
	}
	requireStored(saved)
	follow("Back up")

	out, err := exec.Command("chart/on-volume.sh", "q", "0", "backups", "recover", "--voters=0", "--dry-run=false").CombinedOutput()
	require.Error(t, err, "a running controller was recovered: %s", out)
	require.Contains(t, string(out), "another process is using it")

	run(t, "kubectl", "scale", "statefulset/q-kraftd", "--replicas=0")
	run(t, "kubectl", "delete", "pvc", "--selector=app.kubernetes.io/instance=q")
	run(t, "kubectl", "scale", "statefulset/q-kraftd", "--replicas=3")
	eventually(t, "the pods wait on new volumes", func() bool { return r.list("pods")[podName(2)].Status.Phase == "Running" })
	follow("Restore")
	r.awaitReady()
	r.writer.gap()
	requireStored(saved)
	r.upgrade() // Helm still manages the release
	r.awaitReady()
	follow("Rehearse a restore") // the API server checks the policy, which nothing enforces here
}
