package main

// This file builds the program that contains all edits, runs child processes of it, and caches their results.

import (
	"bytes"
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"sync"

	"github.com/quorate/quorate/bench/edits/on"
	"github.com/quorate/quorate/internal/shared/planted"
)

// program is this command, built with the edits of one subject.
type program struct {
	edits   []edit // edits[i] is active in a child if on.Edit is i+1
	path    string // of the executable
	overlay string // the file for go build -overlay, which substitutes the edited sources
	// cacheDir holds the results. Its name is the executable's hash, so a changed specification or model starts afresh.
	cacheDir string
	parallel int // the number of children that may run at once
}

// build compiles the program in dir.
func build(src *source, edits []edit, dir string, parallel int) (*program, error) {
	if err := os.MkdirAll(dir, 0o755); err != nil {
		return nil, err
	}
	files, _ := src.withEdits(edits)
	planted.AcceptTables(files)
	if src.module != kraftModule {
		if err := addStepHook(files, "."); err != nil {
			return nil, err
		}
	}
	overlay, err := files.Write(".", dir)
	if err != nil {
		return nil, err
	}
	p := &program{edits: edits, overlay: overlay, parallel: parallel}
	path, hash, err := p.compile("bench/edits", "build")
	if err != nil {
		return nil, err
	}
	p.path, p.cacheDir = path, filepath.Join(dir, hash)
	return p, os.MkdirAll(p.cacheDir, 0o755)
}

// compile builds the package in dir with the edits. command is "build", or "test" with its flags.
func (p *program) compile(dir string, command ...string) (path, hash string, err error) {
	path = filepath.Join(filepath.Dir(p.overlay), filepath.Base(dir))
	cmd := exec.Command("go", slices.Concat(command, []string{"-trimpath", "-buildvcs=false", "-overlay", p.overlay, "-o", path, "./" + dir})...)
	cmd.Stderr = os.Stderr
	if err := cmd.Run(); err != nil {
		return "", "", err
	}
	executable, err := os.ReadFile(path)
	return path, fmt.Sprintf("%x", sha256.Sum256(executable))[:12], err
}

// environment returns that of a child process in which an edit is active, or none for 0.
func environment(edit int) []string {
	return append(os.Environ(), "GOGC=500", fmt.Sprint(on.Variable, "=", edit))
}

// call runs a child with an argument that selects its work. The request and the response are JSON.
func (p *program) call[T any](argument string, edit int, request any) (response T, cpuSeconds float64, err error) {
	in, err := json.Marshal(request)
	if err != nil {
		return response, 0, err
	}
	cmd := exec.Command(p.path, argument)
	cmd.Env, cmd.Stdin, cmd.Stderr = environment(edit), bytes.NewReader(in), os.Stderr
	out, err := cmd.Output()
	if err != nil {
		return response, 0, err
	}
	err = json.Unmarshal(out, &response)
	return response, cpuTime(cmd), err
}

// cpuTime returns the seconds that a command has used.
func cpuTime(cmd *exec.Cmd) float64 {
	if cmd.ProcessState == nil {
		return 0
	}
	return (cmd.ProcessState.UserTime() + cmd.ProcessState.SystemTime()).Seconds()
}

// cached returns the result that is stored under a name, or computes and stores it.
func (p *program) cached[T any](name string, compute func() (T, error)) (result T, err error) {
	file := filepath.Join(p.cacheDir, strings.ReplaceAll(name, " ", "-")+".json")
	if stored, err := os.ReadFile(file); err == nil && json.Valid(stored) { // an interrupted run may have truncated it
		err := json.Unmarshal(stored, &result)
		return result, err
	}
	if result, err = compute(); err != nil {
		return result, fmt.Errorf("%s: %w", name, err)
	}
	stored, err := json.Marshal(result)
	return result, errors.Join(err, os.WriteFile(file, stored, 0o644))
}

// each calls f for 0 to n-1, p.parallel at a time.
func (p *program) each(n int, f func(int) error) error {
	errs := make([]error, n)
	var wg sync.WaitGroup
	running := make(chan struct{}, p.parallel)
	for i := range n {
		running <- struct{}{}
		wg.Go(func() {
			errs[i] = f(i)
			<-running
		})
	}
	wg.Wait()
	return errors.Join(errs...)
}
