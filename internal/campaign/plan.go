// Package campaign splits a plan of checks into independent jobs, runs those that a scheduler
// assigns to this process, and merges their results. Processes share nothing but a directory.
package campaign

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"path"
	"slices"
	"strconv"
	"strings"

	"github.com/pelletier/go-toml/v2"

	"github.com/quorate/quorate/checker/report"
	"github.com/quorate/quorate/internal/shared/charset"
)

// Program runs quorate or tracegen, and returns its exit code. When the context ends, the program
// prints what it has done so far and exits with 3.
type Program func(ctx context.Context, args []string, stdout, stderr io.Writer) int

// Kinds of jobs, which are the tables of a plan.
const (
	kindSim      = "sim"
	kindWalks    = "walks"
	kindCheck    = "check"
	kindMutation = "mutations"
)

const (
	maxJobs      = 100_000
	maxPlanBytes = 1 << 20
)

// Job is one command, or one range of seeds or behaviours of a command.
type Job struct {
	Index int      `json:"index"`
	Kind  string   `json:"kind"`
	Args  []string `json:"args"`
	First uint64   `json:"first,omitempty"`
	Count uint64   `json:"count,omitempty"`
}

// Command returns the command line of a job, skipping the first done seeds or behaviours.
func (j *Job) Command(done uint64) []string {
	switch first, left := j.First+done, j.Count-done; j.Kind {
	case kindSim:
		return slices.Concat([]string{"tracegen"}, j.Args, []string{"-seeds", fmt.Sprintf("%d-%d", first, first+left-1)})
	case kindWalks:
		return slices.Concat([]string{"quorate"}, j.Args, []string{"-first-behaviour", fmt.Sprint(first), "-behaviours", fmt.Sprint(left)})
	}
	return slices.Concat([]string{"quorate"}, j.Args)
}

// Shell joins words so that a POSIX shell splits them in the same way.
func Shell(words []string) string {
	quoted := slices.Clone(words)
	for i, w := range words {
		if w == "" || strings.Trim(strings.ToLower(w), "abcdefghijklmnopqrstuvwxyz0123456789-_=+,./:@") != "" {
			quoted[i] = "'" + strings.ReplaceAll(w, "'", `'\''`) + "'"
		}
	}
	return strings.Join(quoted, " ")
}

// plan is the content of a plan's file.
type plan struct {
	Sim []struct {
		Seeds  string
		PerJob uint64 `toml:"per_job"`
		Flags  []string
	}
	Walks []struct {
		Model            string
		Seed, Behaviours uint64
		PerJob           uint64 `toml:"per_job"`
		Flags            []string
	}
	Check []struct {
		Models []string
		Deep   bool
		Flags  []string
	}
	Mutations []struct{ IDs []string }
}

// reserved are the flags that a campaign sets itself, or that would make a result depend on timing
// or on how the plan is split.
var reserved = strings.Fields(`seeds seed behaviour behaviours first-behaviour seconds for all-met pairs out json format
	o output report model module checkpoint resume mpi larger why witness h help`)

// Read returns the jobs of a plan. It runs quorate to list the models and mutations.
func Read(ctx context.Context, file string, quorate Program) ([]Job, error) {
	p, err := parse(file)
	if err != nil {
		return nil, err
	}
	s := &splitter{ctx: ctx, quorate: quorate}
	if err := s.split(p); err != nil {
		return nil, fmt.Errorf("%s: %w", file, err)
	}
	return s.jobs, nil
}

func parse(file string) (*plan, error) {
	f, err := os.Open(file)
	if err != nil {
		return nil, err
	}
	defer f.Close()
	text, err := io.ReadAll(io.LimitReader(charset.NewReader(f), maxPlanBytes+1))
	switch {
	case err != nil:
		return nil, err
	case len(text) > maxPlanBytes:
		return nil, fmt.Errorf("%s: the plan exceeds the limit of %d bytes", file, maxPlanBytes)
	case bytes.IndexByte(text, 0) >= 0:
		return nil, fmt.Errorf("%s is binary, or UTF-16 without a byte order mark: save it as UTF-8", file)
	}
	p := &plan{}
	err = toml.NewDecoder(bytes.NewReader(text)).DisallowUnknownFields().Decode(p)
	if unknown, ok := errors.AsType[*toml.StrictMissingError](err); ok {
		line, _ := unknown.Errors[0].Position()
		return nil, fmt.Errorf("%s:%d: unknown key %s: campaign -help lists the keys", file, line, strings.Join(unknown.Errors[0].Key(), "."))
	} else if syntax, ok := errors.AsType[*toml.DecodeError](err); ok {
		line, _ := syntax.Position()
		return nil, fmt.Errorf("%s:%d: %w", file, line, err)
	} else if err != nil {
		return nil, fmt.Errorf("%s: %w", file, err)
	}
	return p, nil
}

// splitter divides a plan into jobs.
type splitter struct {
	ctx     context.Context
	quorate Program
	jobs    []Job
}

func (s *splitter) split(p *plan) error {
	for _, t := range p.Sim {
		for part := range strings.SplitSeq(t.Seeds, ",") {
			from, to, isRange := strings.Cut(part, "-")
			if !isRange {
				to = from
			}
			first, err1 := strconv.ParseUint(strings.TrimSpace(from), 10, 63)
			last, err2 := strconv.ParseUint(strings.TrimSpace(to), 10, 63)
			if err1 != nil || err2 != nil || last < first {
				return fmt.Errorf("[[sim]]: seeds = %q: want numbers and ranges, such as \"1-2000\"", t.Seeds)
			}
			if err := s.add(Job{Kind: kindSim, Args: []string{"sim", "-check"}, First: first, Count: last - first + 1}, cmp.Or(t.PerJob, 1000), t.Flags); err != nil {
				return err
			}
		}
	}
	for _, t := range p.Walks {
		if t.Model == "" || t.Behaviours == 0 {
			return errors.New("[[walks]] needs a model and a number of behaviours")
		}
		models, err := s.models([]string{t.Model}, true, t.Flags)
		for i := 0; err == nil && i < len(models); i++ {
			args := []string{"simulate", "-model", models[i], "-seed", fmt.Sprint(cmp.Or(t.Seed, 1))}
			err = s.add(Job{Kind: kindWalks, Args: args, Count: t.Behaviours}, cmp.Or(t.PerJob, 1_000_000), t.Flags)
		}
		if err != nil {
			return err
		}
	}
	for _, t := range p.Check {
		models, err := s.models(t.Models, t.Deep, t.Flags)
		for i := 0; err == nil && i < len(models); i++ {
			err = s.add(Job{Kind: kindCheck, Args: []string{"check", "-model", models[i]}}, 1, t.Flags)
		}
		if err != nil {
			return err
		}
	}
	for _, t := range p.Mutations {
		ids, err := s.matching("mutation", t.IDs, true, "bugs", "-list", "-json")
		for i := 0; err == nil && i < len(ids); i++ {
			err = s.add(Job{Kind: kindMutation, Args: []string{"bugs", "-id", ids[i]}}, 1, nil)
		}
		if err != nil {
			return err
		}
	}
	if len(s.jobs) == 0 {
		return errors.New("the plan has no job: add a [[sim]], [[walks]], [[check]] or [[mutations]] table")
	}
	return nil
}

// add splits the range of j into jobs of the given size.
func (s *splitter) add(j Job, size uint64, flags []string) error {
	for _, flag := range flags {
		if name, _, _ := strings.Cut(strings.TrimLeft(flag, "-"), "="); strings.HasPrefix(flag, "-") && slices.Contains(reserved, name) {
			return fmt.Errorf("[[%s]]: the flag %s is not allowed in a plan: remove it", j.Kind, flag)
		}
	}
	if uint64(len(s.jobs))+(max(j.Count, 1)-1)/size >= maxJobs {
		return fmt.Errorf("more than %d jobs: raise per_job", maxJobs)
	}
	j.Args = append(j.Args, flags...)
	for left := j.Count; ; j.First += size {
		j.Index, j.Count = len(s.jobs), min(left, size)
		s.jobs = append(s.jobs, j)
		left -= j.Count
		if left == 0 {
			return nil
		}
	}
}

func (s *splitter) models(patterns []string, deep bool, flags []string) ([]string, error) {
	args := []string{"models", "-json"}
	for i, flag := range flags {
		if name, _, joined := strings.Cut(strings.TrimLeft(flag, "-"), "="); name == "file" && joined {
			args = append(args, flag)
		} else if name == "file" && i+1 < len(flags) {
			args = append(args, flags[i:i+2]...)
		}
	}
	return s.matching("model", patterns, deep, args...)
}

// matching runs a quorate command that lists names, and returns those that match the patterns.
func (s *splitter) matching(kind string, patterns []string, deep bool, args ...string) (names []string, err error) {
	type entry struct {
		Name, ID           string
		Deep, Family, Live bool
	}
	var stdout, stderr bytes.Buffer
	if s.quorate(s.ctx, args, &stdout, &stderr) != 0 {
		return nil, errors.New(strings.TrimSpace(stderr.String()))
	}
	var entries []entry
	var known []string
	for d := json.NewDecoder(&stdout); d.More(); {
		var e entry
		if err := d.Decode(&e); err != nil {
			return nil, err
		}
		e.Name = cmp.Or(e.Name, e.ID)
		if !e.Live {
			entries, known = append(entries, e), append(known, e.Name)
		}
	}
	if len(patterns) == 0 {
		return nil, fmt.Errorf(`a table names no %s: list some, or "*" for all`, kind)
	}
	for _, pattern := range patterns {
		found := false
		for _, e := range entries {
			if ok, _ := path.Match(pattern, e.Name); e.Name == pattern || ok && !e.Family && (deep || !e.Deep) {
				found = true
				if !slices.Contains(names, e.Name) {
					names = append(names, e.Name)
				}
			}
		}
		if !found {
			return nil, report.Unknown(kind, pattern, known)
		}
	}
	return names, nil
}
