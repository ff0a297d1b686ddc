// Package bundle lists the files that a user passes to a diagnostic command: files, directories, standard input,
// and zip or tar archives, which may be nested.
//
// [Open] unpacks archives into a temporary directory and writes nowhere else. [Bundle.Close]
// removes that directory.
package bundle

import (
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"sync"
)

// Limits are the size limits of a bundle.
type Limits struct {
	Files int   // number of files in all directories and archives
	Bytes int64 // bytes unpacked from all archives
	Depth int   // nesting depth of archives; 1 allows no nesting
}

// DefaultLimits are the limits of [Open].
var DefaultLimits = Limits{Files: 200_000, Bytes: 20 << 30, Depth: 3}

// File is a regular file of a bundle.
type File struct {
	// Path is where the file can be read. Name is the file's name in reports, such as bundle.zip/logs/server.log.
	Path, Name string
	Size       int64
	// Arg is the command-line argument through which the file was found. Named reports whether Arg names the file
	// directly.
	Arg   string
	Named bool
}

// Bundle is a list of files.
type Bundle struct {
	Files []File
	// Unread has an error for each file, directory or archive that could not be listed in full.
	Unread []error
	// Progress, if not nil, is called with the number of bytes that were unpacked or read since
	// the last call.
	Progress func(doing string, bytes int64)

	limits   Limits
	unpacked int64
	entries  int
	seen     map[string]bool // real paths
	// repeats counts the further entries of each name, by the archive's directory and the name.
	repeats map[[2]string]int
	temp    string
}

// errLimit makes Open fail. After any other error in an archive, only that entry is skipped, or the rest of a
// stream that cannot be read further.
var errLimit = errors.New("unpack it and name only the logs and metadata directories")

// Open lists the files of args, in which "-" is standard input. progress may be nil.
func Open(args []string, progress func(doing string, bytes int64)) (*Bundle, error) {
	return DefaultLimits.Open(args, progress)
}

// Open is like the function [Open] with other limits.
func (l Limits) Open(args []string, progress func(doing string, bytes int64)) (*Bundle, error) {
	b := &Bundle{limits: l, seen: map[string]bool{}, repeats: map[[2]string]int{}, Progress: progress}
	for _, arg := range args {
		if err := b.addArg(arg); err != nil {
			return nil, errors.Join(err, b.Close())
		}
	}
	return b, nil
}

// Report passes progress to b.Progress, if there is one.
func (b *Bundle) Report(doing string, bytes int64) {
	if b.Progress != nil {
		b.Progress(doing, bytes)
	}
}

func (b *Bundle) addArg(arg string) error {
	f := File{Path: arg, Name: arg, Arg: arg, Named: true}
	if arg == "-" {
		f.Name = "standard input"
		return b.spool(f, os.Stdin)
	}
	info, err := os.Stat(arg)
	switch {
	case err != nil:
		return err
	case info.IsDir():
		return b.addDir(f, 0)
	case !info.Mode().IsRegular():
		pipe, err := os.Open(arg)
		if err != nil {
			return err
		}
		defer pipe.Close()
		return b.spool(f, pipe)
	}
	f.Size = info.Size()
	return b.add(f, 0)
}

// spool copies a stream to a temporary file, since readers make several passes.
func (b *Bundle) spool(f File, r io.Reader) error {
	dir, err := b.tempDir()
	if err != nil {
		return err
	}
	f.Path = filepath.Join(dir, "input")
	w, err := os.Create(f.Path)
	if err != nil {
		return err
	}
	f.Size, err = b.copy(w, r)
	if err = errors.Join(err, w.Close()); err != nil {
		return fmt.Errorf("%s: %w", f.Name, err)
	}
	return b.add(f, 0)
}

// addDir adds the files under a directory. It follows symbolic links to files and directories, such as those in
// Kubernetes' /var/log/containers, and adds each target once.
func (b *Bundle) addDir(dir File, depth int) error {
	if b.visited(dir.Path) {
		return nil
	}
	entries, err := os.ReadDir(dir.Path)
	if err != nil {
		b.Unread = append(b.Unread, err)
	}
	for _, e := range entries {
		f := File{Path: filepath.Join(dir.Path, e.Name()), Name: filepath.Join(dir.Name, e.Name()), Arg: dir.Arg}
		info, err := os.Stat(f.Path)
		switch {
		case errors.Is(err, fs.ErrNotExist): // a dangling link, or a file that was just rotated away
			continue
		case err != nil:
			b.Unread = append(b.Unread, err)
			continue
		case info.IsDir():
			err = b.addDir(f, depth)
		case info.Mode().IsRegular():
			f.Size = info.Size()
			err = b.add(f, depth)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// visited reports whether the file behind path was seen before, and marks it as seen.
func (b *Bundle) visited(path string) bool {
	if real, err := filepath.EvalSymlinks(path); err == nil {
		path = real
	}
	if abs, err := filepath.Abs(path); err == nil {
		path = abs
	}
	seen := b.seen[path]
	b.seen[path] = true
	return seen
}

// archiveName matches the names of files in a directory that may be archives. JAR files are not unpacked.
var archiveName = regexp.MustCompile(`(?i)\.(zip|tar|tgz|tbz2?|tzst|txz|7z|rar|tar\.\w+)$`)

// add adds a regular file, or its contents if it is an archive.
func (b *Bundle) add(f File, depth int) error {
	if b.visited(f.Path) {
		return nil
	}
	if f.Named || archiveName.MatchString(f.Name) {
		dir, err := b.unpack(f, depth)
		if err != nil {
			if err = fmt.Errorf("%s: %w", f.Name, err); errors.Is(err, errLimit) || f.Named && dir == "" {
				return err
			}
			b.Unread = append(b.Unread, err)
		}
		if dir != "" {
			return b.addDir(File{Path: dir, Name: f.Name, Arg: f.Arg}, depth+1)
		}
		if err != nil {
			return nil
		}
	}
	b.Files = append(b.Files, f)
	if len(b.Files) > b.limits.Files {
		return fmt.Errorf("%s: more than %d files: name only the logs and metadata directories", f.Arg, b.limits.Files)
	}
	return nil
}

// temps are the temporary directories of all open bundles.
var temps sync.Map

// tempDir returns a new empty directory.
func (b *Bundle) tempDir() (string, error) {
	if b.temp == "" {
		temp, err := os.MkdirTemp("", "quorate-bundle")
		if err != nil {
			return "", fmt.Errorf("%w: set TMPDIR to a writable directory", err)
		}
		b.temp = temp
		temps.Store(temp, nil)
	}
	return os.MkdirTemp(b.temp, "")
}

// Close removes the unpacked files.
func (b *Bundle) Close() error {
	if b.temp == "" {
		return nil
	}
	defer temps.Delete(b.temp)
	return os.RemoveAll(b.temp)
}

// RemoveAll removes the unpacked files of all open bundles, for a process that was interrupted.
func RemoveAll() {
	for temp := range temps.Range {
		for range 3 { // retry, since files may still be being added
			if os.RemoveAll(temp.(string)) == nil {
				break
			}
		}
	}
}
