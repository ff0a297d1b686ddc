package doctor

// This file validates the segments of the brokers' partitions, up to a limit on their size.

import (
	"bufio"
	"bytes"
	"cmp"
	"encoding/binary"
	"errors"
	"fmt"
	"hash/crc32"
	"io"
	"math"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"

	"github.com/quorate/quorate/impl/fs"
	"github.com/quorate/quorate/impl/image"
	"github.com/quorate/quorate/impl/metaprops"
	"github.com/quorate/quorate/internal/shared/bundle"
)

// maxSegmentBytes bounds the bytes of partitions that are read without [AllSegments], since a running broker may have terabytes.
const maxSegmentBytes = 256 << 20

// Option changes how much [Examine] reads.
type Option func(*cluster)

// AllSegments validates every segment of the partitions, however large they are.
func AllSegments(c *cluster) { c.segmentBytes = math.MaxInt64 }

var (
	segmentName  = regexp.MustCompile(`^\d{20}\.log$`)
	partitionDir = regexp.MustCompile(`^(.+)-(\d+)$`)
)

// readSegments validates the segments of the partitions in the metadata, the smallest first. A broker validates none
// after a clean shutdown, and serves a damaged batch without logging an error. It returns the first error from reading one.
func (c *cluster) readSegments(files []bundle.File, m *image.Image) (unread error) {
	files = slices.DeleteFunc(slices.Clone(files), func(f bundle.File) bool { return f.Size == 0 || !segmentName.MatchString(filepath.Base(f.Name)) })
	slices.SortStableFunc(files, func(a, b bundle.File) int { return cmp.Compare(a.Size, b.Size) })
	left, r := c.segmentBytes, bufio.NewReaderSize(nil, 64<<10)
	for _, f := range files {
		name := partitionDir.FindStringSubmatch(filepath.Base(filepath.Dir(f.Name)))
		if name == nil || m.Topic(name[1]) == nil {
			continue
		}
		left -= f.Size
		if left < 0 {
			c.unreadSegments++
			continue
		}
		problem, err := lastingDamage(f.Path, r)
		if err != nil && !errors.Is(err, os.ErrNotExist) { // a running broker may have deleted it
			unread = cmp.Or(unread, err)
			c.unreadSegments++
		}
		if problem == "" {
			continue
		}
		owner, err := metaprops.Read(fs.OS{}, filepath.Dir(filepath.Dir(f.Path)))
		if err != nil {
			owner.NodeID = metaprops.NoNode
		}
		number, _ := strconv.ParseInt(name[2], 10, 32)
		n, at := c.node(owner.NodeID), located{name[0], evidence{File: f.Name, Text: problem}}
		if p := m.Partition(m.Topic(name[1]).TopicID, int32(number)); p != nil && (p.Leader == n.id || p.Leader < 0) {
			n.damaged = append(n.damaged, at)
		} else {
			n.damagedFollowers = append(n.damagedFollowers, at)
		}
	}
	return unread
}

var castagnoli = crc32.MakeTable(crc32.Castagnoli)

// lastingDamage returns the damage that two readings of a segment agree on. One reading can overtake a broker that fills a
// preallocated file.
func lastingDamage(path string, r *bufio.Reader) (string, error) {
	in, err := os.Open(path)
	if err != nil {
		return "", err
	}
	defer in.Close()
	for before := ""; ; {
		r.Reset(io.NewSectionReader(in, 0, math.MaxInt64))
		problem, err := firstDamage(r)
		if problem == "" || problem == before {
			return problem, err
		}
		before = problem
	}
}

// firstDamage describes the first invalid batch of a segment, or returns "". It accepts a file that ends inside a batch
// or in zeros, as a running broker's may.
func firstDamage(r io.Reader) (string, error) {
	const lengthEnd, magicAt, checksumEnd, largest = 12, 16, 21, 256 << 20
	var head [checksumEnd]byte
	current, old, buffer := crc32.New(castagnoli), crc32.NewIEEE(), make([]byte, 4096)
	for at, previous := int64(0), int64(-1); ; {
		if _, err := io.ReadFull(r, head[:]); err != nil {
			return "", unlessEnd(err)
		}
		if head == [checksumEnd]byte{} {
			if isEnd, err := onlyZeros(r, buffer); isEnd || err != nil {
				return "", err
			}
		}
		// The formats before Kafka 0.11 have another checksum, which precedes the magic byte and covers it.
		sum, checksumAt, covered, smallest := current, magicAt+1, checksumEnd, int64(49)
		if head[magicAt] < 2 {
			sum, checksumAt, covered, smallest = old, lengthEnd, magicAt, 14
		}
		offset, size := int64(binary.BigEndian.Uint64(head[:])), int64(int32(binary.BigEndian.Uint32(head[8:])))
		if head[magicAt] > 2 || size < smallest || size > largest || offset <= previous {
			return fmt.Sprintf("byte %d does not begin a batch that follows the one before it", at), nil
		}
		sum.Reset()
		sum.Write(head[covered:])
		rest := size + lengthEnd - checksumEnd
		if n, err := io.CopyBuffer(sum, io.LimitReader(r, rest), buffer); n < rest {
			return "", err
		}
		if sum.Sum32() != binary.BigEndian.Uint32(head[checksumAt:]) {
			return fmt.Sprintf("the batch at offset %d has a wrong checksum", offset), nil
		}
		at, previous = at+lengthEnd+size, offset
	}
}

// onlyZeros reports whether all remaining bytes are zero.
func onlyZeros(r io.Reader, buffer []byte) (bool, error) {
	for {
		n, err := r.Read(buffer)
		if isZero := bytes.Count(buffer[:n], []byte{0}) == n; !isZero || err != nil {
			return isZero, unlessEnd(err)
		}
	}
}

func unlessEnd(err error) error {
	if err == io.EOF || err == io.ErrUnexpectedEOF {
		return nil
	}
	return err
}
