package main

import (
	"errors"
	"fmt"
	"hash/crc32"
	"io"
	"os"
	"strconv"
	"strings"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/quorate/quorate/impl/log"
	"github.com/quorate/quorate/impl/metadata"
)

// headerSize is the size of a record batch header in bytes, and overhead the part that its length field excludes.
const (
	headerSize = log.HeaderSize
	overhead   = 12
)

// header is the unvalidated header of a format 2 batch (DefaultRecordBatch).
type header struct{ kmsg.RecordBatch }

// headerOf decodes the header at the start of b, which has at least headerSize bytes.
func headerOf(b []byte) (h header) {
	h.ReadFrom(b) // fails only if the records are missing, after it has read the header
	return h
}

func (h header) last() int64      { return h.FirstOffset + int64(h.LastOffsetDelta) }
func (h header) has(bit int) bool { return h.Attributes>>bit&1 != 0 }

var (
	codecs     = [8]string{"none", "gzip", "snappy", "lz4", "zstd", "5", "6", "7"}
	castagnoli = crc32.MakeTable(crc32.Castagnoli)
)

// batches prints a segment or a checkpoint, one batch at a time.
func (d *dumper) batches(name, base string) error {
	f, err := os.Open(name)
	if err != nil {
		return err
	}
	defer f.Close()
	info, err := f.Stat()
	if err != nil {
		return err
	}
	return d.batchesIn(f, info.Size(), name, base)
}

func (d *dumper) batchesIn(f io.ReaderAt, size int64, name, base string) error {
	if err := d.title(base); err != nil {
		return fmt.Errorf("%s: %w", name, err)
	}
	at, next := int64(0), int64(-1)
	for at < size {
		b, err := readBatch(f, at, size)
		if err != nil {
			return fmt.Errorf("%s: %w", name, err)
		}
		if d.most > 0 && at+int64(len(b)) > d.most {
			return nil
		}
		if b == nil && strings.HasSuffix(base, ".log") && padded(f, at, size) {
			return nil
		}
		if b == nil {
			d.bad = true
			fmt.Fprintf(d.out, "Found %d invalid bytes at the end of %s\n", size-at, base)
			return nil
		}
		h := headerOf(b)
		if next >= 0 && h.FirstOffset != next {
			d.wrong("Non-consecutive offsets in %s: %d is followed by %d", name, next-1, h.FirstOffset)
		}
		next = h.last() + 1
		if err := d.batch(name, at, b); err != nil {
			return err
		}
		at += int64(len(b))
	}
	return nil
}

// title describes a file by the offset and epoch in its name.
func (d *dumper) title(base string) error {
	if base == "bootstrap.checkpoint" {
		fmt.Fprintln(d.out, "KRaft bootstrap snapshot")
		return nil
	}
	if strings.HasSuffix(base, ".log") {
		offset, err := baseOffset(base, ".log")
		if err != nil {
			return err
		}
		fmt.Fprintf(d.out, "Log starting offset: %d\n", offset)
		return nil
	}
	// The name is %020d-%010d.checkpoint. It has extra text around the suffix while the file is being written or
	// deleted.
	var end, epoch int64
	err := errors.New("the file name is not a 20-digit offset followed by a 10-digit epoch")
	if len(base) >= 31 && base[20] == '-' {
		var err1, err2 error
		end, err1 = strconv.ParseInt(base[:20], 10, 64)
		epoch, err2 = strconv.ParseInt(base[21:31], 10, 32)
		if err1 == nil && err2 == nil && end >= 0 && epoch >= 0 {
			err = nil
		}
	}
	if err == nil {
		fmt.Fprintf(d.out, "Snapshot end offset: %d, epoch: %d\n", end, epoch)
	}
	return err
}

// readBatch reads the batch at a position. It returns nil if the batch is incomplete.
func readBatch(f io.ReaderAt, at, size int64) ([]byte, error) {
	var head [headerSize]byte
	if size-at < headerSize {
		return nil, nil
	}
	if _, err := f.ReadAt(head[:], at); err != nil {
		return nil, err
	}
	h := headerOf(head[:])
	n := overhead + int64(h.Length)
	if n < headerSize || n > size-at || h.Magic != 2 {
		return nil, nil
	}
	b := make([]byte, n)
	_, err := f.ReadAt(b, at)
	return b, err
}

// padded reports whether only padding follows, as in the active segment of an embedded node.
func padded(f io.ReaderAt, at, size int64) bool {
	rest := make([]byte, min(size-at, 1<<20))
	n, _ := f.ReadAt(rest, at)
	return int64(n) == size-at && log.IsPadding(rest)
}

// batch prints a batch and its records as kafka-dump-log does. It returns an error if the output has failed.
func (d *dumper) batch(name string, at int64, b []byte) error {
	h := headerOf(b)
	valid := crc32.Checksum(b[21:], castagnoli) == uint32(h.CRC)
	horizon := "OptionalLong.empty"
	if h.has(6) {
		horizon = fmt.Sprintf("OptionalLong[%d]", h.FirstTimestamp)
	}
	timestamps := "CreateTime"
	if h.has(3) {
		timestamps = "LogAppendTime"
	}
	_, err := fmt.Fprintf(d.out, "baseOffset: %d lastOffset: %d count: %d baseSequence: %d lastSequence: %d producerId: %d producerEpoch: %d "+
		"partitionLeaderEpoch: %d isTransactional: %t isControl: %t deleteHorizonMs: %s position: %d %s: %d size: %d magic: %d compresscodec: %s crc: %d isvalid: %t\n",
		h.FirstOffset, h.last(), h.NumRecords, h.FirstSequence, lastSequence(h), h.ProducerID, h.ProducerEpoch,
		h.PartitionLeaderEpoch, h.has(4), h.has(5), horizon, at, timestamps, h.MaxTimestamp, len(b), h.Magic, codecs[h.Attributes&7], uint32(h.CRC), valid)
	if err != nil {
		return err
	}
	if !valid {
		d.wrong("%s: the checksum of the batch at byte %d is wrong", name, at)
		return nil
	}
	it := log.NewBatches(b)
	if !it.Next() {
		d.wrong("%s: the batch at byte %d is not a valid KRaft batch: %v", name, at, it.Err())
		return nil
	}
	batch := it.Batch()
	err = batch.Records(func(r log.Record) error {
		d.record(name, batch, r)
		return nil
	})
	if err != nil {
		d.wrong("%s: the batch at byte %d: %v", name, at, err)
	}
	return nil
}

func lastSequence(h header) int64 {
	if h.FirstSequence < 0 {
		return -1
	}
	return int64(h.FirstSequence + h.LastOffsetDelta)
}

func (d *dumper) record(name string, b log.Batch, r log.Record) {
	line := "| "
	if !d.noMeta {
		key := -1
		if r.Key != nil {
			key = len(r.Key)
		}
		line += fmt.Sprintf("offset: %d CreateTime: %d keySize: %d valueSize: %d sequence: -1 headerKeys: [] ", r.Offset, b.Timestamp, key, len(r.Value))
	}
	if b.Control {
		text, err := control(r)
		if err != nil {
			d.wrong("%s: record %d: %v", name, r.Offset, err)
		}
		line += text
	} else if d.data {
		line += "payload: " + payload(r.Value)
	}
	line = strings.TrimRight(line, " ")
	if line != "|" {
		fmt.Fprintln(d.out, line)
	}
}

// payload formats a data record: a metadata record as JSON, and anything else as a quoted string,
// unless it may be a damaged record that holds a secret.
func payload(b []byte) string {
	text, err := metadata.Format(b)
	if err == nil {
		return text
	}
	if r, _ := metadata.Decode(b); r.Config != nil || r.Scram != nil {
		return fmt.Sprintf("%d bytes that look like a metadata record of type %d but cannot be decoded: %v", len(b), r.Type, err)
	}
	return strconv.QuoteToASCII(string(b))
}
