package supervisor

import (
	"crypto/rand"
	"path"

	"github.com/quorate/quorate/impl/fs"
	"github.com/quorate/quorate/impl/internal/smallfile"
)

// MarkFile holds the mark of the last process that has run a replica in the directory.
const MarkFile = smallfile.MarkFile

// mark is a random text by which a process recognizes the copies of its directory. Each process replaces the mark that it
// finds. So a directory with this process's mark has no record that the process has not seen, and a repair loses nothing.
//
// No later process needs the mark, so it is not flushed.
type mark string

const noMark mark = ""

// readMark returns noMark for a file that is missing or unreadable. It fails if the call says nothing about the file.
func readMark(fsys fs.FS, dir string) (mark, error) {
	text, err := fs.ReadFile(fsys, path.Join(dir, MarkFile))
	if fs.IsInconclusive(err) {
		return noMark, err
	}
	return mark(text), nil
}

// write marks a directory, and first draws the mark if there is none. isIntended reports whether the path leads to that
// directory. Errors are ignored: without the mark, a copy only stops the node instead of being repaired.
func (m *mark) write(fsys fs.FS, dir string, isIntended func() bool) {
	if !isIntended() {
		return
	}
	if *m == noMark {
		*m = mark(rand.Text())
	}
	name := path.Join(dir, MarkFile)
	fsys.Remove(name) // an older copy may share the file by a hard link
	f, err := fsys.Create(name)
	if err != nil {
		return
	}
	defer f.Close()
	if isIntended() { // a volume that was mounted before the file was open must not get the mark
		f.WriteAt([]byte(*m), 0)
	}
}
