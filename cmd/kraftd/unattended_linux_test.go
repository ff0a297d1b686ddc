package main

import (
	"context"
	"flag"
	"fmt"
	"io/fs"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kadm"

	"github.com/quorate/quorate/internal/shared/testlevel"
)

var (
	unattendedFor  = flag.Duration("unattended", 20*time.Minute, "the duration of TestUnattended")
	unattendedSeed = flag.Uint64("unattended.seed", 1, "the seed of its faults")
	unattendedKeep = flag.String("unattended.keep", "", "copy the nodes' directories and logs here at the end")
)

// Three processes run under load. Every minute, files of one or two of them are damaged, and one is killed and started
// again. No process may exit by itself, and no write may be lost. Node 1 is never killed, so that its leaks would add up.
func TestUnattended(t *testing.T) {
	testlevel.RequireUnlessSet(t, testlevel.Release, "unattended", "unattended.seed")
	u := &unattended{random: rand.New(rand.NewPCG(*unattendedSeed, 0))}
	u.voters = startVoters(t, "controller.quorum.fetch.timeout.ms=2000\ncontroller.quorum.election.timeout.ms=1000\n"+
		"metadata.log.max.record.bytes.between.snapshots=400000\nmetadata.max.retention.bytes=1500000\n")
	u.started = slices.Clone(u.nodes)
	defer u.keep()
	writers := make([]*counters, 4)
	load, stop := context.WithCancel(t.Context())
	var writing sync.WaitGroup
	for i := range writers {
		writers[i] = &counters{t: t, admin: u.admin(), prefix: fmt.Sprint("writer", i)}
		writing.Go(func() { writers[i].run(load) })
	}
	defer writing.Wait()
	defer stop()

	var samples []resources
	for range *unattendedFor / time.Minute {
		u.damageSome()
		u.wait(30 * time.Second)
		u.restart(1+u.random.IntN(2), func() {})
		u.wait(30 * time.Second)
		samples = append(samples, u.resources())
		t.Logf("minute %d: %+v", len(samples), samples[len(samples)-1])
	}
	stop()
	writing.Wait()
	acknowledged := 0
	for _, w := range writers {
		for key := range w.keys {
			retry(t, func(ctx context.Context) error { return w.verify(ctx, key) })
		}
		acknowledged += w.acknowledged
	}
	awaitFollowers(t, u.addrs)
	u.wait(15 * time.Second) // the idle nodes compare their states
	for _, p := range u.nodes {
		require.NoError(t, p.Process.Signal(syscall.SIGTERM))
		require.NoError(t, p.Wait())
	}
	t.Logf("%d acknowledged writes were read back; %d damaged files, %d kills, %d repaired logs, %d restored files",
		acknowledged, u.damaged, len(u.started)-len(u.nodes), u.logged("repaired the log")+u.logged("cut the log at the damage"), u.logged("restored a damaged file"))
	require.Positive(t, acknowledged)
	require.Zero(t, u.logged("metadata-differs"))
	requireLevel(t, samples)
}

type unattended struct {
	*voters
	random  *rand.Rand
	started []*process
	damaged int
}

// wait lets time pass, and fails if a node has exited.
func (u *unattended) wait(d time.Duration) {
	time.Sleep(d)
	for i, p := range u.nodes {
		require.True(u.t, p.Running(), "node %d has exited", i+1)
	}
}

func (u *unattended) restart(i int, meanwhile func()) {
	u.t.Logf("killing node %d", i+1)
	u.nodes[i].Kill()
	meanwhile()
	u.start(i)
	u.started = append(u.started, u.nodes[i])
}

func (u *unattended) damageSome() {
	for _, i := range u.random.Perm(len(u.nodes))[:1+u.random.IntN(2)] {
		if i > 0 && u.random.IntN(2) == 0 {
			u.restart(i, func() { u.damage(i) })
		} else {
			u.damage(i)
		}
	}
}

// files returns the sizes of a node's files, by path.
func (u *unattended) files(i int) map[string]int64 {
	sizes := map[string]int64{}
	filepath.WalkDir(filepath.Join(u.dir, fmt.Sprint("d", i+1)), func(name string, entry fs.DirEntry, err error) error {
		if err == nil && !entry.IsDir() { // the node may delete files meanwhile
			if info, err := entry.Info(); err == nil && info.Size() > 0 {
				sizes[name] = info.Size()
			}
		}
		return nil
	})
	return sizes
}

// damage flips a bit of a random file, zeroes a sector, cuts it or deletes it. Half of the time, it picks a segment or a
// snapshot.
func (u *unattended) damage(i int) {
	sizes, dataOnly := u.files(i), u.random.IntN(2) == 0
	var names []string
	for name := range sizes {
		if !dataOnly || strings.HasSuffix(name, ".log") || strings.HasSuffix(name, ".checkpoint") {
			names = append(names, name)
		}
	}
	slices.Sort(names)
	name := names[u.random.IntN(len(names))]
	f, err := os.OpenFile(name, os.O_RDWR, 0)
	if os.IsNotExist(err) {
		u.damage(i)
		return
	}
	require.NoError(u.t, err)
	defer f.Close()
	const sector = 512
	at, kind := u.random.Int64N(sizes[name]), []string{"flipped bit", "zeroed sector", "cut", "deleted"}[u.random.IntN(4)]
	switch kind {
	case "flipped bit":
		var b [1]byte
		f.ReadAt(b[:], at) // a file that has shrunk reads as zero
		_, err = f.WriteAt([]byte{b[0] ^ 1<<u.random.IntN(8)}, at)
	case "zeroed sector":
		at -= at % sector
		_, err = f.WriteAt(make([]byte, min(sector, sizes[name]-at)), at)
	case "cut":
		err = f.Truncate(at)
	case "deleted":
		err = os.RemoveAll(name)
	}
	require.NoError(u.t, err)
	u.damaged++
	u.t.Logf("%s: %s, at byte %d of %d", strings.TrimPrefix(name, u.dir), kind, at, sizes[name])
}

// logged counts a text in the logs of all processes.
func (u *unattended) logged(text string) (count int) {
	for _, p := range u.started {
		count += strings.Count(p.Err.String(), text)
	}
	return count
}

func (u *unattended) keep() {
	if *unattendedKeep == "" {
		return
	}
	assert.NoError(u.t, os.CopyFS(*unattendedKeep, os.DirFS(u.dir)))
	for i, p := range u.started {
		assert.NoError(u.t, os.WriteFile(filepath.Join(*unattendedKeep, fmt.Sprintf("process%03d.log", i)), []byte(p.Err.String()), 0o600))
	}
}

// resources holds the memory and the descriptors of node 1, and the size of all directories.
type resources struct{ memoryKiB, descriptors, diskKiB int }

func (u *unattended) resources() (r resources) {
	proc := fmt.Sprint("/proc/", u.nodes[0].Process.Pid)
	pages, err := os.ReadFile(proc + "/statm")
	require.NoError(u.t, err)
	resident, err := strconv.Atoi(strings.Fields(string(pages))[1])
	require.NoError(u.t, err)
	open, err := os.ReadDir(proc + "/fd")
	require.NoError(u.t, err)
	r.memoryKiB, r.descriptors = resident*os.Getpagesize()>>10, len(open)
	for i := range u.nodes {
		for _, size := range u.files(i) {
			r.diskKiB += int(size >> 10)
		}
	}
	return r
}

// requireLevel compares the peaks of the last third of a run with earlier ones.
func requireLevel(t *testing.T, samples []resources) {
	const growth, settled = 1.25, 5
	third := len(samples) / 3
	if third < settled {
		t.Log("the run is too short to tell whether the resources level off")
		return
	}
	peak := func(some []resources) (p resources) {
		for _, r := range some {
			p = resources{max(p.memoryKiB, r.memoryKiB), max(p.descriptors, r.descriptors), max(p.diskKiB, r.diskKiB)}
		}
		return p
	}
	middle, last := peak(samples[third:2*third]), peak(samples[2*third:])
	t.Logf("peaks by thirds: %+v, %+v, %+v", peak(samples[:third]), middle, last)
	require.Less(t, float64(last.memoryKiB), growth*float64(middle.memoryKiB))
	require.Less(t, float64(last.descriptors), growth*float64(middle.descriptors))
	// A repair may replace a log by a snapshot, so the directories are far below their retention for much of the time.
	require.Less(t, float64(last.diskKiB), growth*float64(peak(samples[:2*third]).diskKiB))
}

// counters is a client that increments its keys in turn. It reads each key first, so it reads back every acknowledged
// write, a whole round later.
type counters struct {
	t            *testing.T
	admin        *kadm.Client
	prefix       string
	keys         [1500]struct{ acknowledged, sent int }
	acknowledged int
}

const counterSetting = "retention.ms"

func (c *counters) topic(key int) string { return fmt.Sprint(c.prefix, "-", key) }

// run writes until load ends. The client picks a node at random, and only the leader answers, so most attempts fail.
// They are repeated promptly: the directories must reach their retention early, or their size cannot level off.
func (c *counters) run(load context.Context) {
	const afterAttempt, afterWrite = 2 * time.Millisecond, 20 * time.Millisecond
	for key := 0; load.Err() == nil; time.Sleep(afterAttempt) {
		ctx, cancel := context.WithTimeout(load, 5*time.Second)
		if k := &c.keys[key]; c.verify(ctx, key) == nil {
			k.sent++
			if set(c.admin, ctx, c.topic(key), counterSetting, strconv.Itoa(k.sent)) == nil {
				k.acknowledged = k.sent
				c.acknowledged++
				key = (key + 1) % len(c.keys)
				time.Sleep(afterWrite)
			}
		}
		cancel()
	}
}

// verify fails the test if a key has a wrong value. It returns an error if the key cannot be read.
func (c *counters) verify(ctx context.Context, key int) error {
	k := c.keys[key]
	if k.acknowledged == 0 {
		return nil
	}
	text, err := get(c.admin, ctx, c.topic(key), counterSetting)
	if value, _ := strconv.Atoi(text); err == nil && (value < k.acknowledged || value > k.sent) {
		c.t.Errorf("%s is %q, after %d was acknowledged and %d sent", c.topic(key), text, k.acknowledged, k.sent)
	}
	return err
}
