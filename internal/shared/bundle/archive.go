package bundle

import (
	"archive/tar"
	"archive/zip"
	"cmp"
	"crypto/sha256"
	"errors"
	"fmt"
	"io"
	"os"
	"path"
	"path/filepath"
	"strings"

	"github.com/quorate/quorate/internal/shared/unpack"
)

// Reader reads a file, decompressed if it begins like gzip, bzip2 or zstd data.
type Reader struct {
	*unpack.Reader
	file *os.File
}

// NewReader opens a file.
func NewReader(path string) (*Reader, error) {
	f, err := os.Open(path)
	if err != nil {
		return nil, err
	}
	r, err := unpack.NewReader(f, false)
	if err != nil {
		return nil, errors.Join(err, f.Close())
	}
	return &Reader{r, f}, nil
}

// Close closes the file.
func (r *Reader) Close() error { return errors.Join(r.Reader.Close(), r.file.Close()) }

// IsArchive reports whether a file is named like an archive, or begins like one. A JAR file does not count.
func IsArchive(path string) bool {
	if archiveName.MatchString(path) {
		return true
	}
	r, err := NewReader(path)
	if err != nil {
		return false
	}
	defer r.Close()
	return r.IsTar() || r.IsZip() && filepath.Ext(path) != ".jar"
}

// unpack unpacks f into a new directory. It returns "" if f is not an archive, and both a directory and an error if
// only a part could be unpacked.
func (b *Bundle) unpack(f File, depth int) (dir string, err error) {
	r, err := NewReader(f.Path)
	if err != nil {
		return "", err
	}
	defer r.Close()
	isZip := r.IsZip()
	if !isZip && !r.IsTar() {
		if archiveName.MatchString(f.Name) {
			return "", errors.New("the file is named like an archive, but is neither zip nor tar: copy it again, or unpack it")
		}
		return "", nil
	}
	if depth >= b.limits.Depth {
		return "", fmt.Errorf("archives are nested more than %d deep: unpack the outer one first", b.limits.Depth)
	}
	if dir, err = b.tempDir(); err != nil {
		return "", err
	}
	root, err := os.OpenRoot(dir)
	if err != nil {
		return "", err
	}
	defer root.Close()
	kind := "tar"
	if isZip {
		kind, err = "zip", b.unzip(root, f.Path)
	} else {
		err = b.untar(root, r)
	}
	if err != nil && !errors.Is(err, errLimit) {
		err = fmt.Errorf("cannot fully unpack the %s archive: %w", kind, err)
	}
	return dir, err
}

func (b *Bundle) unzip(root *os.Root, name string) error {
	z, err := zip.OpenReader(name)
	if err != nil && !errors.Is(err, zip.ErrInsecurePath) { // extract makes paths local
		return err
	}
	defer z.Close()
	var size float64
	for _, f := range z.File {
		size += float64(f.UncompressedSize64)
	}
	if size > float64(b.limits.Bytes-b.unpacked) {
		return b.tooLarge()
	}
	var failed entryErrors
	for _, f := range z.File {
		if !f.Mode().IsRegular() {
			continue
		}
		r, err := f.Open()
		if f.Flags&1 != 0 {
			err = errors.New("the archive is encrypted: unpack it with unzip")
		}
		if err == nil {
			err = errors.Join(b.extract(root, f.Name, r), r.Close())
		}
		if errors.Is(err, errLimit) {
			return err
		}
		failed.add(f.Name, err)
	}
	return failed.join(nil)
}

func (b *Bundle) untar(root *os.Root, r io.Reader) error {
	var failed entryErrors
	for archive := tar.NewReader(r); ; {
		h, err := archive.Next()
		switch {
		case err == io.EOF:
			_, err = b.copy(io.Discard, r) // verifies the checksum of a compressed stream
			return failed.join(err)
		case err != nil && !errors.Is(err, tar.ErrInsecurePath):
			return failed.join(err)
		case h.Size > b.limits.Bytes-b.unpacked:
			return b.tooLarge()
		case h.Typeflag == tar.TypeReg, h.Typeflag == tar.TypeGNUSparse:
			err = b.extract(root, h.Name, archive)
		case h.Typeflag == tar.TypeLink:
			err = b.link(root, h.Name, h.Linkname)
		default: // directories, devices and symbolic links have no contents
			err = b.count()
		}
		if errors.Is(err, errLimit) {
			return fmt.Errorf("%s: %w", h.Name, err)
		}
		failed.add(h.Name, err)
	}
}

// link extracts a hard link as a copy. GNU tar stores the second mention of a file as a link to itself.
func (b *Bundle) link(root *os.Root, name, target string) error {
	if local(name) == local(target) || isAppleDouble(name) {
		return b.count()
	}
	first, err := root.Open(local(target))
	if err != nil {
		return cmp.Or(b.count(), err)
	}
	return errors.Join(b.extract(root, name, first), first.Close())
}

// entryErrors summarizes the entries that could not be unpacked. They do not affect later entries.
type entryErrors struct {
	first error
	more  int
}

func (e *entryErrors) add(name string, err error) {
	switch {
	case err == nil:
	case e.first == nil:
		e.first = fmt.Errorf("%s: %w", name, err)
	default:
		e.more++
	}
}

// join returns the summary, together with the error that ended the archive, if any.
func (e *entryErrors) join(last error) error {
	err := e.first
	if e.more > 0 {
		err = fmt.Errorf("%w (and %d more entries)", err, e.more)
	}
	if err != nil && last != nil && !errors.Is(err, last) {
		return fmt.Errorf("%w; then %w", err, last)
	}
	return cmp.Or(err, last)
}

// local turns the name of an entry into a relative path that stays inside its directory.
func local(name string) string {
	return filepath.FromSlash(path.Clean("/" + strings.ReplaceAll(name, `\`, "/"))[1:])
}

// isAppleDouble reports whether an entry is one of the metadata files that macOS adds.
func isAppleDouble(name string) bool { return strings.HasPrefix(filepath.Base(local(name)), "._") }

// extract writes one entry to a file. On failure it removes the file, because a partial file would look like
// damage.
func (b *Bundle) extract(root *os.Root, name string, r io.Reader) error {
	name = local(name)
	if err := b.count(); err != nil || isAppleDouble(name) {
		return err
	}
	// An entry whose name is taken goes to a directory of its own, which keeps its name and its siblings.
	earlier := name
	if info, err := root.Lstat(name); err == nil && info.Mode().IsRegular() {
		key := [2]string{root.Name(), name}
		b.repeats[key]++
		name = filepath.Join(fmt.Sprintf("(copy %d)", b.repeats[key]+1), name)
	}
	if err := root.MkdirAll(filepath.Dir(name), 0o700); err != nil {
		return err
	}
	w, err := root.OpenFile(name, os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o600)
	if err != nil {
		return err
	}
	_, err = b.copy(w, r)
	if err = errors.Join(err, w.Close()); err != nil {
		return errors.Join(err, root.Remove(name))
	}
	if name != earlier && sameContents(root, name, earlier) {
		return root.Remove(name)
	}
	return nil
}

// sameContents reports whether two files can be read and are equal.
func sameContents(root *os.Root, a, b string) bool {
	var sums [2]string
	for i, name := range []string{a, b} {
		f, err := root.Open(name)
		if err != nil {
			return false
		}
		sum := sha256.New()
		_, err = io.Copy(sum, f)
		if errors.Join(err, f.Close()) != nil {
			return false
		}
		sums[i] = string(sum.Sum(nil))
	}
	return sums[0] == sums[1]
}

func (b *Bundle) count() error {
	b.entries++
	if b.entries > b.limits.Files {
		return fmt.Errorf("more than %d files in archives: %w", b.limits.Files, errLimit)
	}
	return nil
}

// copy is like io.Copy, but enforces the bundle's size limit.
func (b *Bundle) copy(w io.Writer, r io.Reader) (size int64, err error) {
	for err == nil {
		var n int64
		n, err = io.CopyN(w, r, min(8<<20, b.limits.Bytes-b.unpacked+1))
		size += n
		b.unpacked += n
		if b.unpacked > b.limits.Bytes {
			return size, b.tooLarge()
		}
		b.Report("unpacking", n)
	}
	if err == io.EOF {
		err = nil
	}
	return size, err
}

func (b *Bundle) tooLarge() error {
	return fmt.Errorf("the archive unpacks to more than %d MiB: %w", b.limits.Bytes>>20, errLimit)
}
