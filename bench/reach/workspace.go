package main

// This file keeps the build with counters, and the last result of each step.

import (
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"os"
	"os/exec"
	"path"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"time"
)

// workspace is the directory with the simulator that has counters, and with the last result of each step.
type workspace struct {
	dir     string // absolute
	cover   string // the flag of go build
	blocks  []block
	sources map[string]string // the hash of each file that has blocks
}

// receipt describes a step that has passed. It is stored beside the profile.
type receipt struct {
	CPU     time.Duration
	Sources map[string]string
}

// result is what a step has reached.
type result struct {
	step
	cpu     time.Duration
	reached profile
	// edited has the files that have changed since the step ran. Their blocks have moved, so they count as not reached.
	edited []string
}

// coverFlag returns the flag that gives the packages counters. A program writes them only if its main package has some too.
func coverFlag() (string, error) {
	files, err := measuredFiles()
	packages := []string{"-coverpkg=./cmd/tracegen"}
	for _, file := range files {
		packages = append(packages, "./"+path.Dir(file))
	}
	return strings.Join(slices.Compact(packages), ","), err
}

// newWorkspace builds the simulator, and learns all blocks from it.
func newWorkspace(dir string) (*workspace, error) {
	dir, err := filepath.Abs(dir)
	if err != nil {
		return nil, err
	}
	w := &workspace{dir: dir, sources: map[string]string{}}
	if w.cover, err = coverFlag(); err != nil {
		return nil, err
	}
	if err := goCommand("build", w.cover, "-o", filepath.Join(dir, "tracegen"), "./cmd/tracegen"); err != nil {
		return nil, err
	}
	idle := step{title: "the list of blocks", command: simulator + "help"}
	if err := w.run(idle); err != nil {
		return nil, err
	}
	all, err := readProfile(w.path(idle, "profile"))
	if err != nil {
		return nil, err
	}
	w.blocks = slices.Collect(maps.Keys(all))
	for _, b := range w.blocks {
		if w.sources[b.file] != "" {
			continue
		}
		text, err := os.ReadFile(b.file)
		if err != nil {
			return nil, err
		}
		w.sources[b.file] = hash(text)
	}
	return w, nil
}

func hash(text []byte) string { return fmt.Sprintf("%.6x", sha256.Sum256(text)) }

// path returns a file in the directory of a step. A step whose command changes gets another directory.
func (w *workspace) path(s step, name string) string {
	return filepath.Join(w.dir, "steps", hash([]byte(s.command)), name)
}

// run runs a step with counters. Only a step that passes gets a receipt.
func (w *workspace) run(s step) error {
	if err := os.RemoveAll(w.path(s, "")); err != nil {
		return err
	}
	counters := w.path(s, "counters")
	if err := os.MkdirAll(counters, 0o777); err != nil {
		return err
	}
	// The paths are passed as variables, since they may contain spaces.
	counted := strings.NewReplacer(
		simulator, `GOCOVERDIR="$STEP/counters" "$REACH/tracegen" `,
		goTest, goTest+w.cover+` -coverprofile="$STEP/profile" `,
		"-programs ", "-exact=false -programs ", // do not spend minutes on repeating a failure
		"out/check", `"$STEP/runs"`,
	)
	shell := exec.Command("sh", "-c", counted.Replace(s.command))
	shell.Env = append(os.Environ(), "REACH="+w.dir, "STEP="+w.path(s, ""))
	output, err := shell.CombinedOutput()
	if err != nil {
		return fmt.Errorf("step %q: %w\n%s", s.title, err, output)
	}
	if err := os.RemoveAll(w.path(s, "runs")); err != nil {
		return err
	}
	return w.keep(s, counters, output, shell.ProcessState.UserTime()+shell.ProcessState.SystemTime())
}

// adopt takes the result of a step from the directory in which make check has left it. run-step.sh lists the files.
func (w *workspace) adopt(s step, dir string) error {
	files := map[string][]byte{"status": nil, "log": nil, "time": nil}
	if s.runs(goTest) {
		files["profile"] = nil
	}
	for kind := range files {
		text, err := os.ReadFile(filepath.Join(dir, s.name+"."+kind))
		if err != nil {
			return fmt.Errorf("step %q has not run with counters: %w", s.title, err)
		}
		files[kind] = text
	}
	if string(files["status"]) != "0\n" {
		return fmt.Errorf("step %q has failed", s.title)
	}
	var cpu time.Duration
	for field := range strings.FieldsSeq(string(files["time"])) {
		part, _ := time.ParseDuration(field) // it is only printed
		cpu += part
	}
	err := errors.Join(os.RemoveAll(w.path(s, "")), os.MkdirAll(w.path(s, ""), 0o777), os.WriteFile(w.path(s, "profile"), files["profile"], 0o666))
	if err != nil {
		return err
	}
	return w.keep(s, filepath.Join(dir, s.name+".counters"), files["log"], cpu)
}

// knownBugs matches the lines in which the core's walk says which known bugs it would show.
var knownBugs = regexp.MustCompile(`(?m)^known bug.*`)

// keep stores the result of a step that has passed. A test has written its profile, and the simulator a directory of counters.
func (w *workspace) keep(s step, counters string, output []byte, cpu time.Duration) error {
	for _, line := range knownBugs.FindAll(output, -1) {
		fmt.Printf("%s\n", line)
	}
	if s.runs(simulator) {
		if err := goCommand("tool", "covdata", "textfmt", "-i", counters, "-o", w.path(s, "profile")); err != nil {
			return err
		}
	}
	text, err := json.Marshal(receipt{cpu, w.sources})
	if err != nil {
		return err
	}
	return os.WriteFile(w.path(s, "receipt"), text, 0o666)
}

// load returns the last result of a step.
func (w *workspace) load(s step) (*result, error) {
	text, err := os.ReadFile(w.path(s, "receipt"))
	if errors.Is(err, os.ErrNotExist) {
		return nil, fmt.Errorf("step %q has no result to reuse: select it too", s.title)
	}
	if err != nil {
		return nil, err
	}
	var stored receipt
	if err := json.Unmarshal(text, &stored); err != nil {
		return nil, fmt.Errorf("%s: %w", w.path(s, "receipt"), err)
	}
	reached, err := readProfile(w.path(s, "profile"))
	if err != nil {
		return nil, err
	}
	r := &result{step: s, cpu: stored.CPU, reached: reached}
	for _, file := range slices.Sorted(maps.Keys(w.sources)) {
		if stored.Sources[file] != w.sources[file] {
			r.edited = append(r.edited, file)
		}
	}
	maps.DeleteFunc(r.reached, func(b block, _ bool) bool { return slices.Contains(r.edited, b.file) })
	return r, nil
}

func goCommand(args ...string) error {
	if output, err := exec.Command("go", args...).CombinedOutput(); err != nil {
		return fmt.Errorf("go %s: %w\n%s", args[0], err, output)
	}
	return nil
}
