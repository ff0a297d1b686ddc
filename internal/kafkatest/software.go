package kafkatest

// This file downloads and compiles what a build needs.

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/quorate/quorate/internal/campaign"
	"github.com/quorate/quorate/internal/kafkatest/jvm"
	"github.com/quorate/quorate/internal/kafkatest/kafkajars"
	"github.com/quorate/quorate/internal/kafkatest/native"
	"github.com/quorate/quorate/internal/kafkatest/peer"
)

// Software is a build that is ready to run.
type Software struct {
	// Name is the argument that named it.
	Name string
	// One of these is set: a program that each lab starts, or a build that runs in this process.
	program *jvm.Program
	local   peer.Build
	// given has the directories and jars in Name, as opposed to releases.
	given []string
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
	var given []string
	for i, root := range roots {
		_, err := os.Stat(root)
		if err == nil {
			given = append(given, root)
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
		if release.Note != "" {
			fmt.Fprintln(progress, release.Note)
		}
		roots[i] = release.Dir
	}
	cache, err := kafkajars.Cache()
	if err != nil {
		return nil, err
	}
	program, err := jvm.Compile(ctx, cache, roots...)
	return &Software{Name: name, program: program, given: given}, err
}

// Environment configures the labs of a command.
type Environment struct {
	Software []*Software
	// Dir is where temporary directories are made. The default is a tmpfs if there is one.
	Dir         string
	JavaOptions []string
	// ControllerPercent is as in [Lab].
	ControllerPercent int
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
	lab := &Lab{Dir: filepath.Join(dir, "nodes"), ControllerPercent: e.ControllerPercent}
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

// Origins lists the places from which classes were loaded.
type Origins []jvm.Origin

func (o Origins) String() string {
	var b strings.Builder
	for _, origin := range o {
		fmt.Fprintf(&b, "Classes loaded from %s: %d\n", origin.Path, origin.Classes)
	}
	return b.String()
}

// Origins returns where the labs that have ended loaded their classes from. It fails if a directory or jar that the user
// named has supplied none, since the runs then say nothing about it.
func (e *Environment) Origins() (Origins, error) {
	all := Origins{}
	for _, s := range e.Software {
		if s.program == nil {
			continue
		}
		for _, origin := range s.program.Origins() {
			if origin.Classes == 0 && slices.Contains(s.given, origin.Path) {
				return nil, fmt.Errorf("%s supplied no class, so it was not tested: an earlier part of %s has the same classes, or the runs use none of them", origin.Path, s.Name)
			}
			all = append(all, origin)
		}
	}
	return all, nil
}

// Releases names the lab's builds, such as "4.1.0" or "4.1.0 + quorate".
func (l *Lab) Releases() string {
	var names []string
	for _, b := range l.Builds {
		names = append(names, b.Release())
	}
	return strings.Join(names, " + ")
}

// Arguments returns the arguments of a command line that name the builds and the options of their JVMs.
func (e *Environment) Arguments() string {
	var words []string
	for i, s := range e.Software {
		if i > 0 {
			words = append(words, "-with")
		}
		words = append(words, s.Name)
	}
	for _, option := range e.JavaOptions {
		words = append(words, "-java-option", option)
	}
	return campaign.Shell(words)
}
