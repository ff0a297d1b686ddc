package campaign

// This file has the file that each job writes.

import (
	"cmp"
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"reflect"
	"time"
)

// result is the file that a job writes.
type result struct {
	Job Job `json:"job"`
	// Build holds the SHA-256 of each program that ran the job.
	Build   map[string]string `json:"build"`
	Written time.Time         `json:"written"`
	// Done is the number of leading seeds or behaviours that the findings cover.
	Done     uint64 `json:"done"`
	Finished bool   `json:"finished"`
	Findings
}

// Findings is the mergeable part of a result. It does not depend on timing or on how the plan is split.
type Findings struct {
	Totals map[string]uint64 `json:"totals"`
	// Coverage counts events by group and name. An event that never happened has the count 0.
	Coverage map[string]map[string]uint64 `json:"coverage"`
	Failures []Failure                    `json:"failures"`
	// Inconclusive lists the searches that reached a limit set in the plan.
	Inconclusive []Failure `json:"inconclusive,omitempty"`
}

// Failure describes a failed check, with the command that reproduces it.
type Failure struct {
	What   string `json:"what"`
	Repeat string `json:"repeat"`
}

func newFindings() Findings {
	return Findings{Totals: map[string]uint64{}, Coverage: map[string]map[string]uint64{}, Failures: []Failure{}}
}

func (f *Findings) cover(group, name string, n uint64) {
	if f.Coverage[group] == nil {
		f.Coverage[group] = map[string]uint64{}
	}
	f.Coverage[group][name] += n
}

func (f *Findings) add(g *Findings) {
	for name, n := range g.Totals {
		f.Totals[name] += n
	}
	for group, counts := range g.Coverage {
		for name, n := range counts {
			f.cover(group, name, n)
		}
	}
	f.Failures, f.Inconclusive = append(f.Failures, g.Failures...), append(f.Inconclusive, g.Inconclusive...)
}

func resultPath(dir string, j *Job) string {
	return filepath.Join(dir, fmt.Sprintf("job-%05d.json", j.Index))
}

// load returns the result of a job. It returns nil if the file is missing, damaged, or from another plan.
func load(dir string, j *Job) (*result, error) {
	text, err := os.ReadFile(resultPath(dir, j))
	if os.IsNotExist(err) {
		return nil, nil
	} else if err != nil {
		return nil, err
	}
	r := &result{}
	if json.Unmarshal(text, r) != nil || !reflect.DeepEqual(&r.Job, j) || r.Totals == nil || r.Coverage == nil || r.Done > j.Count {
		return nil, nil
	}
	return r, nil
}

// save replaces the job's file atomically. A scheduler may run a job twice at once, so each writer
// has its own temporary file.
func (r *result) save(dir string) error {
	r.Written = time.Now().UTC()
	f, err := os.CreateTemp(dir, ".job-")
	if err != nil {
		return err
	}
	defer os.Remove(f.Name())
	e := json.NewEncoder(f)
	e.SetIndent("", " ")
	if err := cmp.Or(e.Encode(r), f.Chmod(0o644), f.Sync(), f.Close()); err != nil {
		return err
	}
	return os.Rename(f.Name(), resultPath(dir, &r.Job))
}

// Identify returns the identity of a build: the SHA-256 of its executable.
func Identify(path string) (string, error) {
	f, err := os.Open(path)
	if err != nil {
		return "", err
	}
	defer f.Close()
	sum := sha256.New()
	_, err = io.Copy(sum, f)
	return fmt.Sprintf("%x", sum.Sum(nil)), err
}
