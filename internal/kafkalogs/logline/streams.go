package logline

// This file separates the processes whose lines one file interleaves.

import (
	"regexp"
	"slices"
	"strings"
)

// streams separates the processes whose lines one file interleaves, as docker compose logs does. Each has its own
// assembler, so that a stack trace stays with its message.
type streams struct {
	file     *File
	see      func(*Entry) // gets each complete entry
	bySource map[string]*assembler
	all      []*assembler // those of bySource, in the order of their first lines
	// current took the previous line. It also takes a line that names no source.
	current *assembler
	frames  knownFrames
}

// maxSources bounds the processes of a file. Later ones share a stream.
const maxSources = 1000

// add passes a line to the stream of its source, which is "" if the line names none.
func (s *streams) add(source string, n numbered) {
	if s.current == nil || source != "" && source != s.current.source {
		s.current = s.stream(source)
	}
	s.current.add(n)
}

// stream returns the assembler of a source, which it creates if necessary.
func (s *streams) stream(source string) *assembler {
	if s.bySource[source] == nil && len(s.all) >= maxSources {
		source = ""
	}
	if s.bySource[source] == nil {
		a := &assembler{file: s.file, see: s.see, last: s.file.when, source: strings.Clone(source), frames: s.frames}
		s.bySource[a.source], s.all = a, append(s.all, a)
	}
	return s.bySource[source]
}

// end flushes all streams, and reports whether the newest entries came first.
func (s *streams) end() (backward bool) {
	netDecreases := 0 // how much more often the dates have decreased than increased
	for _, a := range s.all {
		a.end()
		netDecreases += a.turns
	}
	return netDecreases > 0
}

// sourceFields are the names under which collectors and exports give the origin of a line.
var sourceFields = []string{"pod", "pod_name", "container", "container_name", "CONTAINER_NAME", "host", "hostname", "_HOSTNAME", "service"}

// cutSource returns the container, pod or service that a collector has named in a line, or "". rest is the line without
// that name, if it is a prefix.
func (s *streams) cutSource(line string) (source, rest string) {
	if strings.HasPrefix(line, "\x1b") { // docker compose colours the name
		line = plain(line)
	}
	head := line[:min(len(line), 2*longestMark)]
	switch {
	case strings.HasPrefix(line, "[pod/"): // kubectl logs --prefix
		if source, rest, found := strings.Cut(line, "] "); found {
			return source, rest
		}
	case strings.HasPrefix(line, `{"`): // a collector's JSON
		return objectSource(line), line
	case line == "", line[0] == '[', line[0] == '\t': // the usual lines of a plain log
	default:
		// docker compose prints "name  | text".
		name, _, found := strings.Cut(head, "|")
		if trimmed := strings.TrimRight(name, " "); found && trimmed != name && isContainerName(trimmed) {
			return trimmed, strings.TrimPrefix(line[len(name)+1:], " ")
		}
		// Any text may begin with such words, so they are a prefix only if a date follows them, or has done so before.
		if m := findNamePrefix(head); m != nil {
			if prefix, date := m[1], m[2]; date != "" || s.bySource[prefix] != nil {
				return prefix, line[len(prefix):]
			}
		}
		// With a level in it, the match would be the header of the program's own line.
		if m := syslogPrefix.FindStringSubmatch(head); m != nil && !hasLevel(m[0]) {
			return m[1], line
		}
		return journalSource(head), line
	}
	return source, line
}

var (
	// namePrefix matches the pod and the container that stern prints, or the file that grep does, and any date after them.
	namePrefix = regexp.MustCompile(`^([a-z][\w.-]* [a-z][\w-]* |[^\s:]+\.(?:log|out)[^\s:]*:)(\[?\d{4}-\d\d-\d\d)?`)
	// syslogPrefix matches the date, the host and a program without a process id.
	syslogPrefix = regexp.MustCompile(`^[A-Z][a-z]{2} [ \d]\d ` + timeOfDay + ` (\S+ [\w.-]+): `)
)

// findNamePrefix returns the groups of namePrefix. It skips the expression for the line of an exception, on which that is slow.
func findNamePrefix(line string) []string {
	if word, _, _ := strings.Cut(line, " "); strings.Contains(word, ":") && !containsAny(word, ".log", ".out") {
		return nil
	}
	return namePrefix.FindStringSubmatch(line)
}

// objectSource returns the values of the source fields in a line of JSON, at any depth.
func objectSource(line string) string {
	var values []string
	for {
		before, rest, found := strings.Cut(line, `":`)
		if !found {
			slices.Sort(values) // the order of fields may vary
			return strings.Join(values, "/")
		}
		if key := before[strings.LastIndexByte(before, '"')+1:]; slices.Contains(sourceFields, key) && firstString(rest) != "" {
			values = append(values, firstString(rest))
		}
		line = rest
	}
}

// firstString returns the JSON string with which a text begins, or "".
func firstString(text string) string {
	text, quoted := strings.CutPrefix(strings.TrimLeft(text, " "), `"`)
	if !quoted {
		return ""
	}
	text, _, _ = strings.Cut(text, `"`)
	return text
}

// isContainerName tells a name from a date or a level, which some layouts also put before a bar. It begins with no digit,
// dot or hyphen.
func isContainerName(name string) bool {
	const first = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ_@"
	const later = first + "0123456789.-"
	return name != "" && strings.Contains(first, name[:1]) && strings.Trim(name, later) == "" && levelOf(name) == ""
}

// journalSource returns the host and the unit in "Jan 02 03:04:05 host unit[812]: text", or "".
func journalSource(head string) string {
	before, _, found := strings.Cut(head, "]: ")
	before, pid, bracket := strings.Cut(before, "[")
	if !found || !bracket || pid == "" || Digits(pid) != pid {
		return ""
	}
	words := strings.Fields(before)
	if len(words) < 3 || hasLevel(before) {
		return ""
	}
	return strings.Join(words[len(words)-2:], " ")
}
