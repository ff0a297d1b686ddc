// Package workcopy relates a program to the working copy in which it runs.
//
// A program has a specification compiled in, and the working copy may have another. [Copy.Newer] notices that, and
// [Copy.Restart] replaces the program. [ReadEdit] compares a source with the release's.
package workcopy

import (
	"bytes"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"
)

// Copy is a working copy of Quorate. It may lack the folders that neither the specification nor the proof imports.
type Copy struct {
	// Root is an absolute path without symbolic links.
	Root string
}

// Find returns the working copy that contains the current directory, or nil if there is none.
func Find() (*Copy, error) {
	dir, err := os.Getwd()
	if err != nil {
		return nil, err
	}
	if dir, err = filepath.EvalSymlinks(dir); err != nil {
		return nil, err
	}
	for ; !isRoot(dir); dir = filepath.Dir(dir) {
		if dir == filepath.Dir(dir) {
			return nil, nil
		}
	}
	return &Copy{dir}, nil
}

func isRoot(dir string) bool {
	_, ofProof := os.Stat(filepath.Join(dir, "internal", "proof", "meaning"))
	_, ofSpec := os.Stat(filepath.Join(dir, "spec", "kraft"))
	return ofProof == nil && ofSpec == nil
}

// Files returns the files of the copy, as they are when they are read.
func (c *Copy) Files() fs.FS { return os.DirFS(c.Root) }

// Newer returns the files of the copy that differ from those with which a program was built, including new and deleted ones.
// It looks only at the directories of built: code in another directory matters only if a file in one of those imports it.
// A copy without the folder cmd does not differ in that.
func (c *Copy) Newer(built fs.FS) (names []string, err error) {
	now := c.Files()
	err = fs.WalkDir(built, ".", func(dir string, d fs.DirEntry, err error) error {
		if err != nil || !d.IsDir() {
			return err
		}
		if _, err := fs.Stat(now, dir); isIgnored(dir) || errors.Is(err, fs.ErrNotExist) && IsBelow(dir+"/", "cmd/") {
			return fs.SkipDir
		}
		old := sourcesIn(built, dir)
		hasKind := func(name string) bool {
			return slices.ContainsFunc(old, func(other string) bool { return path.Ext(other) == path.Ext(name) })
		}
		for _, name := range slices.Compact(slices.Sorted(slices.Values(slices.Concat(old, sourcesIn(now, dir))))) {
			if hasKind(name) && !isSame(built, now, name) {
				names = append(names, name)
			}
		}
		return nil
	})
	return names, err
}

// isSame reports whether both have a file with one text. Git may have changed the ends of lines.
func isSame(a, b fs.FS, name string) bool {
	x, errOfA := fs.ReadFile(a, name)
	y, errOfB := fs.ReadFile(b, name)
	withoutCR := func(text []byte) []byte { return bytes.ReplaceAll(text, []byte("\r\n"), []byte("\n")) }
	return errOfA == nil && errOfB == nil && (bytes.Equal(x, y) || bytes.Equal(withoutCR(x), withoutCR(y)))
}

// sourcesIn returns the files of a directory that can be part of a program. A missing directory has none.
func sourcesIn(source fs.FS, dir string) (names []string) {
	entries, _ := fs.ReadDir(source, dir)
	for _, e := range entries {
		name := path.Join(dir, e.Name())
		if !e.IsDir() && !isIgnored(name) && slices.Contains([]string{".go", ".fol", ".tmpl"}, path.Ext(name)) {
			names = append(names, name)
		}
	}
	return names
}

// isIgnored reports whether go build leaves out a file or a directory because of its name.
func isIgnored(name string) bool {
	base := path.Base(name)
	return name != "." && (base == "testdata" || base[0] == '.' || base[0] == '_' || strings.HasSuffix(base, "_test.go"))
}

// IsBelow reports whether a path of the copy is one of some files, matches one of some patterns, or is in one of some
// directories, whose names end with a slash.
func IsBelow(name string, places ...string) bool {
	return slices.ContainsFunc(places, func(place string) bool {
		matches, _ := path.Match(place, name)
		return matches || strings.HasSuffix(place, "/") && strings.HasPrefix(name, place)
	})
}

// RefuseOlder returns an error if the working copy has edited the protocol since the running program was built. It is for the
// programs that "go run" builds, and built has their folder spec. A file that is older than the program does not count: the
// program then has an overlay on purpose.
func RefuseOlder(built fs.FS) error {
	c, err := Find()
	if err != nil || c == nil {
		return err
	}
	program, err := executable()
	if err != nil {
		return err
	}
	linked, err := os.Stat(program)
	if err != nil {
		return err
	}
	spec := &Copy{filepath.Join(c.Root, "spec")}
	newer, err := spec.Newer(built)
	for _, name := range newer {
		if info, err := fs.Stat(spec.Files(), name); err == nil && IsBelow(name, "*/*.go") && info.ModTime().After(linked.ModTime()) {
			return fmt.Errorf("spec/%s changed since this program was built: build it again", name)
		}
	}
	return err
}
