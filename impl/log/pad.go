package log

import "bytes"

// A flush that changes the length of a file has to write its inode too, or the file system's
// journal. So the last segment may be padded to the end of its block (Config.PadBytes), and the
// next small batches overwrite the padding. It is cut off when the segment is left or the log is
// closed, and after a crash by Open.

// padByte reads as the start of a batch that is longer than any file, which Kafka takes for the
// end (FileLogInputStream.nextBatch). At zeros it throws.
const padByte = 0x7f

// IsPadding reports whether all that follows the last batch of a segment is padding.
func IsPadding(rest []byte) bool { return filledWith(rest, padByte) }

func filledWith(b []byte, c byte) bool { return bytes.Count(b, []byte{c}) == len(b) }

// pad pads a segment behind n bytes that were just written at its size, unless it is padded there
// or few such batches would fit. It needs mu.
func (l *Log) pad(seg *segment, n int64) error {
	end, block := seg.size+n, l.cfg.PadBytes
	if 2*n > block || end <= seg.padded || end%block == 0 {
		return nil
	}
	padding := bytes.Repeat([]byte{padByte}, int(block-end%block))
	if _, err := seg.file.WriteAt(padding, end); err != nil {
		return err
	}
	seg.padded = end + int64(len(padding))
	return nil
}

// flushUnpadded cuts off the padding, and flushes. It needs flushing.
func (l *Log) flushUnpadded() error {
	l.mu.Lock()
	if seg := l.active(); l.err == nil && seg.padded > seg.size {
		if err := seg.cut(seg.size); err != nil {
			l.failLocked("truncate "+seg.name, err)
		}
		l.truncated = true
	}
	l.mu.Unlock()
	return l.flush()
}

// cut ends the file of a segment at a position.
func (s *segment) cut(pos int64) error {
	s.padded = 0
	return s.file.Truncate(pos)
}
