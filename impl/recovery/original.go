package recovery

import (
	"cmp"
	"errors"
	"fmt"
	"path"
	"strings"

	"github.com/quorate/quorate/impl/fs"
	"github.com/quorate/quorate/impl/internal/lastrun"
	"github.com/quorate/quorate/impl/internal/smallfile"
	"github.com/quorate/quorate/impl/metadata"
	"github.com/quorate/quorate/impl/metaprops"
	"github.com/quorate/quorate/impl/node"
	"github.com/quorate/quorate/impl/quorumstate"
)

// A recovery by hand first copies the node's log directory, and then changes it in place. Both Undo and the next call after an
// interruption copy that original back.

// Extra log directories next to the node's own are named __cluster_metadata-0.KIND-stray. A Kafka broker ignores
// names of this form, but refuses other directories that are not named like a partition.
const (
	staged   = metadata.LogDir + ".staged-stray"
	partial  = metadata.LogDir + ".partial-stray" // is being filled or deleted
	original = metadata.LogDir + ".original"
	undone   = metadata.LogDir + ".undone"
	stray    = "-stray"
)

// While the log changes, meta.properties ends with an invalid version, so that neither Kafka nor kraftd starts. It also names
// the directory to bring back, and the one in which to keep the log before that. Earlier releases exchanged the two.
const (
	swapMark = "\n# exchanging log directories: "
	blocked  = "version=kraftd recover was interrupted: run it again with -dry-run=false\n"
)

// resultFile holds the end offset, epoch and incarnation of a recovered node, which lets Undo detect that it has run.
const resultFile = "recovered"

// volumeFile is in the log directory while a command changes it. Another volume may be mounted there after an interruption.
const volumeFile = ".recovering"

// outside are the files that describe a log directory from beside it.
var outside = []string{smallfile.StateFile, lastrun.IncarnationFile}

// lastKept returns the highest number that a kept directory of some kinds has, or 0.
func lastKept(names []string, kinds ...string) (most int) {
	for _, name := range names {
		for _, kind := range kinds {
			var n int
			if _, err := fmt.Sscanf(name, kind+"%d"+stray, &n); err == nil {
				most = max(most, n)
			}
		}
	}
	return most
}

// nextName returns the name under which the node's log is kept next.
func (r *replica) nextName(kind string) string {
	return fmt.Sprint(kind, lastKept(r.last.Names, original, undone)+1, stray)
}

// keptEpoch returns the highest epoch in the kept directories. Other nodes may have seen it, even
// if its recovery was undone here.
func (r *replica) keptEpoch() (epoch int32, err error) {
	for _, name := range r.last.Names {
		if lastKept([]string{name}, original, undone) > 0 {
			content, failed := smallfile.ReadIfIntact(r.fsys, path.Join(r.dir, name, quorumstate.FileName))
			e, _, _ := quorumstate.Decode(content) // this may be the damaged file
			epoch, err = max(epoch, e.Epoch), cmp.Or(err, failed)
		}
	}
	return epoch, err
}

// keep copies the log directory to partial, with the files that describe it from outside.
func (d directory) keep() {
	d.remove(partial)
	logs, kept := d.mkdir(metadata.LogDir), d.mkdir(partial)
	logs.put(volumeFile, nil)
	logs.copy(kept, logs.list()...)
	d.copy(kept.mkdir(lastrun.KeptFiles), outside...)
	if d.err() != nil {
		fs.RemoveAll(d.fsys, kept.path) // it may have filled the disk, and the next call removes it in any case
	}
}

// mark is the content of meta.properties. in and out are the names after swapMark, or empty.
type mark struct{ meta, in, out string }

func (d directory) readMark() (m mark, err error) {
	name := d.join(metaprops.FileName)
	text, err := smallfile.ReadIfIntact(d.fsys, name)
	meta, rest, marked := strings.Cut(string(text), swapMark)
	m.meta = meta
	fmt.Sscan(rest, &m.in, &m.out)
	isValid := strings.HasSuffix(m.in, stray) && strings.HasSuffix(m.out, stray) && !strings.Contains(m.in+m.out, "/")
	if marked && !isValid {
		return mark{}, fmt.Errorf("%s: the line %q does not name two log directories", name, strings.TrimSpace(swapMark))
	}
	return m, err
}

// setMark marks meta.properties, or removes the mark if in is empty.
func (d directory) setMark(in, out string) {
	m, err := d.readMark()
	d.check(err)
	switch {
	case in != "":
		d.put(metaprops.FileName, []byte(m.meta+swapMark+in+" "+out+"\n"+blocked))
	case m.meta == "": // An embedded node may have no such file.
		d.remove(metaprops.FileName)
	default:
		d.put(metaprops.FileName, []byte(m.meta))
	}
}

// install keeps the node's log under a name, and then writes the new one.
func (d directory) install(own *replica, c *contents, kept string) error {
	_, err := metaprops.Restore(d.fsys, d.path, func(string) bool { return true })
	d.check(err)
	d.keep()
	d.setMark(kept, partial)
	d.rename(partial, kept)
	c.write(d, own)
	d.setMark("", "")
	d.sub(metadata.LogDir).remove(volumeFile)
	return d.err()
}

// resume replaces the log by the files of m.in, and removes the mark. That directory goes last, so all steps can be repeated.
func (d directory) resume(m mark) error {
	d.flush() // for the last step of a killed process
	logs, kept := d.mkdir(metadata.LogDir), d.sub(m.in)
	if d.has(m.in) {
		isOfThisRelease := kept.has(lastrun.KeptFiles)
		if isOfThisRelease && !logs.has(volumeFile) {
			d.check(fmt.Errorf("%s is missing: mount the volume that the interrupted command used (docs/recovery.md)", logs.join(volumeFile)))
		}
		if m.out != partial && !d.has(m.out) {
			d.keep()
			d.rename(partial, m.out)
		}
		d.remove(partial, smallfile.StateFile) // the latter describes the log that goes
		// Earlier releases did not keep the incarnation, and a node that has run here would miss it.
		if isOfThisRelease && !d.has(metaprops.CopyName) {
			d.remove(lastrun.IncarnationFile)
		}
		logs.remove(logs.list()...)
		kept.copy(logs, kept.list()...)
		kept.sub(lastrun.KeptFiles).copy(d, outside...)
		d.rename(m.in, partial)
	}
	d.remove(partial)
	logs.remove(volumeFile)
	d.setMark("", "")
	return d.err()
}

// run plans a recovery or its undoing, unless an interrupted command must be ended instead. If apply is set, it locks the
// node's directory and carries the plan out. An interrupted recovery is then taken back, and begins again.
func run(cfg node.Config, o Options, apply, isUndo bool) (*Plan, error) {
	d := directoryOf(cfg)
	if cfg.Dir == "" {
		return nil, errors.New("the node's configuration names no directory")
	}
	if apply {
		unlock, err := cfg.System().Lock(d.path)
		if err != nil {
			return nil, fmt.Errorf("lock %s: %w; the node must be stopped", d.path, err)
		}
		defer unlock()
	}
	m, err := d.readMark()
	if m.in != "" && apply {
		err = d.resume(m)
	}
	if err != nil {
		return nil, err
	}
	if beginsAgain := apply && !isUndo && m.out == partial; m.in != "" && !beginsAgain {
		step := "Follow the steps that the interrupted command printed."
		if m.out == partial {
			step = "The log is then as it was before the recovery. Unless you use -undo, the recovery begins again."
		}
		change := "end the interrupted command: the log gets the files of " + d.join(m.in)
		return &Plan{Action: Resume, Changes: []string{change}, Steps: []string{step}}, nil
	}
	c, err := compare(d.fsys, cfg.Log, append([]string{d.path}, o.From...)...)
	defer c.close()
	if err != nil {
		return nil, err
	}
	p := &planner{Options: o, comparison: c, node: cfg, dir: d, own: c.replicas[0]}
	if isUndo {
		return p.undo(apply)
	}
	return p.recover(apply)
}

// Undo restores the log that the last [Apply] replaced, and keeps the recovered log. If the node has run since the
// recovery, acceptLoss must be set. With dryRun, Undo only returns the plan.
func Undo(cfg node.Config, acceptLoss, dryRun bool) (*Plan, error) {
	return run(cfg, Options{AcceptLoss: acceptLoss}, !dryRun, true)
}

func (p *planner) undo(apply bool) (_ *Plan, err error) {
	d, r := p.dir, p.own
	number := lastKept(r.last.Names, original)
	if number == 0 {
		return nil, fmt.Errorf("%s has no %sN%s, so there is no recovery to undo", d.path, original, stray)
	}
	m := mark{in: fmt.Sprint(original, number, stray), out: r.nextName(undone)}
	plan := &Plan{
		Action:  Restore,
		Changes: []string{"keep the current log in " + d.join(m.out), "bring back " + d.join(m.in)},
		Steps:   []string{"Undo the recovery on every other node that received it, and restore their configurations, before you start any."},
	}
	if plan.Losses, err = p.lossesOfUndo(d.join(m.in)); err != nil {
		return nil, err
	}
	if plan.Losses != nil {
		plan.Warnings = []string{"The node has run since the recovery. It will lose the records and votes from that time, and nodes that fetched those records will be ahead of it."}
	}
	switch {
	case !apply:
		return plan, nil
	case plan.Losses != nil && !p.AcceptLoss:
		return plan, ErrLoss
	}
	d.keep() // before the mark, so that the node can still start if there is no space
	d.setMark(m.in, m.out)
	d.rename(partial, m.out)
	return plan, d.resume(m)
}

// lossesOfUndo returns what is lost if a kept log replaces the node's, or nil if the node has not run since its recovery.
// Even without a new record, it may have voted, or acknowledged those that the recovery gave it.
func (c *comparison) lossesOfUndo(kept string) ([]Loss, error) {
	r := c.replicas[0]
	result, err := smallfile.ReadIfIntact(r.fsys, path.Join(r.logDir, resultFile))
	end, epoch, incarnation := int64(0), int32(-1), r.last.Incarnation // earlier releases omit the last
	fmt.Sscan(string(result), &end, &epoch, &incarnation)
	hasStarted := incarnation != r.last.Incarnation || r.last.Marks.Foreign
	if err != nil || !hasStarted && end == r.end.end && epoch == r.epoch() {
		return nil, err
	}
	before, err := compare(r.fsys, r.config, kept)
	defer before.close()
	if err := cmp.Or(err, c.addPartitions(r.fsys, nil)); err != nil {
		return nil, err
	}
	old := before.replicas[0]
	loss := Loss{Copy: r.dir, From: old.history.shared(r.history), To: r.claimed.end, Committed: r.committed > end}
	loss.describe(old, r)
	loss.From = min(end, loss.To)
	return append([]Loss{loss}, c.lostPartitions(old)...), nil
}
