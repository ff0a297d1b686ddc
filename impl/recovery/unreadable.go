package recovery

import (
	"errors"
	"syscall"

	"github.com/quorate/quorate/impl/fs"
)

// isShortage reports whether an error is a shortage of the process, not damage to a file.
func isShortage(err error) bool {
	return errors.Is(err, syscall.EMFILE) || errors.Is(err, syscall.ENFILE) || errors.Is(err, syscall.ENOMEM)
}

// blockSize is the unit in which the system reads and writes a disk.
const blockSize = 4096

// tolerantFile reads the blocks that the disk cannot as invalid bytes, so that the rest of a segment is still found.
type tolerantFile struct{ fs.File }

func (f tolerantFile) ReadAt(b []byte, at int64) (int, error) {
	n, err := f.File.ReadAt(b, at)
	if !fs.IsUnreadable(err) {
		return n, err
	}
	for n = 0; n < len(b); {
		pos := at + int64(n)
		block := b[n:min(len(b), n+blockSize-int(pos%blockSize))]
		got, err := f.File.ReadAt(block, pos)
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
