package segments

// This file lists the files that may belong to a recording, and those that are left out.

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"slices"

	"github.com/quorate/quorate/internal/shared/bundle"
)

// Omission is a file, or a part of one, that was not checked.
type Omission struct {
	File string `json:"file"`
	Why  string `json:"why"`
	// Unread is set if it may have entries that no other file has. The run is then not accepted.
	Unread bool `json:"unread"`
}

const compressed = `(\.(zst|gz|bz2|xz|lz4))?$`

var (
	traceName = regexp.MustCompile(`^node-.*\.(ndjson|events)` + compressed)
	// recordingName also matches the names that quorate.trace.file is likely to have, except for macOS's ._NAME.
	recordingName = regexp.MustCompile(`^(node-.*\.ndjson|[^.].*\.events)` + compressed)
	// companionName matches the files of a run that other readers take.
	companionName = regexp.MustCompile(`^(run\.json|(concerns|calls|history|committed)\b.*\.ndjson)` + compressed)
)

// IsName reports whether a file in a directory is named like a trace or a recording.
func IsName(name string) bool { return traceName.MatchString(name) }

// listing is the files under some paths.
type listing struct {
	deep   bool // it includes subdirectories
	files  []bundle.File
	unread []Omission
}

// add adds a file, or the files in a directory. ancestors are the directories that lead to it.
func (l *listing) add(f bundle.File, ancestors []fs.FileInfo) error {
	info, err := os.Stat(f.Path)
	switch {
	case err != nil && f.Named:
		return err
	case errors.Is(err, fs.ErrNotExist): // a dangling link, or a file that was just renamed
	case err != nil:
		l.unread = append(l.unread, unreadable(f.Name, err))
	case !info.IsDir():
		if info.Mode().IsRegular() || f.Named {
			l.files = append(l.files, f)
		}
	case IsName(info.Name()):
		return fmt.Errorf("%s: is a directory, but is named like a trace file", f.Name)
	case slices.ContainsFunc(ancestors, func(a fs.FileInfo) bool { return os.SameFile(a, info) }): // a circular link
	case f.Named || l.deep:
		return l.addDir(f, append(ancestors, info))
	}
	if most := bundle.DefaultLimits.Files; len(l.files) > most {
		return fmt.Errorf("%s: more than %d files: name only the directories of recordings", f.Arg, most)
	}
	return nil
}

func (l *listing) addDir(dir bundle.File, ancestors []fs.FileInfo) error {
	entries, err := os.ReadDir(dir.Path)
	if err != nil && dir.Named {
		return err
	}
	if err != nil && !errors.Is(err, fs.ErrNotExist) && filepath.Base(dir.Path) != "lost+found" {
		l.unread = append(l.unread, unreadable(dir.Name, err))
	}
	for _, e := range entries {
		f := bundle.File{Path: filepath.Join(dir.Path, e.Name()), Name: filepath.Join(dir.Name, e.Name()), Arg: dir.Arg}
		if err := l.add(f, ancestors); err != nil {
			return err
		}
	}
	return nil
}

func unreadable(name string, err error) Omission {
	if path, ok := errors.AsType[*fs.PathError](err); ok {
		err = path.Err
	}
	return Omission{File: name, Why: err.Error(), Unread: true}
}

// unpacked is the contents of an archive or a pipe, in a temporary directory.
type unpacked struct {
	bundle *bundle.Bundle // nil if nothing could be unpacked
	files  []bundle.File
	unread []Omission
}

func unpack(archive bundle.File) (u unpacked) {
	b, err := bundle.Open([]string{archive.Path}, nil)
	problems := []error{err}
	if err == nil {
		u.bundle, u.files, problems = b, b.Files, b.Unread
	}
	for _, err := range problems {
		u.unread = append(u.unread, Omission{File: archive.Name, Why: withoutName(err, archive.Path), Unread: true})
	}
	for i := range u.files {
		u.files[i].Arg = archive.Arg
	}
	return u
}

func (u unpacked) close() {
	if u.bundle != nil {
		u.bundle.Close() // a leftover in the temporary directory does not affect the verdict
	}
}
