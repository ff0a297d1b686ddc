package kafkatest

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strings"
	"time"

	"github.com/quorate/quorate/cmd/internal/campaign"
	"github.com/quorate/quorate/cmd/internal/kafkatest/jvm"
	"github.com/quorate/quorate/cmd/internal/kafkatest/native"
	"github.com/quorate/quorate/cmd/internal/kafkatest/peer"
	"github.com/quorate/quorate/internal/kafkajars"
)

// Software is a build that is ready to run.
type Software struct {
	// Name is the argument that named it.
	Name string
	// One of these is set: a program that each lab starts, or a build that runs in this process.
	program *jvm.Program
	local   peer.Build
}

// Prepare downloads and compiles what a build needs, and reports that to progress. The name is "quorate" for our
// replica, "latest", or a class path whose entries are versions, directories or jars.
func Prepare(ctx context.Context, name string, progress io.Writer) (*Software, error) {
	if name == peer.Quorate {
		return &Software{Name: name, local: native.Build{}}, nil
	}
	if _, err := kafkajars.Tool("javac"); err != nil { // before a long download
		return nil, err
	}
	roots := filepath.SplitList(name)
	for i, root := range roots {
		_, err := os.Stat(root)
		if err == nil {
			continue
		}
		if root != "latest" && !kafkajars.IsVersion(root) {
			return nil, fmt.Errorf("%w: name a directory, a jar, latest, or a release with three numbers, such as 4.1.0", err)
		}
		release, err := kafkajars.Get(ctx, strings.TrimPrefix(root, "latest"), func(error) {
			fmt.Fprintf(progress, "downloading Kafka %s through Maven\n", root)
		})
		if err != nil {
			return nil, err
		}
		roots[i] = release.Dir
	}
	cache, err := kafkajars.Cache()
	if err != nil {
		return nil, err
	}
	program, err := jvm.Compile(ctx, cache, roots...)
	return &Software{Name: name, program: program}, err
}

// Environment configures the labs of a command.
type Environment struct {
	Software []*Software
	// Dir is where temporary directories are made. The default is a tmpfs if there is one.
	Dir         string
	JavaOptions []string
}

// Open starts the builds. The returned function ends them, removes the files, and returns the CPU time of the JVMs.
func (e *Environment) Open(ctx context.Context) (*Lab, func() time.Duration, error) {
	dir, err := "", errors.ErrUnsupported
	if e.Dir == "" {
		dir, err = os.MkdirTemp("/dev/shm", "quorate-kafka")
	}
	if err != nil {
		if dir, err = os.MkdirTemp(e.Dir, "quorate-kafka"); err != nil {
			return nil, nil, err
		}
	}
	lab := &Lab{Dir: filepath.Join(dir, "nodes")}
	var jvms []*jvm.JVM
	end := func() (used time.Duration) {
		for _, j := range jvms {
			used += j.Close()
		}
		_ = os.RemoveAll(dir) // at worst, temporary files remain
		return used
	}
	for _, s := range e.Software {
		if s.local != nil {
			lab.Builds = append(lab.Builds, s.local)
			continue
		}
		j, err := s.program.Start(ctx, e.JavaOptions...)
		if err != nil {
			end()
			return nil, nil, err
		}
		jvms, lab.Builds = append(jvms, j), append(lab.Builds, j)
	}
	return lab, end, nil
}

// Releases names the lab's builds, such as "4.1.0" or "4.1.0 + quorate".
func (l *Lab) Releases() string {
	var names []string
	for _, b := range l.Builds {
		names = append(names, b.Release())
	}
	return strings.Join(names, " + ")
}

// Arguments returns the arguments of a command line that name the builds.
func (e *Environment) Arguments() string {
	var words []string
	for i, s := range e.Software {
		if i > 0 {
			words = append(words, "-with")
		}
		words = append(words, s.Name)
	}
	return campaign.Shell(words)
}
