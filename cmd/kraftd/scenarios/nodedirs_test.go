package scenarios

import (
	"bytes"
	"context"
	"fmt"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	kfs "github.com/quorate/quorate/impl/fs"
	"github.com/quorate/quorate/impl/metadata"
	"github.com/quorate/quorate/impl/metaprops"
	"github.com/quorate/quorate/internal/shared/kraftdconfig"
	"github.com/stretchr/testify/require"
)

// nodeDirs holds a node's configuration and its log directories: d0, which has the metadata log, and d1. The
// directories do not exist until they are formatted.
type nodeDirs struct {
	t    *testing.T
	root string
}

// newNodeDirs writes the configuration of node 1, a controller of a static quorum. The given lines replace or
// extend the defaults.
func newNodeDirs(t *testing.T, lines ...string) *nodeDirs {
	p := &nodeDirs{t: t, root: t.TempDir()}
	t.Cleanup(p.checkTraces)
	p.write("trace.key", "the key that the nodes of all tests share")
	p.configure(lines...)
	return p
}

// configure rewrites the configuration. A line of the form KEY= removes that key.
func (p *nodeDirs) configure(lines ...string) {
	settings := kraftdconfig.Controller(1, "127.0.0.1:0", p.dir(0), p.dir(1)).Voters("127.0.0.1:9091").With(
		"quorate.trace.file="+p.path(traceFile), "quorate.trace.key.file="+p.path("trace.key"), "metadata.max.idle.interval.ms=0",
	)
	for _, line := range lines {
		if key, value, _ := strings.Cut(line, "="); value == "" {
			settings = settings.Without(key)
		} else {
			settings = settings.With(line)
		}
	}
	settings.Write(p.t, p.path("node.properties"))
}

// These are commonly used configuration lines.
var (
	dynamicQuorum = []string{"controller.quorum.voters=", "controller.quorum.bootstrap.servers=127.0.0.1:9091", "listeners=CONTROLLER://127.0.0.1:9091"}
	broker        = []string{"node.id=4", "process.roles=broker", "listeners=PLAINTEXT://127.0.0.1:0"}
)

func (p *nodeDirs) path(name string) string { return filepath.Join(p.root, name) }

// dir returns the path of log directory i.
func (p *nodeDirs) dir(i int) string { return p.path(fmt.Sprintf("d%d", i)) }

// config returns the path of the configuration file.
func (p *nodeDirs) config() string { return p.path("node.properties") }

// write writes a file, creating its directory if needed.
func (p *nodeDirs) write(name, content string) {
	p.t.Helper()
	if filepath.Dir(name) != "." {
		p.changed()
	}
	require.NoError(p.t, os.MkdirAll(filepath.Dir(p.path(name)), 0o755))
	require.NoError(p.t, os.WriteFile(p.path(name), []byte(content), 0o644))
}

func (p *nodeDirs) read(name string) string {
	p.t.Helper()
	b, err := os.ReadFile(p.path(name))
	require.NoError(p.t, err)
	return string(b)
}

// tree returns the contents of the log directories by file name. A directory's value is "/". Lock files are
// omitted, since their presence means nothing.
func (p *nodeDirs) tree() map[string]string {
	p.t.Helper()
	all := map[string]string{}
	for i := range 2 {
		err := filepath.WalkDir(p.dir(i), func(name string, e fs.DirEntry, err error) error {
			if os.IsNotExist(err) {
				return nil
			}
			if err != nil || e.Name() == ".lock" {
				return err
			}
			rel, _ := filepath.Rel(p.root, name)
			if e.IsDir() {
				all[rel] = "/"
				return nil
			}
			b, err := os.ReadFile(name)
			all[rel] = string(b)
			return err
		})
		require.NoError(p.t, err)
	}
	return all
}

// names returns the names of the files in the log directories.
func (p *nodeDirs) names() (list []string) {
	for name, content := range p.tree() {
		if content != "/" {
			list = append(list, name)
		}
	}
	return list
}

// meta returns the meta.properties of log directory i.
func (p *nodeDirs) meta(i int) metaprops.Properties {
	p.t.Helper()
	m, err := metaprops.Read(kfs.OS{}, p.dir(i))
	require.NoError(p.t, err)
	return m
}

// zeroName is the name of the zero checkpoint.
var zeroName = "d0/" + metadata.LogDir + "/" + metadata.ZeroID.FileName()

// zero reads the zero checkpoint.
func (p *nodeDirs) zero() metadata.Bootstrap {
	p.t.Helper()
	b, ok, err := metadata.ReadZero(kfs.OS{}, p.dir(0))
	require.NoError(p.t, err)
	require.True(p.t, ok, "there is a zero checkpoint")
	return b
}

// result is the outcome of a command.
type result struct {
	code           int
	stdout, stderr string
}

func (r result) String() string { return fmt.Sprintf("exit code %d\n%s%s", r.code, r.stdout, r.stderr) }

// run runs kraftd and waits for it to exit.
func run(t *testing.T, args ...string) result {
	t.Helper()
	ctx, cancel := context.WithTimeout(context.Background(), patience)
	defer cancel()
	cmd := exec.CommandContext(ctx, kraftd, args...)
	var stdout, stderr bytes.Buffer
	cmd.Stdout, cmd.Stderr = &stdout, &stderr
	err := cmd.Run()
	require.NoError(t, ctx.Err(), "kraftd %v does not end:\n%s%s", args, stdout.String(), stderr.String())
	if _, ended := err.(*exec.ExitError); !ended {
		require.NoError(t, err)
	}
	return result{cmd.ProcessState.ExitCode(), stdout.String(), stderr.String()}
}

// format runs kraftd format with the node's configuration.
func (p *nodeDirs) format(args ...string) result {
	p.t.Helper()
	return run(p.t, append([]string{"format", "-c", p.config()}, args...)...)
}

// formatted runs kraftd format, which must succeed.
func (p *nodeDirs) formatted(args ...string) {
	p.t.Helper()
	r := p.format(args...)
	require.Zero(p.t, r.code, r.String())
}

// refused runs a command and requires it to fail with the given message, without changing any file.
func (p *nodeDirs) refused(want string, command func() result) {
	p.t.Helper()
	before := p.tree()
	r := command()
	require.NotZero(p.t, r.code, r.String())
	require.Contains(p.t, r.stderr, want)
	require.Equal(p.t, before, p.tree(), "nothing changes")
}
