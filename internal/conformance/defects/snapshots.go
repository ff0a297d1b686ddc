package defects

import "github.com/quorate/quorate/internal/shared/planted"

func driver(old, new string) planted.Edit { return edit("impl/driver/snapshots.go", old, new) }

// further lists defects in the core and the driver, mostly in taking, naming, transferring and installing
// snapshots, and in deleting the log prefix.
var further = []planted.Fault{
	// Advance of the log start.
	{Name: "start-keeps-snapshots", What: "after the log start advances, older snapshots are still listed", Edits: []planted.Edit{
		in("snapshots.go", "\tfor len(l.snapshots) > 0 && l.snapshots[0].ID.End < id.End {\n\t\tl.snapshots = l.snapshots[1:]\n\t}\n", ""),
	}},
	{Name: "start-serves-below", What: "a leader serves a fetch below its log start", Edits: []planted.Edit{
		in("snapshots.go", "offset < l.start || epoch < first.Epoch", "epoch < first.Epoch"),
	}},
	{Name: "start-uncommitted", What: "a log may start at a snapshot that the replica does not have", Edits: []planted.Edit{
		in("snapshots.go", "\tif !l.holds(id) || id.End <= l.start {\n\t\treturn\n\t}\n\tr.assert(id.End <= r.highestHW, \"the log start passed the high watermark\")\n\tr.assert(id.End <= l.flushed, \"the log start passed the flushed offset\")\n",
			"\tif id.End <= l.start {\n\t\treturn\n\t}\n\tif id.End+1 <= l.flushed {\n\t\tid.End++\n\t}\n"),
	}},
	{Name: "start-deletes-first", What: "snapshots before the new log start are deleted before it is stored", Edits: []planted.Edit{
		edit("impl/driver/start.go", "\tif err := d.log.AdvanceStart(id.End, id.Epoch); err != nil {\n",
			"\tif err := d.deleteBefore(id.End); err != nil {\n\t\treturn err\n\t}\n\tif err := d.log.AdvanceStart(id.End, id.Epoch); err != nil {\n"),
	}},

	// Transfer.
	{Name: "transfer-other-name", What: "a follower requests a snapshot with its current epoch instead of the snapshot's", Edits: []planted.Edit{
		in("snapshot_follower.go", "*s = receiving{id: id, epoch: r.epoch, transfer: s.transfer + 1}",
			"*s = receiving{id: SnapshotID{End: id.End, Epoch: r.epoch}, epoch: r.epoch, transfer: s.transfer + 1}"),
	}},
	{Name: "transfer-size", What: "a transfer ends one chunk early", Edits: []planted.Edit{
		in("snapshot_follower.go", "\t\tif s.position == s.size {\n", "\t\tif s.position+length >= s.size {\n"),
	}},
	{Name: "transfer-unverified", What: "a snapshot is installed even if its verification failed", Edits: []planted.Edit{
		in("snapshot_follower.go", "\tif in.Error != None || r.role != Follower {\n", "\tif r.role != Follower {\n"),
	}},

	// Install.
	{Name: "install-keeps-epochs", What: "a log that a snapshot replaced remembers its old epochs", Edits: []planted.Edit{
		in("snapshots.go", "\tl.epochs = l.epochs[:0]\n\tl.snapshots = append(l.snapshots[:0], s)\n", "\tl.snapshots = append(l.snapshots[:0], s)\n"),
	}},
	{Name: "install-log-first", What: "the log is emptied before the snapshot that replaces it is renamed", Edits: []planted.Edit{
		driver("\tif err := s.part.Freeze(); err != nil {\n\t\treturn err\n\t}\n\ts.part = nil\n\tif err := d.reset(id); err != nil {\n\t\treturn err\n\t}\n",
			"\tif err := d.log.ResetTo(id.End, id.Epoch, log.StartDigest(id.End, id.Epoch)); err != nil {\n\t\treturn err\n\t}\n"+
				"\tif err := s.part.Freeze(); err != nil {\n\t\treturn err\n\t}\n\ts.part = nil\n\tif err := d.reset(id); err != nil {\n\t\treturn err\n\t}\n"),
	}},
	{Name: "install-half", What: "a restart does not finish a snapshot install that a crash interrupted", Edits: []planted.Edit{
		driver("if n := len(ids); n > 0 && !contains(d.log, ids[n-1]) {", "if n := len(ids); n > 1<<30 && !contains(d.log, ids[n-1]) {"),
	}},

	// Take.
	{Name: "snapshot-name-early", What: "a snapshot is renamed before its content is flushed", Edits: []planted.Edit{
		edit("impl/snapshot/part.go", "\tif p.err = p.file.Sync(); p.err != nil {\n\t\tp.err = fmt.Errorf(\"flush %s: %w\", p.name, p.err)\n\t\treturn p.err\n\t}\n\tif p.err = p.fsys.Rename(p.name, to); p.err != nil {\n\t\tp.err = fmt.Errorf(\"rename %s: %w\", p.name, p.err)\n\t\treturn p.err\n\t}\n\tp.gone = true\n",
			"\tif p.err = p.fsys.Rename(p.name, to); p.err != nil {\n\t\tp.err = fmt.Errorf(\"rename %s: %w\", p.name, p.err)\n\t\treturn p.err\n\t}\n\tp.gone = true\n\tif p.err = p.fsys.SyncDir(p.dir); p.err != nil {\n\t\treturn p.err\n\t}\n\tif p.err = p.file.Sync(); p.err != nil {\n\t\tp.err = fmt.Errorf(\"flush %s: %w\", p.name, p.err)\n\t\treturn p.err\n\t}\n"),
	}},

	// Flush.
	{Name: "flush-covers-all", What: "a flush counts for records appended after it began", Edits: []planted.Edit{
		in("commit.go", "\tl.flushed = max(l.flushed, in.End)\n", "\tl.flushed = l.end\n"),
	}},

	// Elections.
	{Name: "pre-vote-of-follower", What: "a follower with a live leader grants a pre-vote", Edits: []planted.Edit{
		in("quorum.go", "return q.preVote && q.upToDate && !q.fetched", "return q.preVote && q.upToDate"),
	}},
}
