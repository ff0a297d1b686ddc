package metadatalog

// This file reads the copies of a metadata log, and validates the best one.

import (
	"fmt"
	"path/filepath"
	"slices"

	"github.com/quorate/quorate/internal/shared/bundle"
)

// Check reads the metadata log of a cluster and validates it. Each name is the log's directory, a directory above
// it, a zip or tar archive of either, or a file of the log. If there are several copies, the most recent intact
// copy is validated and the others are compared with it. Damage is reported in the result.
func Check(names ...string) (*Report, error) {
	b, err := bundle.Open(names, nil)
	if err != nil {
		return nil, err
	}
	defer b.Close()
	replicas := find(b.Files)
	for _, f := range b.Files {
		if f.Named && !IsDataFile(f.Name) {
			l, err := renamed(f)
			if err != nil {
				return nil, err
			}
			replicas = append(replicas, l)
		}
	}
	var unread []string
	for _, err := range b.Unread {
		unread = append(unread, err.Error())
	}
	used := map[string]bool{} // arguments
	for _, f := range b.Files {
		used[f.Arg] = used[f.Arg] || f.Named || slices.ContainsFunc(replicas, func(l *replica) bool { return l.Name == filepath.Dir(f.Name) })
	}
	for _, name := range names {
		if !used[name] && !slices.ContainsFunc(replicas, func(l *replica) bool {
			return filepath.Dir(l.Name) == filepath.Clean(name) || l.Name == filepath.Clean(name)
		}) || len(replicas) == 0 {
			unread = append(unread, fmt.Sprintf("%s: no metadata log. It is in the directory %s below log.dirs (or metadata.log.dir) of a controller or broker, "+
				"in files such as 00000000000000000000.log", name, LogDir))
		}
	}
	if len(replicas) == 0 {
		return nil, fmt.Errorf("%s", slices.Concat(unread, []string{"no metadata log was given"})[0])
	}
	return check(replicas, unread)
}

// CheckFiles is like [Check], for files that are already listed in a bundle. It returns nil if they contain no copy
// of the log.
func CheckFiles(files []bundle.File) (*Report, error) {
	replicas := find(files)
	if len(replicas) == 0 {
		return nil, nil
	}
	return check(replicas, nil)
}

func check(replicas []*replica, unread []string) (*Report, error) {
	files := Report{Unread: unread, lastEpoch: -1}
	for _, l := range replicas {
		l.scan(&files, len(replicas) > 1)
		files.Copies = append(files.Copies, l.Copy)
	}
	ref := best(replicas, &files)
	files.Checked = ref.Name
	if err := files.compare(ref, replicas); err != nil {
		return nil, err
	}
	files.advise(ref, replicas)
	r, err := validate(files, ref, nil)
	if err != nil || len(r.Violations)+len(r.Weaknesses) == 0 {
		return r, err
	}
	w := &watch{of: map[key]*history{}} // a second pass records the history of each violation
	for _, v := range slices.Concat(r.Violations, r.Weaknesses) {
		if v.Topic != "" {
			w.of[key{v.topic, v.Partition}] = &history{}
		}
	}
	return validate(files, ref, w)
}

// validate replays a copy and adds the result to r.
func validate(r Report, l *replica, w *watch) (*Report, error) {
	r.Notes, r.Violations, r.Broken = slices.Clone(r.Notes), slices.Clone(r.Violations), nil
	for _, v := range r.Violations {
		r.count(v.Rule)
	}
	j := newValidator(&r, w)
	if err := j.log(l); err != nil {
		return nil, err
	}
	j.finish()
	j.listRegistrations(l.Voters)
	return &r, nil
}

// log replays a copy from offset 0 or, if that was deleted, from a snapshot. After missing records
// it checks no rules until the next snapshot, since the state is unknown.
func (j *validator) log(l *replica) error {
	r := j.report
	next := l.start()
	if s := l.snapshotAfter(next); s != nil && (next > 0 || len(l.segments) == 0) {
		if err := j.load(s); err != nil {
			return err
		}
		next = s.base
	} else if next > 0 {
		j.blind = true
		r.Unchecked = append(r.Unchecked, fmt.Sprintf("%s begins at offset %d, and there is no snapshot to start from: rules are not checked", l.Name, next))
	}
	for s, b := range l.batches(next, ignoreProblem) {
		if b.End() <= next {
			continue
		}
		if snapshot := l.snapshotAfter(next); b.Base > next && snapshot != nil && snapshot.base == b.Base {
			if err := j.load(snapshot); err != nil {
				return err
			}
		} else if b.Base > next && !j.blind {
			j.blind = true
			r.Unchecked = append(r.Unchecked, fmt.Sprintf("%s: offsets %d to %d are missing: later records are read, but rules are not checked before the next snapshot", s.name, next, b.Base-1))
		}
		if !slices.Contains(r.Files[max(0, len(r.Files)-len(l.snapshots)-1):], s.name) {
			r.Files = append(r.Files, s.name)
		}
		next = b.End()
		if err := j.batch(b); err != nil {
			return fmt.Errorf("%s: %w", s.name, err)
		}
		if snapshot := l.snapshotAfter(next); snapshot != nil && snapshot.base == next {
			use := j.agrees
			if j.blind {
				use = j.load
			}
			if err := use(snapshot); err != nil {
				return err
			}
		}
	}
	if len(r.Files) == 0 {
		r.Files = []string{l.Name}
	}
	return nil
}

// replaySnapshot replays the records of a snapshot.
func (j *validator) replaySnapshot(s *file) error {
	j.snapshot = true
	defer func() { j.snapshot = false }()
	for b, err := range s.batches() {
		if err == nil {
			j.now = place{Offset: s.base, Base: s.base, Epoch: s.epoch}
			err = j.batch(b)
		}
		if err != nil {
			return fmt.Errorf("%s: %w", s.name, err)
		}
	}
	return nil
}

// load replaces the state by that of a snapshot, and checks it.
func (j *validator) load(s *file) error {
	j.cluster, j.blind, j.dataEnd = newCluster(), false, 0
	clear(j.unled)
	j.report.Files = append(j.report.Files, s.name)
	if err := j.replaySnapshot(s); err != nil {
		return err
	}
	for _, t := range j.topics {
		for _, p := range t.parts {
			if p != nil {
				j.state(p)
				if _, without := j.leaderless[p]; without {
					j.unled[p] = j.now
				}
			}
		}
	}
	j.settle()
	return nil
}

// agrees compares a snapshot with the state that replaying the log gives at the snapshot's end offset.
func (j *validator) agrees(s *file) error {
	other := newValidator(&Report{}, nil)
	if err := other.replaySnapshot(s); err != nil {
		return err
	}
	j.report.Files = append(j.report.Files, s.name)
	differ := func(p *partition, format string, args ...any) {
		j.violate(p, "SnapshotAgrees", "%s: "+format, append([]any{filepath.Base(s.name)}, args...)...)
	}
	if other.partitions != j.partitions {
		differ(nil, "the snapshot has %d partitions, but the log has %d", other.partitions, j.partitions)
	}
	for id, t := range other.topics {
		mine := j.topics[id]
		for i, p := range t.parts {
			if p == nil {
				continue
			}
			if mine == nil || i >= len(mine.parts) || mine.parts[i] == nil {
				differ(nil, "%s-%d is not in the log", t.name, i)
			} else if is, was := mine.parts[i].text(), p.text(); is != was || mine.parts[i].Epoch != p.Epoch {
				differ(mine.parts[i], "partition epoch %d, %s; the log gives partition epoch %d, %s", p.Epoch, was, mine.parts[i].Epoch, is)
			}
		}
	}
	for id, b := range other.brokers {
		if mine := j.brokers[id]; b.registered && (mine == nil || mine.epoch != b.epoch || mine.fenced != b.fenced) {
			differ(nil, "broker %d has epoch %d, fenced %t, which differs from the log", id, b.epoch, b.fenced)
		}
	}
	return nil
}
