package source

// This file asks the go command for the packages of the running program, and tests that they are those it was built from.

import (
	"bytes"
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path"
	"path/filepath"
	"runtime"
	"runtime/debug"
	"slices"
	"strings"
	"testing"
)

const (
	checkerPackage = "github.com/quorate/quorate/checker"
	modelPackage   = checkerPackage + "/model"
	// looseFiles is the go command's name for the package of "go run main.go".
	looseFiles = "command-line-arguments"
)

// listed is a package as go list prints it.
type listed struct {
	Dir, ImportPath, Export, BuildID string
	GoFiles, CgoFiles, Imports       []string
	Standard, DepOnly                bool
	Module                           struct {
		Path, Version string
		Main          bool
	}
}

// A test may change its directory and environment before it builds a model.
var (
	startDir, _ = os.Getwd()
	startEnv    = os.Environ()
)

// list returns the packages that go list selects, and all their imports, by import path.
func list(dir string, env []string, args ...string) (map[string]*listed, error) {
	const fields = "-json=Dir,ImportPath,Export,BuildID,GoFiles,CgoFiles,Imports,Standard,DepOnly,Module"
	command := exec.Command("go", append([]string{"list", "-deps", "-export", fields}, args...)...)
	command.Dir, command.Env = dir, slices.Concat(startEnv, env, []string{"PWD=" + dir, "GOPROXY=off"})
	out, err := command.Output()
	if failed, ok := errors.AsType[*exec.ExitError](err); ok {
		line, _, _ := strings.Cut(string(failed.Stderr), "\n")
		return nil, fmt.Errorf("go list in %s: %s", dir, line)
	} else if err != nil {
		return nil, err
	}
	packages := map[string]*listed{}
	for d := json.NewDecoder(bytes.NewReader(out)); d.More(); {
		l := new(listed)
		if err := d.Decode(l); err != nil {
			return nil, err
		}
		// A test binary has "p [p.test]" in place of p.
		name, _, isForTest := strings.Cut(l.ImportPath, " ")
		if isForTest || packages[name] == nil {
			l.ImportPath, packages[name] = name, l
		}
	}
	return packages, nil
}

// readRunning returns the running program. frames are the calls that have led to some declaration of a model.
func readRunning(frames []runtime.Frame) (*program, error) {
	build, ok := debug.ReadBuildInfo()
	if !ok {
		return nil, errors.New("the program was not built by the go command")
	}
	// With -trimpath, the names of the files are not absolute, and the working directory must lie in the module.
	dir, args, env := startDir, []string{"-trimpath=false"}, []string(nil)
	outermost := frames[len(frames)-1].File
	if filepath.IsAbs(outermost) && !testing.Testing() {
		dir = filepath.Dir(outermost)
	}
	for _, s := range build.Settings {
		if slices.Contains([]string{"-tags", "-trimpath", "-race", "-gcflags"}, s.Key) {
			args = append(args, s.Key+"="+s.Value)
		} else if s.Key == "CGO_ENABLED" || strings.HasPrefix(s.Key, "GO") {
			env = append(env, s.Key+"="+s.Value)
		}
	}
	if testing.Testing() {
		args = append(args, "-test")
	}
	if name := strings.TrimSuffix(build.Path, ".test"); name != looseFiles {
		args = append(args, name)
	} else if files := filesOfGoCommand(); files != nil && !testing.Testing() {
		dir, args = startDir, append(args, files...)
	} else {
		args = append(args, filesBeside(outermost, frames)...)
	}
	packages, err := list(dir, env, args...)
	if err != nil {
		return nil, err
	}
	b, err := openBinary(build)
	if err != nil {
		return nil, err
	}
	return newProgram(packages, b.mismatch), nil
}

// filesOfGoCommand returns the files of "go run dir/main.go", if that has started the program. Only Linux tells.
func filesOfGoCommand() (files []string) {
	text, _ := os.ReadFile(fmt.Sprintf("/proc/%d/cmdline", os.Getppid()))
	args := strings.Split(string(text), "\x00")
	for _, arg := range args {
		if filepath.Base(args[0]) == "go" && strings.HasSuffix(arg, ".go") {
			files = append(files, arg)
		} else if files != nil {
			break
		}
	}
	return files
}

// filesBeside returns the base names of the frames' files that lie in the directory of some file.
func filesBeside(file string, frames []runtime.Frame) (files []string) {
	for _, f := range frames {
		if name := path.Base(f.File); path.Dir(f.File) == path.Dir(file) && !slices.Contains(files, name) {
			files = append(files, name)
		}
	}
	return files
}

// binary is the file of the running program.
type binary struct {
	os.FileInfo
	path  string
	build *debug.BuildInfo
	head  []byte // has the build id
}

func openBinary(build *debug.BuildInfo) (*binary, error) {
	name, err := os.Executable()
	if err != nil {
		return nil, err
	}
	f, err := os.Open(name)
	if err != nil {
		return nil, err
	}
	defer f.Close()
	info, statErr := f.Stat()
	head, err := io.ReadAll(io.LimitReader(f, 32<<10))
	return &binary{info, name, build, head}, cmp.Or(statErr, err)
}

// mismatch returns an error if the binary may have been built from another version of a package.
func (b *binary) mismatch(l *listed) error {
	for _, m := range b.build.Deps {
		if m.Path == l.Module.Path && l.Module.Version != "" && m.Version != l.Module.Version {
			return fmt.Errorf("the program was built with %s %s, and the module now has %s", m.Path, m.Version, l.Module.Version)
		}
	}
	stale := fmt.Errorf("the package %s has changed since the program was built", l.ImportPath)
	// go run and go test compile their temporary binaries with other flags than go list does.
	isKeptMain := !l.DepOnly && !testing.Testing() && !strings.Contains(b.path, "go-build")
	switch buildCache := filepath.Dir(filepath.Dir(l.Export)); {
	case strings.HasPrefix(b.path, buildCache+string(filepath.Separator)):
		return nil // go run has just compared it with the source
	case isKeptMain && strings.Count(l.BuildID, "/") == 1:
		// Such an id ends in the hash of the compiled package, and the binary has that of its main package.
		// Go 1.28 lists the id of the export data instead, which has three parts.
		if bytes.Contains(b.head, []byte(path.Base(l.BuildID))) {
			return nil
		}
		return stale
	case l.Module.Version != "" && strings.Contains(l.Dir, "@"):
		return nil // the module cache never changes
	}
	for _, name := range slices.Concat(l.GoFiles, l.CgoFiles) {
		if info, err := os.Stat(filepath.Join(l.Dir, name)); err != nil || info.ModTime().After(b.ModTime()) {
			return cmp.Or(err, stale)
		}
	}
	return nil
}
