//go:build deploy && linux

package packaging

import (
	"archive/tar"
	"bytes"
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"slices"
	"syscall"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/quorate/quorate/internal/shared/testlevel"
)

const (
	// insideVariable is set for a test that runs again in namespaces.
	insideVariable = "INSIDE_NAMESPACES"
	// mappedRoot is the host's id of root in the namespaces. It has no rights on the host.
	mappedRoot = 100_000
	// released is the commit whose chart and image the long test begins with.
	released = "dad1a834"

	pauseProgram = "package main\n\nimport \"time\"\n\nfunc main() { time.Sleep(1 << 62) }\n"
)

// inNamespaces reports whether this process runs in the namespaces. If not, it builds the images, runs the test again
// in new user, mount, network, PID, UTS and IPC namespaces, and waits for it. Its end ends all processes in them.
func inNamespaces(t *testing.T, withReleased bool, moreTools ...string) bool {
	if os.Getenv(insideVariable) != "" {
		return true
	}
	for _, tool := range append([]string{
		"containerd", "containerd-shim-runc-v2", "ctr", "runc", "kubelet", "kube-controller-manager", "kube-scheduler", "coredns", "ip",
		"etcd", "kube-apiserver", "kubectl", "helm",
	}, moreTools...) {
		if _, err := exec.LookPath(tool); err != nil {
			testlevel.Missing(t, err)
		}
	}
	if cniDir() == "" {
		testlevel.Missing(t, errors.New("CNI's plug-in host-local is not in PATH, /usr/lib/cni or /opt/cni/bin"))
	}
	ids := []syscall.SysProcIDMap{{HostID: mappedRoot, Size: 1 << 16}}
	isolated := &syscall.SysProcAttr{
		Cloneflags:  syscall.CLONE_NEWUSER | syscall.CLONE_NEWNS | syscall.CLONE_NEWNET | syscall.CLONE_NEWPID | syscall.CLONE_NEWUTS | syscall.CLONE_NEWIPC,
		UidMappings: ids, GidMappings: ids, GidMappingsEnableSetgroups: true, Credential: &syscall.Credential{}, Pdeathsig: syscall.SIGKILL,
	}
	probe := exec.Command("sh", "-c", "mount -t proc proc /proc && ip link add name probe type bridge && command -v kubelet containerd helm")
	probe.SysProcAttr, probe.Dir = isolated, "/"
	if out, err := probe.CombinedOutput(); err != nil {
		testlevel.Missing(t, fmt.Errorf("pods need root, user namespaces with bridges, and tools that all users can run: %w: %q", err, out))
	}

	dir, err := os.MkdirTemp("", "pods") // the paths of sockets must be short
	require.NoError(t, err)
	defer os.RemoveAll(dir)
	run(t, "cp", os.Args[0], dir+"/test")
	run(t, "cp", "-r", "chart", "monitoring", "../docs/containers.md", dir)
	buildImage(t, dir, "pause", dir, write(t, dir, "pause.go", pauseProgram))
	buildImage(t, dir, "current", "..", "./cmd/kraftd")
	if withReleased {
		source := t.TempDir()
		run(t, "git", "-C", "..", "archive", "--output", source+"/all.tar", released)
		run(t, "tar", "-C", source, "-xf", source+"/all.tar")
		run(t, "cp", "-r", source+"/packaging/chart", dir+"/released-chart")
		buildImage(t, dir, "released", source, "./cmd/kraftd")
	}
	require.NoError(t, filepath.WalkDir(dir, func(name string, _ fs.DirEntry, _ error) error { return os.Lchown(name, mappedRoot, mappedRoot) }))

	runtime.LockOSThread() // Pdeathsig follows the thread
	defer runtime.UnlockOSThread()
	inner := exec.Command(dir+"/test", "-test.v", "-test.run=^"+t.Name()+"$")
	inner.SysProcAttr, inner.Dir, inner.Stdout, inner.Stderr = isolated, dir, os.Stdout, os.Stderr
	inner.Env = []string{insideVariable + "=1", "HOME=" + dir, "TMPDIR=" + dir}
	for _, name := range []string{"PATH", "KAFKA_HOME", "OPERATIONS", "SEED", testlevel.Variable} {
		inner.Env = append(inner.Env, name+"="+os.Getenv(name))
	}
	require.NoError(t, inner.Run())
	return false
}

func cniDir() string {
	for _, dir := range append(filepath.SplitList(os.Getenv("PATH")), "/usr/lib/cni", "/opt/cni/bin") {
		if _, err := os.Stat(filepath.Join(dir, "host-local")); err == nil {
			return dir
		}
	}
	return ""
}

// buildImage writes TAG.tar into dir: the image local/kraftd:TAG, with one program as in the Dockerfile.
func buildImage(t *testing.T, dir, tag, module, pkg string) {
	program := filepath.Join(t.TempDir(), "kraftd")
	build := exec.Command("go", "build", "-ldflags=-s -w", "-o", program, pkg)
	build.Dir, build.Env = module, append(os.Environ(), "CGO_ENABLED=0")
	out, err := build.CombinedOutput()
	require.NoError(t, err, "%s", out)
	b, err := os.ReadFile(program)
	require.NoError(t, err)
	layer := archive(t, map[string][]byte{"kraftd": b})
	config, err := json.Marshal(object{
		"architecture": runtime.GOARCH, "os": "linux", "config": object{"Entrypoint": []string{"/kraftd"}},
		"rootfs": object{"type": "layers", "diff_ids": []string{fmt.Sprintf("sha256:%x", sha256.Sum256(layer))}},
	})
	require.NoError(t, err)
	manifest := fmt.Appendf(nil, `[{"Config": "config.json", "RepoTags": ["local/kraftd:%s"], "Layers": ["layer.tar"]}]`, tag)
	write(t, dir, tag+".tar", string(archive(t, map[string][]byte{"manifest.json": manifest, "config.json": config, "layer.tar": layer})))
}

func archive(t *testing.T, files map[string][]byte) []byte {
	var b bytes.Buffer
	w := tar.NewWriter(&b)
	for _, name := range slices.Sorted(maps.Keys(files)) {
		require.NoError(t, w.WriteHeader(&tar.Header{Name: name, Mode: 0o755, Size: int64(len(files[name]))}))
		_, err := w.Write(files[name])
		require.NoError(t, err)
	}
	require.NoError(t, w.Close())
	return b.Bytes()
}
