package log

import (
	"errors"
	"fmt"
	"path"
	"strconv"
	"strings"

	"github.com/quorate/quorate/impl/fs"
)

// An operator may run Kafka on this directory, and then return. Kafka does not know recovery-point and log-start, so they may be
// wrong afterwards, and Open would report damage. This file recognizes Kafka's use by files that only Kafka writes.

const (
	// producerSuffix is the suffix of Kafka's producer snapshots (%020d.snapshot). Kafka writes one whenever it
	// opens a non-empty log.
	producerSuffix = ".snapshot"
	// kafkaIndexSize is the size in bytes of the active segment's index in Kafka, which preallocates the file and
	// trims it when the segment is rolled (segment.index.bytes).
	kafkaIndexSize = 10 << 20
	// offsetDigits is the length of an offset in a file name.
	offsetDigits = 20
)

// readForeign detects whether Kafka has used the log since the last Open. Kafka does not update
// recovery-point and log-start, but may have truncated the log, reset it to a snapshot, or deleted
// segments. The recovery point is then ignored, and discardStaleStart checks the log start.
func (l *Log) readForeign(names []string) error {
	last := "" // the last segment
	for _, name := range names {
		if strings.HasSuffix(name, segmentSuffix) {
			last = name
		}
		stem, ok := strings.CutSuffix(name, producerSuffix)
		if _, err := strconv.ParseInt(stem, 10, 64); ok && err == nil && len(stem) == offsetDigits {
			l.producers = append(l.producers, path.Join(l.dir, name))
		}
	}
	l.foreign = len(l.producers) > 0
	if last != "" && !l.foreign { // Kafka emptied the log, and was killed
		f, err := fs.OpenRead(l.fsys, path.Join(l.dir, strings.TrimSuffix(last, segmentSuffix)+indexSuffix))
		switch {
		case err == nil:
			size, err := f.Size()
			f.Close()
			if err != nil {
				return fmt.Errorf("size of the index of %s: %w", last, err)
			}
			l.foreign = size == kafkaIndexSize
		case !errors.Is(err, fs.ErrNotExist):
			return err
		}
	}
	if l.foreign {
		l.point.offset = -1
	}
	return nil
}

// discardStaleStart ignores the stored log start if it does not match the segments. After Kafka has used a log, the
// log starts with its first segment.
func (l *Log) discardStaleStart(bases []int64) {
	if l.foreign && (l.start.reset || len(bases) > 0 && bases[0] > l.start.offset) {
		l.start, l.startGone = logStart{}, true
	}
}

// forget removes the outdated files. After a crash, the log looks as if only Kafka had used it: the
// evidence of Kafka's use is removed only after these files are durably gone (see removeProducers).
func (l *Log) forget() error {
	if !l.foreign {
		return nil
	}
	for _, name := range []string{pointFile, startFile} {
		if name == startFile && !l.startGone {
			continue
		}
		if err := l.fsys.Remove(path.Join(l.dir, name)); err != nil && !errors.Is(err, fs.ErrNotExist) {
			return err
		}
	}
	return nil
}

// removeProducers removes the evidence that Kafka has used the log, once the new files are written.
func (l *Log) removeProducers() error {
	if len(l.producers) == 0 {
		return nil
	}
	for _, name := range l.producers {
		if err := l.fsys.Remove(name); err != nil && !errors.Is(err, fs.ErrNotExist) {
			return err
		}
	}
	l.producers = nil
	return l.fsys.SyncDir(l.dir)
}
