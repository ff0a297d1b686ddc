package main

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/quorate/quorate/impl/node/loopback"
	"github.com/quorate/quorate/internal/shared/kraftdconfig"
	"github.com/stretchr/testify/require"
)

// mistakes maps the start of each entry in docs/recovery.md to a function that makes the mistake and checks the
// documented outcome.
var mistakes = map[string]func(*owner){
	"change more than one voter of a static quorum": func(o *owner) {
		o.format()
		o.runs()
		o.set("controller.quorum.voters", "1@127.0.0.1:1,2@127.0.0.1:2,3@127.0.0.1:3")
		o.refused(2, "quorum-state: the voters were [1], and are configured as [1, 2, 3]")
		o.set("controller.quorum.voters", "1@127.0.0.1:1")
		o.runs()
	},
	"change one voter of a static quorum before": func(o *owner) {
		o.format()
		o.runs()
		o.set("controller.quorum.voters", "1@127.0.0.1:1,2@127.0.0.1:2")
		o.warned("the static voter set has changed by one voter", `before=[1] voters="[1, 2]"`)
	},
	"replace `controller.quorum.voters` of a static": func(o *owner) {
		o.format()
		o.runs()
		o.set("controller.quorum.voters", "")
		o.set("controller.quorum.bootstrap.servers", "127.0.0.1:1")
		o.refused(2, "a static quorum with voters [1], but no voters are configured")
	},
	"rely on `controller.quorum.voters` in a dynamic": func(o *owner) {
		o.set("controller.quorum.voters", "")
		o.set("controller.quorum.bootstrap.servers", "127.0.0.1:1")
		o.set("advertised.listeners", "CONTROLLER://127.0.0.1:1")
		o.format("-standalone")
		o.runs()
		o.set("controller.quorum.voters", "1@127.0.0.1:1,2@127.0.0.1:2,3@127.0.0.1:3")
		o.warned("(controller.quorum.voters) have no effect", `voters=[1] configured="[1, 2, 3]"`)
	},
	"give two voters one address": func(o *owner) {
		for voters, says := range map[string]string{
			"1@127.0.0.1:1,2@localhost:1": "node.properties:5: controller.quorum.voters=1@127.0.0.1:1,2@localhost:1: voters 1 and 2 have the same address, 127.0.0.1:1",
			"1@0.0.0.0:1":                 `voter 1: other nodes cannot connect to "0.0.0.0:1"`,
		} {
			o.set("controller.quorum.voters", voters)
			o.refused(2, says)
			code, _, errs := command("format", "-config", o.file, "-cluster-id", "c")
			require.Equal(o, 2, code)
			require.Contains(o, errs, says)
		}
	},
	"give a directory to another node": func(o *owner) {
		o.format()
		o.runs()
		o.set("node.id", "2")
		o.set("controller.quorum.voters", "2@127.0.0.1:1")
		o.refused(2, "meta.properties has node.id 1, and the configuration has 2")
	},
	"start a node on a backup": func(o *owner) {
		o.format()
		o.runs()
		code, _, errs := command("backup", "-config", o.file, "-out", o.dir+"/backup")
		require.Zero(o, code, errs)
		require.NoError(o, os.WriteFile(o.dir+"/backup/incarnation", []byte("9\n"), 0o600))
		o.set("log.dirs", o.dir+"/backup")
		o.refused(1, "the directory is a backup")
		require.NoFileExists(o, o.dir+"/backup/.lock")
	},
	"point `metadata.log.dir` to an empty place": func(o *owner) {
		o.format()
		o.runs()
		o.set("metadata.log.dir", o.dir+"/elsewhere")
		o.refused(1, "elsewhere is not formatted")
		require.NoDirExists(o, o.dir+"/elsewhere")
	},
	"delete `quorum-state`": func(o *owner) {
		o.format()
		o.runs()
		require.NoError(o, os.Remove(o.log("quorum-state")))
		o.set("quorate.repair.enable", "false")
		o.refused(1, "quorum-state is missing: a repair would restore it")
		o.set("quorate.repair.enable", "true")
		_, epoch := o.state()
		require.Zero(o, epoch, "the file is still missing")
		o.runs()
		_, epoch = o.state()
		require.Greater(o, epoch, 1, "the node has not forgotten its first epoch")
	},
	"delete the log of a voter that has run": func(o *owner) {
		o.format()
		o.runs()
		require.NoError(o, os.RemoveAll(o.log("")))
		o.refused(1, "no voter has an intact copy")
		wipeWhileTheLeaderIsDown(o.T)
	},
	"format most voters anew": formatMostVoters,
}

// mistakesWithDirectories counts the mistakes that docs/repair.md describes instead: another node's directory, a backup, and
// voters that are formatted again.
const mistakesWithDirectories = 3

func TestOperatorMistakes(t *testing.T) {
	t.Parallel()
	if testing.Short() {
		t.Skip("slow with the race detector")
	}
	page, err := os.ReadFile("../../docs/recovery.md")
	require.NoError(t, err)
	_, section, _ := strings.Cut(string(page), "## Avoid data loss\n")
	section, _, _ = strings.Cut(section, "\n#")
	lines := regexp.MustCompile(`(?m)^\| ([^|]+) \| [^|]+ \| [^|]+ \| [^|]+ \|$`).FindAllStringSubmatch(section, -1)
	require.Equal(t, "never", lines[0][1])
	require.Len(t, lines[1:], len(mistakes)-mistakesWithDirectories, "each test has its line")
	for _, line := range lines[1:] {
		found := false
		for begins := range mistakes {
			found = found || strings.HasPrefix(line[1], begins)
		}
		require.True(t, found, "no test of %q", line[1])
	}
	for name, make := range mistakes {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			make(newOwner(t, 1, "1@127.0.0.1:1", "127.0.0.1:0"))
		})
	}
}

// owner simulates the operator of one node, with its configuration and directory.
type owner struct {
	*testing.T
	dir, file string
	settings  kraftdconfig.Config
}

func newOwner(t *testing.T, id int, voters, listen string) *owner {
	o := &owner{T: t, dir: t.TempDir()}
	o.file = filepath.Join(o.dir, "node.properties")
	o.settings = kraftdconfig.Controller(id, listen, o.dir+"/data")
	o.set("controller.quorum.voters", voters)
	return o
}

func (o *owner) set(key, value string) {
	o.settings = o.settings.With(key + "=" + value)
	o.settings.Write(o, o.file)
}

// log returns the path of a file in the metadata log's directory.
func (o *owner) log(name string) string {
	return filepath.Join(o.dir, "data", "__cluster_metadata-0", name)
}

func (o *owner) format(flags ...string) {
	o.Helper()
	code, _, errs := command(append([]string{"format", "-config", o.file, "-cluster-id", "c"}, flags...)...)
	require.Equal(o, 0, code, errs)
}

func (o *owner) start() *process { return startProcess(o.T, "start", "-config", o.file) }

func (o *owner) stop(p *process) {
	o.Helper()
	require.NoError(o, p.Process.Signal(syscall.SIGTERM))
	require.NoError(o, p.Wait())
}

// state returns the leader (-1 if unknown) and the epoch in the node's quorum-state.
func (o *owner) state() (leader, epoch int) {
	b, _ := os.ReadFile(o.log("quorum-state"))
	m := regexp.MustCompile(`"leaderId":(-?\d+),"leaderEpoch":(\d+)`).FindSubmatch(b)
	if m == nil {
		return -1, 0
	}
	leader, _ = strconv.Atoi(string(m[1]))
	epoch, _ = strconv.Atoi(string(m[2]))
	return leader, epoch
}

// leads waits until the running node knows a leader with an epoch higher than above, and returns that epoch.
func (o *owner) leads(above int) (epoch int) {
	o.Helper()
	require.Eventually(o, func() bool {
		var leader int
		leader, epoch = o.state()
		return leader >= 0 && epoch > above
	}, time.Minute, 5*time.Millisecond)
	return epoch
}

// runs starts the node, waits until it leads, and stops it.
func (o *owner) runs() {
	o.Helper()
	before := o.committed()
	p := o.start()
	o.commits(before)
	o.stop(p)
}

// committed returns the offset that the node has recorded as committed.
func (o *owner) committed() int {
	b, _ := os.ReadFile(o.log("committed"))
	n, _ := strconv.Atoi(strings.TrimSpace(string(b)))
	return n
}

func (o *owner) commits(above int) {
	o.Helper()
	require.Eventually(o, func() bool { return o.committed() > above }, time.Minute, 5*time.Millisecond)
}

func (o *owner) refused(code int, says string) {
	o.Helper()
	p := o.start()
	defer time.AfterFunc(time.Minute, func() { p.Process.Kill() }).Stop()
	require.Error(o, p.Wait())
	require.Equal(o, code, p.ProcessState.ExitCode())
	require.Contains(o, p.Err.String(), says)
}

func (o *owner) warned(says ...string) {
	o.Helper()
	p := o.start()
	require.Eventually(o, func() bool {
		b, _ := os.ReadFile(o.dir + "/data/incarnation")
		return strings.TrimSpace(string(b)) == "2"
	}, time.Minute, 5*time.Millisecond)
	o.stop(p)
	for _, s := range says {
		require.Regexp(o, "level=WARN .*"+regexp.QuoteMeta(s), p.Err.String())
	}
}

// formatMostVoters also follows the documented remedy: it recovers from the remaining disk.
func formatMostVoters(only *owner) {
	t := only.T
	var addrs, voters []string
	for id := range 3 {
		addrs = append(addrs, loopback.Addr(t))
		voters = append(voters, fmt.Sprintf("%d@%s", id+1, addrs[id]))
	}
	// The old log must be longer than the new one is in the same epoch, or the two match by their epochs. The new
	// log grows by three records per epoch, and the old quorum may need several epochs to elect its first leader.
	users := []string{"-add-scram", "SCRAM-SHA-256=[name=alice,password=secret]"}
	for i := range 40 {
		users = append(users, "-add-scram", fmt.Sprintf("SCRAM-SHA-256=[name=user%d,password=secret]", i))
	}
	var nodes []*owner
	for i := range 3 {
		nodes = append(nodes, newOwner(t, i+1, strings.Join(voters, ","), addrs[i]))
		nodes[i].format(users...)
	}
	startAll := func(some []*owner) (all []*process) {
		for _, o := range some {
			all = append(all, o.start())
		}
		return all
	}
	stopAll := func(some []*owner, all []*process) {
		for i, p := range all {
			some[i].stop(p)
		}
	}
	hasAlice := func(o *owner) bool {
		files, _ := filepath.Glob(o.log("*.log"))
		_, out, _ := command(append([]string{"dump", "-print-data-log"}, files...)...)
		return strings.Contains(out, "alice")
	}
	running := startAll(nodes)
	nodes[0].commits(3)
	stopAll(nodes, running)
	require.True(t, hasAlice(nodes[0]))
	_, epoch := nodes[0].state() // it may have stopped during an election, and know no leader
	require.Positive(t, epoch)

	empty := nodes[1:]
	for _, o := range empty {
		require.NoError(t, os.RemoveAll(o.dir+"/data"))
		o.format()
	}
	for own := 0; own <= epoch; own = empty[0].leads(own) { // make the new voters commit in an epoch that the old disk has not seen
		if own > 0 {
			stopAll(empty, running)
		}
		before := max(empty[0].committed(), empty[1].committed())
		running = startAll(empty)
		for _, o := range empty {
			o.commits(before)
		}
	}
	nodes[0].refused(1, "Nothing was truncated")
	require.True(t, hasAlice(nodes[0]))
	stopAll(empty, running)

	survivor := nodes[0].dir + "/data"
	rebuild := []string{"recover", "-config", nodes[0].file, "-voters", "1,2,3", "-from", empty[0].dir + "/data", "-from", empty[1].dir + "/data"}
	code, _, errs := command(rebuild...)
	require.Equal(t, 1, code)
	require.Contains(t, errs, "two quorums have run")
	code, out, errs := command(append(rebuild, "-use", survivor, "-dry-run=false")...)
	require.Zero(t, code, errs)
	require.Regexp(t, `Continuing from \S+ would lose:\n.*committed records\n.*user "alice"`, out)
	for _, o := range empty {
		code, _, errs := command("recover", "-config", o.file, "-from", survivor, "-dry-run=false")
		require.Zero(t, code, errs)
	}
	running = startAll(nodes)
	for _, o := range nodes {
		o.leads(1000)
	}
	stopAll(nodes, running)
	for _, o := range nodes {
		require.True(t, hasAlice(o))
	}
}

// wipeWhileTheLeaderIsDown deletes the log of the only follower that has a committed record. That node must not elect the
// other follower.
func wipeWhileTheLeaderIsDown(t *testing.T) {
	v := startVoters(t, "controller.quorum.fetch.timeout.ms=2000\n")
	leader := int(v.leader()) - 1
	wiped, lagging := (leader+1)%3, (leader+2)%3
	v.nodes[lagging].Kill()
	adm := v.admin()
	retry(t, func(ctx context.Context) error { return set(adm, ctx, "foo", "segment.ms", "1000") })
	v.nodes[leader].Kill()
	v.nodes[wiped].Kill()
	require.NoError(t, os.RemoveAll(filepath.Join(v.dir, fmt.Sprint("d", wiped+1), "__cluster_metadata-0")))
	v.start(lagging)
	v.start(wiped)
	logs := func(text string) func() bool {
		return func() bool { return strings.Contains(v.nodes[wiped].Err.String(), text) }
	}
	require.Eventually(t, logs("waits for a leader, since it does not know where its log ended"), time.Minute, 5*time.Millisecond)
	v.start(leader)
	require.Eventually(t, logs(`"msg":"the node has recovered"`), time.Minute, 5*time.Millisecond)
	v.nodes[leader].Kill()
	retry(t, func(ctx context.Context) error {
		value, err := get(adm, ctx, "foo", "segment.ms")
		require.True(t, err != nil || value == "1000", "the value is %q", value)
		return err
	})
}
