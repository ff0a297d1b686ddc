package log

import (
	"encoding/base64"
	"encoding/binary"
	"errors"
	"fmt"
	"path"
	"strconv"
	"strings"

	"github.com/quorate/quorate/impl/fs"
)

// Recovered is the result of Open's recovery.
type Recovered struct {
	// End is the end offset of the log.
	End int64
	// CutBytes is the number of bytes that were truncated from File at position Pos for Reason, or 0 if none were.
	CutBytes int64
	File     string
	Pos      int64
	Reason   string
	// Whole is set if those bytes begin with a batch of full length, none of whose sectors is unwritten. That is more
	// likely damage than a torn write.
	Whole bool
}

// Tail describes what [Open] has cut off, or for the check function of [OpenChecked], what it will cut off.
func (l *Log) Tail() Recovered { return l.found }

// Open opens the log in dir, and makes all data that it keeps durable. It creates dir if needed; the parent must
// exist. It reads every segment, and checks that every batch has a valid checksum, that offsets have no gaps, and
// that epochs do not decrease.
//
// The first bad batch ends the log. If a crash can explain the damage, Open truncates the rest. Otherwise it
// returns a [*CorruptError] and changes nothing. Damage is corruption
//
//   - in any segment but the last, since a segment is flushed before the next one
//     is started;
//   - below the recovery point, and up to the start of the last epoch of
//     leader-epoch-checkpoint, since that data was flushed (this also detects
//     missing segments);
//   - where epochs contradict leader-epoch-checkpoint or decrease, since the
//     checksum of a batch does not cover its epoch;
//   - where a valid batch with a plausible offset follows, unless whole sectors of
//     zeros or padding before it show writes that never reached the disk: a crash
//     may lose the first of two writes and keep the second.
//
// Above these offsets, damage in the last batch or with zeroed sectors is indistinguishable from a torn write.
// Config.RecoveryPointBytes and [Log.SaveRecoveryPoint] bound the amount of such data. After Close there is none.
//
// The tail above the recovery point is written again before it is flushed: after a failed flush in the
// previous process, the kernel may hold pages that are marked clean but were never written.
func Open(fsys fs.FS, dir string, cfg Config) (*Log, Recovered, error) {
	return OpenChecked(fsys, dir, cfg, func(*Log) error { return nil })
}

// OpenChecked is like Open, but calls check after reading the log and before changing anything, and fails if check
// fails. The check function may inspect the log, but must not modify it.
func OpenChecked(fsys fs.FS, dir string, cfg Config, check func(*Log) error) (*Log, Recovered, error) {
	l := &Log{fsys: fsys, dir: dir, cfg: cfg.withDefaults()}
	found, err := l.open(check)
	if err != nil {
		l.closeFiles()
		return nil, Recovered{}, fmt.Errorf("open log %s: %w", dir, err)
	}
	return l, found, nil
}

// open has two phases, so that a log that is refused stays as it was: examine only reads, and restore writes.
func (l *Log) open(check func(*Log) error) (Recovered, error) {
	names, err := l.makeDir()
	if err != nil {
		return Recovered{}, err
	}
	if err := l.examine(names); err != nil {
		return Recovered{}, err
	}
	if err := check(l); err != nil {
		return Recovered{}, err
	}
	return l.found, l.restore(names)
}

// examine reads the small files, and then the segments, which it compares with them.
func (l *Log) examine(names []string) (err error) {
	for _, read := range []func() error{l.readStart, l.readPoint, l.readEpochs} {
		if err := read(); err != nil {
			return err
		}
	}
	if err := l.readForeign(names); err != nil { // it may discard the recovery point
		return err
	}
	if l.found, err = l.scan(names); err != nil {
		return err
	}
	if err := l.checkEpochs(); err != nil {
		return err
	}
	return l.openMetadata(false)
}

// restore makes the directory agree with what examine has found. The segments are durable before the files that describe
// them are written, so it can be repeated after a crash at any point.
func (l *Log) restore(names []string) error {
	if err := l.openMetadata(true); err != nil {
		return err
	}
	if err := l.forget(); err != nil {
		return err
	}
	if l.start.reset {
		return l.resumeReset(names)
	}
	if err := l.repair(l.found); err != nil {
		return err
	}
	if l.adopted {
		if err := l.writeStart(l.start); err != nil {
			return err
		}
	}
	if err := l.writeIndexes(names); err != nil {
		return err
	}
	if err := l.writeDerived(); err != nil {
		return err
	}
	return l.removeProducers()
}

// writeIndexes rebuilds the index files from the batches.
func (l *Log) writeIndexes(names []string) error {
	if err := l.leftovers(names); err != nil {
		return err
	}
	for _, seg := range l.segments[:len(l.segments)-1] {
		if err := l.writeIndex(seg); err != nil {
			return err
		}
	}
	seg := l.active() // the active segment's index is written when it is rolled
	seg.sparse.onDisk = true
	return l.removeIndex(seg)
}

// makeDir makes the directory if it is missing and lists it.
func (l *Log) makeDir() ([]string, error) {
	names, err := l.fsys.List(l.dir)
	if errors.Is(err, fs.ErrNotExist) {
		err = l.fsys.Mkdir(l.dir)
	}
	if err != nil {
		return nil, err
	}
	// Flush the parent even if the directory existed: a process may have died just after creating it.
	if err := l.fsys.SyncDir(path.Dir(l.dir)); err != nil {
		return nil, fmt.Errorf("flush parent: %w", err)
	}
	return names, nil
}

func (l *Log) renderMetadata() []byte {
	return base64.RawURLEncoding.AppendEncode([]byte("version: 0\ntopic_id: "), l.cfg.TopicID[:])
}

// openMetadata validates partition.metadata (PartitionMetadataFile). If create is set, it writes the file if it is
// missing.
func (l *Log) openMetadata(create bool) error {
	name := path.Join(l.dir, metadataFile)
	want := string(l.renderMetadata())
	have, err := fs.ReadFile(l.fsys, name)
	if errors.Is(err, fs.ErrNotExist) {
		if !create {
			return nil
		}
		return fs.WriteFile(l.fsys, name, []byte(want))
	}
	if err != nil {
		return err
	}
	if strings.TrimRight(string(have), "\r\n") != want {
		return &CorruptError{File: name, Offset: -1, Reason: fmt.Sprintf("its %d bytes are not %q", len(have), want)}
	}
	return nil
}

// readPoint reads recovery-point into l.point.
func (l *Log) readPoint() error {
	l.point.name = path.Join(l.dir, pointFile)
	b, err := fs.ReadFile(l.fsys, l.point.name)
	if errors.Is(err, fs.ErrNotExist) {
		l.point.offset = -1 // a new log, or one that Kafka wrote
		return nil
	}
	if err != nil {
		return err
	}
	offset, ok := parsePoint(b)
	if !ok {
		return &CorruptError{File: l.point.name, Offset: -1, Reason: fmt.Sprintf("its %d bytes are not a valid offset with a checksum", len(b))}
	}
	l.point.offset = offset
	return nil
}

// scan reads all segments from the start of the log on, changing nothing on disk.
func (l *Log) scan(names []string) (Recovered, error) {
	bases, err := l.bases(names)
	if err != nil {
		return Recovered{}, err
	}
	l.discardStaleStart(bases)
	if l.start.reset { // a reset makes all segments obsolete
		for _, base := range bases {
			l.old = append(l.old, &segment{base: base, name: path.Join(l.dir, segmentName(base))})
		}
		l.emptyAt(l.start)
		return Recovered{End: l.end}, nil
	}
	if l.wasTrimmedByKafka(bases) {
		if err := l.adopt(bases[0], names); err != nil {
			return Recovered{}, err
		}
	}
	if bases, err = l.setAside(bases); err != nil {
		return Recovered{}, err
	}
	hasSmallFiles := l.point.offset >= 0 || len(l.saved) > 0 || l.unreadable || l.start.offset > 0
	if len(bases) == 0 && hasSmallFiles {
		// The first segment is made durable before any of these files, and is not removed before the next segment
		// is durable.
		return Recovered{}, &CorruptError{File: path.Join(l.dir, segmentName(l.start.offset)), Offset: l.start.offset,
			Reason: fmt.Sprintf("the segment is missing, although %s, %s or %s exists", pointFile, epochFile, startFile)}
	}
	found, err := l.scanFrom(bases)
	if err != nil {
		return found, err
	}
	l.epochs = l.collapse(l.epochs)
	if l.end < l.known() {
		return found, l.CorruptAt(l.end, fmt.Sprintf("the log ends here, but was flushed up to offset %d", l.known()))
	}
	found.End = l.end
	return found, nil
}

// wasTrimmedByKafka reports whether Kafka has deleted the log's first segments, as opposed to their loss. Kafka writes neither a
// recovery point nor a log start, but it takes the epochs of those segments out of leader-epoch-checkpoint.
func (l *Log) wasTrimmedByKafka(bases []int64) bool {
	isKafkas := l.point.offset < 0 && l.start.offset == 0
	if !isKafkas || len(bases) == 0 || bases[0] == 0 {
		return false
	}
	listsEarlierEpoch := len(l.saved) > 0 && l.saved[0].StartOffset < bases[0]
	return !listsEarlierEpoch
}

// bases returns the base offsets in the segments' file names, in order.
func (l *Log) bases(names []string) (bases []int64, err error) {
	for _, name := range names { // the names are sorted, so the bases are too
		stem, ok := strings.CutSuffix(name, segmentSuffix)
		if !ok {
			continue
		}
		base, err := strconv.ParseInt(stem, 10, 64)
		if err != nil || name != segmentName(base) {
			return nil, &CorruptError{File: path.Join(l.dir, name), Offset: -1, Reason: "not a valid segment name"}
		}
		bases = append(bases, base)
	}
	return bases, nil
}

// adopt sets the start of a log that only Kafka has used to the base of its first segment. The epoch of the
// preceding record comes from the name of a snapshot that ends there. Without such a snapshot, none was installed,
// so an epoch from the log is sufficient.
func (l *Log) adopt(base int64, names []string) error {
	epoch := int32(-1)
	for _, name := range names {
		prefix := fmt.Sprintf("%020d-", base)
		if rest, ok := strings.CutPrefix(name, prefix); ok {
			if e, err := strconv.ParseInt(strings.TrimSuffix(rest, ".checkpoint"), 10, 32); err == nil {
				epoch = max(epoch, int32(e))
			}
		}
	}
	if epoch < 0 {
		f, err := l.fsys.Open(path.Join(l.dir, segmentName(base)))
		if err != nil {
			return err
		}
		defer f.Close()
		var head [HeaderSize]byte
		if err := readFull(f, head[:], 0); err != nil {
			return &CorruptError{File: path.Join(l.dir, segmentName(base)), Offset: base,
				Reason: "the log starts here, but has neither a batch nor a snapshot that ends here"}
		}
		epoch = max(0, int32(binary.BigEndian.Uint32(head[posEpoch:])))
	}
	l.start = logStart{offset: base, epoch: epoch, digest: StartDigest(base, epoch)}
	l.adopted = true
	return nil
}

// setAside removes the segments that lie entirely below the log start from the list. They are not read, since a
// crash may have restored only some of them.
func (l *Log) setAside(bases []int64) ([]int64, error) {
	for len(bases) > 1 && bases[1] <= l.start.offset {
		seg := &segment{base: bases[0], name: path.Join(l.dir, segmentName(bases[0]))}
		f, err := l.fsys.Open(seg.name)
		if err != nil {
			return nil, err
		}
		seg.size, err = f.Size()
		f.Close()
		if err != nil {
			return nil, fmt.Errorf("size of %s: %w", seg.name, err)
		}
		l.old, bases = append(l.old, seg), bases[1:]
	}
	if len(bases) > 0 && bases[0] > l.start.offset {
		return nil, &CorruptError{File: path.Join(l.dir, segmentName(bases[0])), Offset: l.start.offset,
			Reason: fmt.Sprintf("segment starts at offset %d", bases[0])}
	}
	return bases, nil
}

// scanFrom reads the segments of the log.
func (l *Log) scanFrom(bases []int64) (found Recovered, err error) {
	l.end, l.digest = l.start.offset, l.start.digest
	if len(bases) > 0 {
		l.end = bases[0]
	}
	if l.end == l.start.offset {
		l.epochs = l.collapse(nil)
	}
	for i, base := range bases {
		name := path.Join(l.dir, segmentName(base))
		if base != l.end {
			return found, &CorruptError{File: name, Offset: l.end,
				Reason: fmt.Sprintf("segment starts at offset %d, but %s ends at offset %d: "+
					"that segment has the wrong length, or a segment is missing", base, segmentName(bases[i-1]), l.end)}
		}
		seg := &segment{base: base, start: l.digest, name: name}
		if seg.file, err = l.fsys.Open(name); err != nil {
			return found, err
		}
		l.segments = append(l.segments, seg)
		if found, err = l.scanSegment(seg, i == len(bases)-1); err != nil {
			return found, err
		}
	}
	return found, nil
}

// repair cuts off the torn tail, and makes the rest durable.
func (l *Log) repair(found Recovered) error {
	if len(l.segments) == 0 {
		seg, err := l.create(l.end, l.digest)
		if err != nil {
			return err
		}
		l.segments = append(l.segments, seg)
	}
	seg := l.active()
	if found.CutBytes > 0 || seg.padded > 0 {
		if err := seg.cut(seg.size); err != nil {
			return fmt.Errorf("cut %s: %w", seg.name, err)
		}
	}
	if err := l.rewriteTail(seg); err != nil {
		return fmt.Errorf("rewrite %s: %w", seg.name, err)
	}
	for _, seg := range l.segments {
		if err := seg.file.Sync(); err != nil {
			return fmt.Errorf("flush %s: %w", seg.name, err)
		}
	}
	if err := l.fsys.SyncDir(l.dir); err != nil {
		return fmt.Errorf("flush directory: %w", err)
	}
	l.flushed = l.end
	return nil
}

// rewriteTail writes the bytes above the recovery point over themselves, so that the next flush covers them (see Open).
func (l *Log) rewriteTail(seg *segment) error {
	pos := int64(0)
	if i := seg.entryBefore(max(l.point.offset, 0)); i >= 0 {
		pos = int64(seg.index[i].pos)
	}
	buf := make([]byte, min(scanBytes, seg.size-pos))
	for pos < seg.size && l.point.offset < l.end {
		chunk := buf[:min(int64(len(buf)), seg.size-pos)]
		if n, err := fs.ReadAt(seg.file, chunk, pos); n < len(chunk) {
			return err
		}
		if _, err := seg.file.WriteAt(chunk, pos); err != nil {
			return err
		}
		pos += int64(len(chunk))
	}
	return nil
}
