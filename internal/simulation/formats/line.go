// Package formats draws command lines and configurations for kraftd format, and has the answers that Kafka's
// kafka-storage format has given to them. Its test compares the two programs, without Java. Package starts runs clusters
// from the lines that they accept.
//
// draw.go draws what an operator may choose, and mistakes.go what may be wrong. differences.go states where kraftd is meant
// to differ. After a change of those files, store Kafka's answers again. With -v, this also prints them in full:
//
//	go test -tags interop ./internal/interop -run 'TestFormat$' -update
package formats

import (
	"errors"
	"fmt"
	"maps"
	"path"
	"slices"
	"strings"

	"github.com/quorate/quorate/impl/fs"
)

// Line is a use of format. Its texts have [root] in place of the directory that holds all its files.
type Line struct {
	// Settings are those of the configuration file.
	Settings map[string]string
	// ClusterID is the value of -cluster-id, or "".
	ClusterID string
	// Metadata has the flags that set features and credentials, Quorum those that choose the voters, and Other the rest.
	Metadata, Quorum, Other []string
	// Passwords has the password of each credential whose plain text is known.
	Passwords map[Account]string
	// Files exist before the command runs.
	Files map[string]string
	// Twice runs the command a second time.
	Twice bool
	// Mistaken is set if something was added to the operator's choices. The line may still be accepted.
	Mistaken bool
	// Differences are those that apply to the line.
	Differences []*Difference
}

// Account identifies a SCRAM credential.
type Account struct{ Mechanism, Name string }

const root = "ROOT"

// Runs returns how often the command runs.
func (l Line) Runs() int {
	if l.Twice {
		return 2
	}
	return 1
}

// IsController reports whether the node has that role, and so gets a zero checkpoint.
func (l Line) IsController() bool { return strings.Contains(l.Settings[rolesKey], "controller") }

func (l Line) args() []string {
	args := []string{"--config", root + "/node.properties"}
	if l.ClusterID != "" {
		args = append(args, "--cluster-id", l.ClusterID)
	}
	return slices.Concat(args, l.Metadata, l.Quorum, l.Other)
}

// Prepare writes the line's files into a directory, and returns the arguments of each run.
func (l Line) Prepare(fsys fs.FS, dir string) (commands [][]string, err error) {
	files := map[string]string{}
	maps.Copy(files, l.Files)
	for _, key := range slices.Sorted(maps.Keys(l.Settings)) {
		files["node.properties"] += key + "=" + strings.ReplaceAll(l.Settings[key], root, dir) + "\n"
	}
	for name, content := range files {
		name = path.Join(dir, name)
		err = errors.Join(err, fs.MkdirAll(fsys, path.Dir(name)), fs.WriteFile(fsys, name, []byte(content)))
	}
	args := l.args()
	args[1] = strings.Replace(args[1], root, dir, 1)
	return slices.Repeat([][]string{args}, l.Runs()), err
}

// ForKafka returns the line that Kafka must answer as kraftd answers l.
func (l Line) ForKafka() Line {
	l.Settings, l.Files, l.Metadata = maps.Clone(l.Settings), maps.Clone(l.Files), slices.Clone(l.Metadata)
	for _, d := range l.Differences {
		if d.translate != nil {
			d.translate(&l)
		}
	}
	return l
}

func (l Line) String() string {
	return fmt.Sprintf("%q twice=%t %q %q", l.args(), l.Twice, l.Settings, l.Files)
}
