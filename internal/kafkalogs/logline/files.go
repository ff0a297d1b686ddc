package logline

// This file reads the entries of log files, the oldest file first.

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"io"
	"iter"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"github.com/quorate/quorate/internal/shared/bundle"
	"github.com/quorate/quorate/traces/event/ndjson"
)

// MaxFiles is the maximum number of log files that are read.
const MaxFiles = 10_000

// File is one log file.
type File struct {
	bundle.File
	// when is the first date in the file, or 0.
	when int64
	// Backward reports whether the newest entry comes first.
	Backward bool
	// Entries counts the file's entries, and unknown counts the lines that belong to no entry.
	Entries, Unknown int64
	// held counts the unlogged lines that wait for the end of an entry, in all streams.
	held int
	// progress, if not nil, is called with the number of bytes read since the last call.
	progress func(doing string, bytes int64)
}

// Each calls see for every entry and unlogged line, and done at the end of each file. If all files have dates, it reads
// the oldest first. It continues after a file that cannot be read, and returns all errors.
func Each(b *bundle.Bundle, see func(l *Entry), done func(f *File, lines int64)) error {
	files, unread := inOrder(b)
	if len(files) > MaxFiles {
		return fmt.Errorf("%s: more than %d log files: pass only the logs of controllers", files[MaxFiles].Arg, MaxFiles)
	}
	for i := range files {
		in, err := files[i].open()
		if err == nil {
			err = errors.Join(files[i].read(in, see, done), in.Close())
		}
		unread = errors.Join(unread, err)
	}
	return unread
}

// maxHole is the maximum number of zero bytes at the start of a log.
const maxHole = 4 << 30

// openLog is a log file that is open for reading.
type openLog struct {
	*ndjson.Lines
	file *os.File
}

func (s openLog) Close() error { return errors.Join(s.Lines.Close(), s.file.Close()) }

// open opens a log and skips its leading zeros. After logrotate's copytruncate, a writer that does
// not append continues at its old position.
func (f *File) open() (openLog, error) {
	in, err := os.Open(f.Path)
	if err != nil {
		return openLog{}, err
	}
	lines, err := ndjson.NewLines(in, f.Name)
	if err != nil {
		return openLog{}, errors.Join(err, in.Close())
	}
	s := openLog{lines, in}
	if !lines.SkipZeros(maxHole) {
		return openLog{}, errors.Join(fmt.Errorf("%s: the file begins with more than %d GiB of zero bytes: if it is a log, remove them with `tr -d '\\0'`", f.Name, maxHole>>30), s.Close())
	}
	return s, nil
}

// read calls see for each entry, including those before an error.
func (f *File) read(lines openLog, see func(l *Entry), done func(f *File, lines int64)) error {
	all := &streams{file: f, see: see, bySource: map[string]*assembler{}, frames: knownFrames{}}
	var export *table
	var failure error
	for n, err := range f.lines(lines) {
		if err == nil && several(n.text) {
			err = &Error{f.Name, n.line, errors.New("this line of JSON has several entries: split them with `jq .`")}
		}
		if err != nil {
			failure = err
			break
		}
		if export != nil {
			export.add(n, all)
			continue
		}
		if n.line <= maxHeaderLine {
			export = newTable(n.text)
		}
		if export == nil {
			source, text := all.cutSource(n.text)
			all.add(source, numbered{text, n.line})
		}
	}
	if export != nil {
		export.flush(all)
	}
	f.Backward = all.end()
	if failure == nil {
		done(f, lines.Line())
	}
	return failure
}

// lines yields the lines of a file, and then any error. It repairs those of a small file that the user has named.
func (f *File) lines(in openLog) iter.Seq2[numbered, error] {
	begun, reported := pieces{}, int64(0)
	next := func() (numbered, error) {
		for {
			piece, err := in.Next()
			if n := in.Offset() - reported; f.progress != nil && (n > 1<<20 || err != nil) {
				f.progress("reading logs", n)
				reported += n
			}
			if text, whole := begun.join(piece); whole || err != nil {
				return numbered{text, in.Line()}, err
			}
		}
	}
	return func(yield func(numbered, error) bool) {
		var head []numbered
		n, err := next()
		for size := len(n.text); f.Named && err == nil && size <= maxRepaired; size += len(n.text) + 1 {
			head = append(head, n)
			n, err = next()
		}
		if err == io.EOF {
			head = repair(head)
		}
		for _, n := range head {
			if !yield(n, nil) {
				return
			}
		}
		for err != io.EOF && yield(n, err) && err == nil {
			n, err = next()
		}
	}
}

// pieces holds the incomplete line of each stream in a CRI log. There, "TIME stdout P text" is part of a line, and
// "TIME stdout F text" its end.
type pieces map[string][]byte

// join adds b to the incomplete line of its stream, and returns the line once it is complete. A line that is never
// completed is dropped.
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

// dataFile matches the names of segments, snapshots and indexes, whose records may look like logs.
var dataFile = regexp.MustCompile(`^\d{20}[.-]`)

// inOrder returns the text files of a bundle in the order in which they were written, and an error for
// those that cannot be read.
func inOrder(b *bundle.Bundle) (files []File, unread error) {
	unread = errors.Join(b.Unread...)
	dated := true
	for _, found := range b.Files {
		f := File{File: found, progress: b.Progress}
		if !f.Named && dataFile.MatchString(filepath.Base(f.Name)) || strings.HasSuffix(f.Name, ".jar") {
			continue
		}
		text, err := f.begin()
		unread = errors.Join(unread, err)
		if err == nil && (text || f.Named) {
			files, dated = append(files, f), dated && (f.when != 0 || !f.Named)
		}
	}
	if dated {
		slices.SortStableFunc(files, func(a, b File) int { return cmp.Compare(a.when, b.when) })
	}
	return files, unread
}

// begin finds the first date of a file, and reports whether the file is text.
func (f *File) begin() (text bool, err error) {
	lines, err := f.open()
	if err != nil {
		return false, err
	}
	defer lines.Close()
	head, err := lines.Peek(1 << 16)
	if len(head) == 0 && err != io.EOF {
		return false, fmt.Errorf("%s: %w", f.Name, err)
	}
	a := assembler{file: &File{}, see: func(l *Entry) { f.when = cmp.Or(f.when, l.When) }}
	begun := pieces{}
	for piece := range bytes.Lines(head) {
		if text, whole := begun.join(piece); whole && f.when == 0 {
			a.add(numbered{text: strings.TrimRight(text, "\r\n")})
		}
	}
	a.end()
	return f.when != 0 || bytes.IndexByte(head, 0) < 0, nil
}
