package kafkalog

import (
	"bufio"
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"slices"

	"github.com/quorate/quorate/traces/event/ndjson"
)

// MaxFiles is how many files the logs of a cluster may have.
const MaxFiles = 10_000

// file is one of the files of a cluster's logs.
type file struct {
	path string
	// found: the user named its folder, so it need not be a log.
	found bool
	// skip: it is no text, or cannot be read.
	skip bool
	// when is the first date in it, 0 if there is none.
	when int64
	// once is a file that can be read only once, as a pipe.
	once *ndjson.Lines
	// backward: the newest entry comes first.
	backward bool
}

// each gives every entry of Kafka, file by file, the oldest file first if all have dates. done is told
// of each file that ends. A file that cannot be read ends it, unless it was found in a folder: then
// the others are read all the same, and the error says which was not.
func each(paths []string, see func(l *line), done func(f *file, lines int64)) error {
	files, unread, err := inOrder(paths)
	if err != nil {
		return err
	}
	for i := range files {
		err := files[i].each(see, done)
		unread = errors.Join(unread, err)
		if err != nil && !files[i].found {
			break
		}
	}
	return unread
}

// maxHole is how many zero bytes a log may begin with.
const maxHole = 4 << 30

// open opens a log behind its hole: where logrotate's copytruncate has cut a file, a writer
// that does not append goes on where it was, and all before is zeros.
func open(path string) (*ndjson.Lines, error) {
	lines, err := ndjson.Open(path)
	if err != nil || lines.SkipZeros(maxHole) {
		return lines, err
	}
	return nil, errors.Join(fmt.Errorf("%s: it begins with more than %d GiB of zero bytes: if it is a log, `tr -d '\\0'` removes them", path, maxHole>>30), lines.Close())
}

func (f *file) each(see func(l *line), done func(f *file, lines int64)) error {
	in := f.once
	if in == nil {
		var err error
		if in, err = open(f.path); err != nil {
			return err
		}
	}
	defer in.Close()
	return f.entries(in, see, done)
}

func (f *file) entries(lines *ndjson.Lines, see func(l *line), done func(f *file, lines int64)) error {
	var last int64
	turns := 0
	begun := pieces{}
	for {
		piece, err := lines.Next()
		if err == io.EOF {
			break
		}
		if err != nil {
			return err
		}
		text, whole := begun.join(piece)
		if !whole {
			continue
		}
		if several(text) {
			return &Error{f.path, lines.Line(), errors.New("several entries are on this line of JSON: `jq .` gives each its own")}
		}
		l, ok := find(text)
		if !ok {
			continue
		}
		l.file, l.at = f.path, lines.Line()
		switch {
		case l.when == 0 || last == 0 || l.when == last:
		case l.when < last:
			turns++
		default:
			turns--
		}
		last = l.when
		see(&l)
	}
	f.backward = turns > 0
	done(f, lines.Line())
	return nil
}

// pieces are the lines that have begun and not ended, by stream, in a log of CRI. There
// "TIME stdout P text" is a piece of a line, and "TIME stdout F text" its end.
type pieces map[string][]byte

// join gives the line that b is, or ends. A line that never ends is lost, as what a process
// was writing when it was killed.
func (p pieces) join(b []byte) (text string, whole bool) {
	_, rest, _ := bytes.Cut(b, []byte(" "))
	if !bytes.HasPrefix(rest, []byte("stdout ")) && !bytes.HasPrefix(rest, []byte("stderr ")) {
		return string(b), true
	}
	stream, rest := string(rest[:len("stdout")]), bytes.TrimRight(rest[len("stdout "):], "\r\n")
	tag, rest, _ := bytes.Cut(rest, []byte(" "))
	line, begun := p[stream]
	if !begun {
		line = bytes.Clone(bytes.TrimRight(b, "\r\n"))
	} else if len(line) < ndjson.MaxLine {
		line = append(line, rest...)
	}
	if string(tag) == "P" {
		p[stream] = line
		return "", false
	}
	delete(p, stream)
	return string(line), true
}

// inOrder finds the files, and puts them in the order in which they were written. unread is what is
// wrong with those of folders that cannot be read.
func inOrder(paths []string) (files []file, unread, err error) {
	for _, path := range paths {
		if path == "-" {
			path = "/dev/stdin"
		}
		info, err := os.Stat(path)
		if err != nil {
			return nil, nil, err
		}
		if !info.IsDir() {
			files = append(files, file{path: path})
			continue
		}
		found, wrong := search(path)
		if files = append(files, found...); len(files) > MaxFiles {
			return nil, nil, fmt.Errorf("%s: more than %d files: name those that are logs of controllers", path, MaxFiles)
		}
		unread = errors.Join(unread, wrong)
	}
	dated := true
	for i := range files {
		f := &files[i]
		err := f.begin()
		if err != nil && !f.found {
			return nil, nil, err
		}
		unread, f.skip = errors.Join(unread, err), f.skip || err != nil
		dated = dated && (f.when != 0 || f.found)
	}
	files = slices.DeleteFunc(files, func(f file) bool { return f.skip })
	if dated {
		slices.SortStableFunc(files, func(a, b file) int { return cmp.Compare(a.when, b.when) })
	}
	return files, unread, nil
}

// search finds the files in a folder. Of links to one file, as Kubernetes has them in
// /var/log/containers, one counts.
func search(folder string) (files []file, unread error) {
	seen := map[string]bool{}
	folder += string(filepath.Separator)                                         // it may be a link itself
	filepath.WalkDir(folder, func(path string, _ fs.DirEntry, err error) error { // what fails is in unread
		unread = errors.Join(unread, err)
		info, err := os.Stat(path)
		if err != nil || !info.Mode().IsRegular() { // as a link to what is gone
			return nil
		}
		if target, err := filepath.EvalSymlinks(path); err == nil && !seen[target] {
			seen[target] = true
			files = append(files, file{path: path, found: true})
		}
		if len(files) > MaxFiles {
			return fs.SkipAll
		}
		return nil
	})
	return files, unread
}

// begin looks for the first date of a file.
func (f *file) begin() error {
	lines, err := open(f.path)
	if err != nil {
		return err
	}
	head, err := lines.Peek(1 << 16)
	if err != nil && err != io.EOF && err != bufio.ErrBufferFull {
		return errors.Join(fmt.Errorf("%s: %w", f.path, err), lines.Close())
	}
	begun := pieces{}
	for piece := range bytes.Lines(head) {
		text, _ := begun.join(piece)
		if l, _ := find(text); l.when != 0 {
			f.when = l.when
			break
		}
	}
	f.skip = f.found && f.when == 0 && bytes.IndexByte(head, 0) >= 0
	if info, err := os.Stat(f.path); err == nil && info.Mode().IsRegular() {
		return lines.Close()
	}
	f.once = lines
	return nil
}
