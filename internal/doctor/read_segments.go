package doctor

import (
	"bufio"
	"cmp"
	"encoding/binary"
	"errors"
	"fmt"
	"hash/crc32"
	"io"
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

// maxSegmentBytes bounds the bytes of partitions that are read, since a broker may have terabytes.
const maxSegmentBytes = 256 << 20

var (
	segmentName  = regexp.MustCompile(`^\d{20}\.log$`)
	partitionDir = regexp.MustCompile(`^(.+)-(\d+)$`)
)

// readSegments validates the segments of the partitions in the metadata, the smallest first. A broker validates none
// after a clean shutdown, and serves a damaged batch without logging an error. It returns the first error from opening one.
func (c *cluster) readSegments(files []bundle.File, m *image.Image) (unread error) {
	files = slices.DeleteFunc(slices.Clone(files), func(f bundle.File) bool { return f.Size == 0 || !segmentName.MatchString(filepath.Base(f.Name)) })
	slices.SortStableFunc(files, func(a, b bundle.File) int { return cmp.Compare(a.Size, b.Size) })
	left, r := int64(maxSegmentBytes), bufio.NewReader(nil)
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
		in, err := os.Open(f.Path)
		if err != nil {
			c.unreadSegments++
			if !errors.Is(err, os.ErrNotExist) { // a running broker may have deleted it
				unread = cmp.Or(unread, err)
			}
			continue
		}
		r.Reset(in)
		problem := firstDamage(r)
		in.Close()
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

// firstDamage describes the first invalid batch of a segment, or returns "". It accepts a file that ends inside a batch
// or in zeros, as a running broker's may, and stops at the message formats before Kafka 0.11.
func firstDamage(r io.Reader) string {
	const lengthEnd, magicAt, checksumAt, checksumEnd, smallest = 12, 16, 17, 21, 49
	const largest = maxSegmentBytes // no larger file is read
	var head [checksumEnd]byte
	sum, buffer := crc32.New(castagnoli), make([]byte, 4096)
	for at, previous := int64(0), int64(-1); ; {
		if _, err := io.ReadFull(r, head[:]); err != nil || head[magicAt] < 2 {
			return ""
		}
		offset, size := int64(binary.BigEndian.Uint64(head[:])), int64(int32(binary.BigEndian.Uint32(head[8:])))
		if head[magicAt] > 2 || size < smallest || size > largest || offset <= previous {
			return fmt.Sprintf("byte %d does not begin a batch that follows the one before it", at)
		}
		sum.Reset()
		rest := size + lengthEnd - checksumEnd
		if n, _ := io.CopyBuffer(sum, io.LimitReader(r, rest), buffer); n < rest {
			return ""
		}
		if sum.Sum32() != binary.BigEndian.Uint32(head[checksumAt:]) {
			return fmt.Sprintf("the batch at offset %d has a wrong checksum", offset)
		}
		at, previous = at+lengthEnd+size, offset
	}
}
