package main

import (
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"github.com/quorate/quorate/traces/history"
)

// historyFile is a history on disk. It is named after its directory if the file name looks like tracegen's, and
// after the file otherwise.
type historyFile struct {
	name, path string
	searched   bool     // it was found in a directory
	more       []string // the other files of its run
	// sharedLabel is set if another history, which is checked separately, may be of the same run.
	sharedLabel bool
}

// title names the history in a report.
func (f historyFile) title() string {
	if len(f.more) == 0 {
		return f.name
	}
	return fmt.Sprintf("%s and %d more", f.path, len(f.more))
}

// report begins the result of the history.
func (f historyFile) report(run string) commonReport {
	r := commonReport{Name: f.title(), Run: run, SharedLabel: f.sharedLabel}
	if len(f.more) > 0 {
		r.Files = append([]string{f.path}, f.more...)
	}
	return r
}

func isHistoryFile(name string) bool {
	name = strings.TrimSuffix(name, ".zst")
	return strings.HasPrefix(name, "history") && (strings.HasSuffix(name, ".ndjson") || strings.HasSuffix(name, ".edn"))
}

// rotation matches a path to which a rotation has added a number or a date, and captures what it was before.
var rotation = regexp.MustCompile(`^(.*\.ndjson)(?:\.zst)?[.-]\d[\dTZ:._-]*(?:\.zst|\.gz)?$`)

// innerRotation is like rotation, for a number before the extension.
var innerRotation = regexp.MustCompile(`^(.*)\.\d[\dTZ:._-]*\.ndjson(?:\.zst|\.gz)?$`)

// pathBeforeRotation returns the absolute path under which a file was written.
func pathBeforeRotation(path string) string {
	if m := rotation.FindStringSubmatch(path); m != nil {
		return absolute(m[1])
	}
	if m := innerRotation.FindStringSubmatch(path); m != nil {
		if _, err := os.Stat(m[1] + ".ndjson"); err == nil { // without the current file, the numbers may be those of runs
			return absolute(m[1] + ".ndjson")
		}
	}
	return absolute(strings.TrimSuffix(path, ".zst"))
}

// isRotatedHistory reports whether a file is named as an earlier part of one that a search finds.
func isRotatedHistory(path string) bool {
	m := rotation.FindStringSubmatch(path)
	return m != nil && isHistoryFile(filepath.Base(m[1]))
}

func hasHeader(path string) bool {
	_, ok := history.HeadingOf(path)
	return ok
}

var (
	otherName = regexp.MustCompile(`^\.|\.(html|png|svg|md)$`) // hidden files, pictures and documents
	dataName  = regexp.MustCompile(`\.(ndjson|jsonl?)\b`)
)

// looksLikeHistory judges a file by its name, or else by its first line.
func looksLikeHistory(path string, d fs.DirEntry) bool {
	name := strings.ToLower(d.Name())
	if strings.Contains(name, "history") {
		return !otherName.MatchString(name)
	}
	isPipeOrDevice := d.Type()&^fs.ModeSymlink != 0
	if isPipeOrDevice || !dataName.MatchString(name) || strings.HasPrefix(name, "node-") || strings.HasPrefix(name, history.LogFile) {
		return false
	}
	return hasHeader(path)
}

// historyFiles returns the histories in the named directories, and the named files regardless of their names. They
// are ordered by argument and then by path. It writes to notes what it leaves out, although it looks like a history.
func historyFiles(args []string, notes io.Writer) ([]historyFile, error) {
	var list []historyFile
	for _, arg := range args {
		info, err := os.Stat(arg)
		if err != nil {
			return nil, err
		}
		if !info.IsDir() {
			list = append(list, historyFile{name: arg, path: arg})
			continue
		}
		before := len(list)
		err = filepath.WalkDir(arg+string(filepath.Separator), func(path string, d fs.DirEntry, err error) error { // the trailing separator follows a symlink
			switch {
			case err != nil || d.IsDir():
			case isHistoryFile(d.Name()):
				name := path
				if stem, _, _ := strings.Cut(d.Name(), "."); stem == "history" {
					name = filepath.Dir(path)
				}
				list = append(list, historyFile{name: name, path: path, searched: true})
			case isRotatedHistory(path) && hasHeader(path):
				list = append(list, historyFile{name: path, path: path, searched: true})
			case isRotatedHistory(path):
				fmt.Fprintf(notes, "left out: %s has no header. Each part of a rotated history needs one\n", path)
			case looksLikeHistory(path, d) && !isAmong(path, args):
				fmt.Fprintf(notes, "left out: %s looks like a history, but a search does not take it. To check it, pass it as an argument\n", path)
			}
			return err
		})
		if err != nil {
			return nil, err
		}
		if len(list) == before {
			return nil, fmt.Errorf("%s: no file named history*.ndjson or history*.edn, with or without .zst", arg)
		}
	}
	return list, nil
}

func isAmong(path string, paths []string) bool {
	return slices.ContainsFunc(paths, func(other string) bool { return absolute(other) == absolute(path) })
}

// absolute returns a path in a form that can be compared.
func absolute(path string) string {
	if abs, err := filepath.Abs(path); err == nil {
		return abs
	}
	return path
}
