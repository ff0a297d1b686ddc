package recovery

import (
	"errors"
	"fmt"
	"path"
	"slices"
	"strconv"
	"strings"

	"github.com/quorate/quorate/impl/fs"
	"github.com/quorate/quorate/impl/internal/lastrun"
	"github.com/quorate/quorate/impl/internal/smallfile"
	"github.com/quorate/quorate/impl/metadata"
	"github.com/quorate/quorate/impl/metaprops"
	"github.com/quorate/quorate/impl/node"
	"github.com/quorate/quorate/impl/quorumstate"
)

// Extra log directories next to the node's own are named __cluster_metadata-0.KIND-stray. A Kafka broker ignores
// names of this form, but refuses other directories that are not named like a partition.
const (
	staged   = metadata.LogDir + ".staged-stray"
	original = metadata.LogDir + ".original"
	undone   = metadata.LogDir + ".undone"
	stray    = "-stray"
)

// While directories are being exchanged, meta.properties ends with their names and an invalid version, so that
// neither Kafka nor kraftd starts on a half-finished exchange.
const (
	swapMark = "\n# exchanging log directories: "
	blocked  = "version=kraftd recover was interrupted: run it again with -dry-run=false\n"
)

// resultFile holds the end offset and epoch of a recovered log, which lets Undo detect later changes.
const resultFile = "recovered"

// directory is the directory of the node that is being recovered.
type directory struct {
	fsys fs.FS
	path string
}

func fileSystem(cfg node.Config) fs.FS { return cfg.System().FS }

func openDirectory(cfg node.Config, write bool) (d directory, unlock func(), err error) {
	d, unlock = directory{fileSystem(cfg), path.Clean(cfg.Dir)}, func() {}
	if cfg.Dir == "" {
		return d, nil, errors.New("the node's configuration names no directory")
	}
	if write {
		if unlock, err = cfg.System().Lock(d.path); err != nil {
			err = fmt.Errorf("lock %s: %w; the node must be stopped", d.path, err)
		}
	}
	return d, unlock, err
}

func (d directory) join(names ...string) string { return path.Join(d.path, path.Join(names...)) }

// kept returns the names of the kept log directories of a kind, by their numbers.
func (d directory) kept(kinds ...string) (map[int]string, error) {
	names, err := d.fsys.List(d.path)
	found := map[int]string{}
	for _, name := range names {
		for _, kind := range kinds {
			if n, err := strconv.Atoi(strings.TrimSuffix(strings.TrimPrefix(name, kind), stray)); err == nil && strings.HasPrefix(name, kind) {
				found[n] = name
			}
		}
	}
	return found, err
}

func highest(kept map[int]string) (most int) {
	for n := range kept {
		most = max(most, n)
	}
	return most
}

func (d directory) nextName(kind string) (string, error) {
	kept, err := d.kept(original, undone)
	return fmt.Sprint(kind, highest(kept)+1, stray), err
}

// keptEpoch returns the highest epoch in the kept directories. Other nodes may have seen it, even
// if its recovery was undone here.
func (d directory) keptEpoch() (epoch int32, err error) {
	kept, err := d.kept(original, undone)
	for _, name := range kept {
		b, _ := fs.ReadFile(d.fsys, d.join(name, quorumstate.FileName)) // Ignore errors: this may be the damaged file.
		if e, _, err := quorumstate.Decode(b); err == nil {
			epoch = max(epoch, e.Epoch)
		}
	}
	return epoch, err
}

// install writes a new log and swaps it with the node's log, which is renamed to keep.
func (d directory) install(c *contents, keep string) error {
	end, err := c.write(d.fsys, d.join(staged))
	if err != nil {
		return err
	}
	if err := fs.WriteFile(d.fsys, d.join(staged, resultFile), fmt.Appendln(nil, end, c.election.Epoch)); err != nil {
		return err
	}
	if err := d.beginIncarnations(); err != nil {
		return err
	}
	return d.swap(staged, keep)
}

// incarnationFile records a node's number of starts. The node refuses a log in this project's format without it.
const incarnationFile = lastrun.IncarnationFile

// beginIncarnations writes that file if it is missing.
func (d directory) beginIncarnations() error {
	if _, err := fs.ReadFile(d.fsys, d.join(incarnationFile)); !errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	return fs.WriteFile(d.fsys, d.join(incarnationFile), []byte("0\n"))
}

// swap renames the node's log to out, and in to the node's log. Once it has marked
// meta.properties, resume can finish it.
func (d directory) swap(in, out string) error {
	if err := fs.MkdirAll(d.fsys, d.join(metadata.LogDir)); err != nil {
		return err
	}
	meta, err := fs.ReadFile(d.fsys, d.join(metaprops.FileName))
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	// The second copy of the election state belongs to the log that goes. Marking the file flushes the directory.
	if err := d.fsys.Remove(d.join(smallfile.StateFile)); err != nil && !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	marked := fmt.Appendf(meta, "%s%s %s\n%s", swapMark, in, out, blocked)
	if err := fs.WriteFile(d.fsys, d.join(metaprops.FileName), marked); err != nil {
		return err
	}
	_, err = d.resume(true)
	return err
}

// resume returns a plan if an exchange is unfinished, and finishes the exchange if apply is set.
func (d directory) resume(apply bool) (*Plan, error) {
	name := d.join(metaprops.FileName)
	text, err := fs.ReadFile(d.fsys, name)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return nil, err
	}
	meta, rest, marked := strings.Cut(string(text), swapMark)
	if !marked {
		return nil, nil
	}
	var in, out string
	if _, err := fmt.Sscan(rest, &in, &out); err != nil || strings.Contains(in+out, "/") || !strings.HasSuffix(in, stray) || !strings.HasSuffix(out, stray) {
		return nil, fmt.Errorf("%s: the line %q does not name two log directories", name, strings.TrimSpace(swapMark))
	}
	plan := &Plan{
		Action:  Resume,
		Changes: []string{fmt.Sprintf("finish the interrupted exchange: the log moves to %s, and %s takes its place", d.join(out), d.join(in))},
		Steps:   []string{"Follow the steps that the interrupted command printed."},
	}
	if !apply {
		return plan, nil
	}
	names, err := d.fsys.List(d.path)
	if err != nil {
		return nil, err
	}
	rename := func(from, to string) func() error {
		return func() error { return d.fsys.Rename(d.join(from), d.join(to)) }
	}
	// Each step is flushed before the next. The empty first step flushes the last step of a killed process.
	steps := []func() error{func() error { return nil }}
	if slices.Contains(names, in) {
		if slices.Contains(names, metadata.LogDir) {
			steps = append(steps, rename(metadata.LogDir, out))
		}
		steps = append(steps, rename(in, metadata.LogDir))
	}
	steps = append(steps, func() error {
		if meta == "" { // An embedded node may have no such file.
			return d.fsys.Remove(name)
		}
		return fs.WriteFile(d.fsys, name, []byte(meta))
	})
	for _, step := range steps {
		if err := step(); err != nil {
			return plan, err
		}
		if err := d.fsys.SyncDir(d.path); err != nil {
			return plan, err
		}
	}
	return plan, nil
}

// Undo restores the log that the last [Apply] replaced, and keeps the recovered log. If the node has run since the
// recovery, acceptLoss must be set. With dryRun, Undo only returns the plan.
func Undo(cfg node.Config, acceptLoss, dryRun bool) (*Plan, error) {
	d, unlock, err := openDirectory(cfg, !dryRun)
	if err != nil {
		return nil, err
	}
	defer unlock()
	if plan, err := d.resume(!dryRun); plan != nil || err != nil {
		return plan, err
	}
	kept, err := d.kept(original)
	if err != nil {
		return nil, err
	}
	in := kept[highest(kept)]
	if in == "" {
		return nil, fmt.Errorf("%s has no %sN%s, so there is no recovery to undo", d.path, original, stray)
	}
	out, err := d.nextName(undone)
	if err != nil {
		return nil, err
	}
	r, err := readReplica(d.fsys, d.path)
	if err != nil {
		return nil, err
	}
	r.close()
	plan := &Plan{
		Action:  Restore,
		Changes: []string{"keep the current log in " + d.join(out), "bring back " + d.join(in)},
		Steps:   []string{"Undo the recovery on every other node that received it, and restore their configurations, before you start any."},
	}
	var end, epoch int64
	result, _ := fs.ReadFile(d.fsys, d.join(metadata.LogDir, resultFile))
	if _, err := fmt.Sscan(string(result), &end, &epoch); err != nil || end != r.claimed.end || epoch != int64(r.epoch()) {
		plan.Losses = []Loss{{Copy: d.path, From: min(end, r.claimed.end), To: r.claimed.end, Committed: r.committed > end}}
		if plan.Losses, err = d.describeUndo(plan.Losses[0], in); err != nil {
			return nil, err
		}
		plan.Warnings = []string{"The node has run since the recovery. It will lose the records and votes from that time, and nodes that fetched those records will be ahead of it."}
	}
	switch {
	case dryRun:
		return plan, nil
	case plan.Losses != nil && !acceptLoss:
		return plan, ErrLoss
	}
	return plan, d.swap(in, out)
}

// describeUndo adds the metadata and the partitions that are lost if the kept log replaces the current one.
func (d directory) describeUndo(loss Loss, kept string) ([]Loss, error) {
	c := &comparison{states: map[*history]*summary{}}
	defer c.close()
	for _, dir := range []string{d.path, d.join(kept)} {
		r, err := readReplica(d.fsys, dir)
		if err != nil {
			return nil, err
		}
		link([]*replica{r})
		c.replicas = append(c.replicas, r)
	}
	c.replay(c.replicas)
	current, old := c.replicas[0].history, c.replicas[1].history
	all := Loss{From: old.shared(current)}
	c.describe(&all, old, current)
	loss.Changes = all.Changes
	err := c.addPartitions(d.fsys, nil)
	return append([]Loss{loss}, c.lostPartitions(old)...), err
}
