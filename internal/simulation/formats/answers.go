package formats

// This file records what a program has done with one command line, in a form that can be compared with Kafka's.

import (
	"crypto/sha256"
	_ "embed"
	"encoding/base64"
	"encoding/binary"
	"fmt"
	"hash/crc32"
	"maps"
	"path"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/quorate/quorate/impl/fs"
	"github.com/quorate/quorate/impl/metadata"
)

// Release is the release of Kafka that has given the stored answers.
const Release = "4.4.0"

//go:embed kafka.txt
var stored string

// Run is the outcome of one command.
type Run struct {
	Accepted bool
	Output   string
}

// Answer is what a program has done with a line.
type Answer struct {
	// Question is a hash of the line that Kafka gets.
	Question string
	// Verdicts has "accepts" or "refuses" for each run, separated by commas.
	Verdicts string
	// Digest is a hash of the files, and of what the program has said about them. It is "-" after a refusal.
	Digest string
	// Levels has NAME=LEVEL for each feature in the zero checkpoint.
	Levels []string
}

func (a Answer) String() string {
	return strings.Join(append([]string{a.Question, a.Verdicts, a.Digest}, a.Levels...), " ")
}

// Accepted reports whether the first run was.
func (a Answer) Accepted() bool { return strings.HasPrefix(a.Verdicts, "accepts") }

// Features returns the levels by name.
func (a Answer) Features() map[string]int16 {
	levels := map[string]int16{}
	for _, item := range a.Levels {
		name, number, _ := strings.Cut(item, "=")
		level, _ := strconv.ParseInt(number, 10, 16) // Observe has written it
		levels[name+".version"] = int16(level)
	}
	return levels
}

// Answers returns Kafka's answer to each of [Lines].
func Answers() (answers []Answer) {
	for text := range strings.Lines(stored) {
		fields := strings.Fields(text)
		answers = append(answers, Answer{fields[0], fields[1], fields[2], fields[3:]})
	}
	return answers
}

func hash(text string) string { return fmt.Sprintf("%.5x", sha256.Sum256([]byte(text))) }

// report matches what both programs say about their directories.
var report = regexp.MustCompile(`Formatt(?:ing|ed) ([a-z ]+) directory (\S+) .*?metadata\.version (\S+)\.|All of the log directories are already formatted`)

// Observe returns the answer of a program that has run the line in a directory, and the text from which the digest is made.
func (l Line) Observe(fsys fs.FS, dir string, runs []Run) (a Answer, text string, err error) {
	var verdicts, said []string
	for i, run := range runs {
		verdicts = append(verdicts, map[bool]string{true: "accepts", false: "refuses"}[run.Accepted])
		for _, m := range report.FindAllStringSubmatch(run.Output, -1) {
			said = append(said, fmt.Sprintf("run %d reports %q %q %q\n", i+1, m[1], strings.TrimPrefix(m[2], dir), m[3]))
		}
	}
	a = Answer{Question: hash(l.ForKafka().String()), Verdicts: strings.Join(verdicts, ","), Digest: "-"}
	if !a.Accepted() {
		return a, "", nil
	}
	files, err := readTree(fsys, dir)
	if err != nil {
		return a, "", err
	}
	slices.Sort(said)
	text = strings.Join(said, "") + masked(files)
	a.Digest = hash(text)
	for name := range files {
		if path.Ext(name) == ".checkpoint" {
			a.Levels, err = levelsOf(fsys, path.Dir(path.Dir(dir+name)))
		}
	}
	return a, text, err
}

// levelsOf abbreviates the features in a directory's zero checkpoint.
func levelsOf(fsys fs.FS, dir string) (levels []string, err error) {
	zero, _, err := metadata.ReadZero(fsys, dir)
	for _, value := range zero.Records {
		if r, _ := metadata.Decode(value); r.Feature != "" {
			levels = append(levels, fmt.Sprint(strings.TrimSuffix(r.Feature, ".version"), "=", r.Level))
		}
	}
	return levels, err
}

// readTree returns the files below a directory by the rest of their paths. A directory has the content "/".
func readTree(fsys fs.FS, dir string) (map[string]string, error) {
	files := map[string]string{}
	for rest := []string{""}; len(rest) > 0; rest = rest[1:] {
		if names, err := fsys.List(dir + rest[0]); err == nil {
			files[rest[0]] = "/"
			for _, name := range names {
				rest = append(rest, rest[0]+"/"+name)
			}
			continue
		}
		content, err := fs.ReadFile(fsys, dir+rest[0])
		if err != nil {
			return nil, err
		}
		files[rest[0]] = string(content)
	}
	return files, nil
}

var (
	comment     = regexp.MustCompile(`(?m)^#.*\n`)
	directoryID = regexp.MustCompile(`directory\.id=(\S+)`)
)

// masked prints files without their timestamps. A random directory id is replaced by the name of the first file that has it.
func masked(files map[string]string) string {
	names := slices.DeleteFunc(slices.Sorted(maps.Keys(files)), func(name string) bool {
		return name == "/node.properties" || path.Base(name) == "replica-state" // with that file, kraftd notes a deleted log
	})
	var masks []string
	for _, name := range names {
		if m := directoryID.FindStringSubmatch(files[name]); m != nil && !slices.Contains(directoryIDs, m[1]) {
			raw, _ := base64.RawURLEncoding.DecodeString(m[1]) // any other text is masked by itself
			masks = append(masks, m[1], "(id of "+name+")", string(raw), "(id of "+name+")")
		}
	}
	var text strings.Builder
	for _, name := range names {
		content := files[name]
		if path.Ext(name) == ".checkpoint" {
			content = withoutTimes([]byte(content))
		} else { // Kafka writes the lines in any order
			content = strings.Join(slices.Sorted(strings.Lines(comment.ReplaceAllString(content, ""))), "")
		}
		for pair := range slices.Chunk(masks, 2) {
			content = strings.ReplaceAll(content, pair[0], pair[1])
		}
		if len(content) > 2000 {
			content = hash(content)
		}
		fmt.Fprintf(&text, "%s: %q\n", name, content)
	}
	return text.String()
}

// withoutTimes clears the timestamps in a snapshot, and each checksum that is right.
func withoutTimes(b []byte) string {
	const lengthAt, checksumAt, attributesAt, timesAt, producerAt, headerTimeAt = 8, 17, 21, 27, 43, 73
	for rest := b; len(rest) > producerAt; {
		batch := rest[:min(len(rest), lengthAt+4+int(binary.BigEndian.Uint32(rest[lengthAt:])))]
		if binary.BigEndian.Uint32(batch[checksumAt:]) == crc32.Checksum(batch[attributesAt:], crc32.MakeTable(crc32.Castagnoli)) {
			clear(batch[checksumAt:attributesAt])
		}
		clear(batch[timesAt:producerAt])
		rest = rest[len(batch):]
	}
	clear(b[headerTimeAt : headerTimeAt+8]) // LastContainedLogTimestamp
	return string(b)
}
