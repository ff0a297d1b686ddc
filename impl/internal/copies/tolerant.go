package copies

import "github.com/quorate/quorate/impl/fs"

// BlockSize is the unit in which the system reads and writes a disk.
const BlockSize = 4096

// TolerantFile reads the blocks that the disk cannot as invalid bytes, so that the rest of a segment is still found.
type TolerantFile struct{ fs.File }

func (f TolerantFile) ReadAt(b []byte, at int64) (int, error) {
	n, err := f.File.ReadAt(b, at)
	if !fs.IsUnreadable(err) {
		return n, err
	}
	for n = 0; n < len(b); {
		pos := at + int64(n)
		block := b[n:min(len(b), n+BlockSize-int(pos%BlockSize))]
		got, err := fs.ReadAt(f.File, block, pos)
		if fs.IsUnreadable(err) {
			for i := range block {
				block[i] = 0xff
			}
		} else if got < len(block) {
			return n + got, err
		}
		n += len(block)
	}
	return n, nil
}
