package main

import (
	"cmp"
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"

	"github.com/quorate/quorate/bench/edits/on"
	"github.com/quorate/quorate/checker"
	"github.com/quorate/quorate/checker/gate"
	"github.com/quorate/quorate/checker/module"
	"github.com/quorate/quorate/checker/simulate"
	"github.com/quorate/quorate/spec/audit"
)

// This file judges edits of KRaft by refinement and long walks alone, with no listed model and no pinned count.

const (
	byRefinement = "does not refine"
	bySafety     = "a walk violates safety"
	byProgress   = "a walk makes no progress"
	byBlocking   = "a step is never taken"
	byPanic      = "a step panics"
	byPassing    = "refines, and keeps progress"
	byNoVerdict  = "no verdict"
)

var judgements = []string{byRefinement, bySafety, byProgress, byBlocking, byPanic, byPassing, byNoVerdict}

// firstWalks is the number of walks that come before refinement. They refuse most edits that block progress, for a
// fraction of its cost.
const firstWalks = 50

// judge prints the judgements of KRaft's sample, and lists the edits that are not refused. An interrupted run resumes.
func (r *run) judge() error {
	s, all, err := subjects[0].edits()
	if err != nil {
		return err
	}
	r.edits = sample(all, kraftNumber, kraftSeed)
	if err := r.build(s); err != nil {
		return err
	}
	if v, err := r.judgeEdit(0); err != nil || v.By != byPassing { // every edit would appear to be refused
		return cmp.Or(err, fmt.Errorf("without any edit, %s: %s", v.By, v.Model))
	}
	verdicts := make([]verdict, len(r.edits))
	err = r.each(len(r.edits), func(i int) (err error) {
		verdicts[i], err = r.judgeEdit(i + 1)
		return err
	})
	if err != nil {
		return err
	}
	fmt.Printf("| module | edits | %s | seconds |\n", strings.Join(judgements, " | "))
	printRow(subjects[0].module, verdicts, judgements)
	table := filepath.Join(filepath.Dir(r.dir), "verdicts.tsv")
	if err := writeRows(table, r.edits, verdicts, func(verdict) bool { return true }); err != nil {
		return err
	}
	fmt.Printf("\nThe edits that are not refused are listed in %s. %s has all.\n", listOf(subjects[0]), table)
	return writeRows(listOf(subjects[0]), r.edits, verdicts, func(v verdict) bool { return v.By == byPassing || v.By == byNoVerdict })
}

func (r *run) judgeEdit(number int) (verdict, error) {
	return cached(r, fmt.Sprint("edit-", number), func() (verdict, error) {
		cmd := exec.Command(r.program, "judge")
		cmd.Env = append(os.Environ(), "GOGC=500", fmt.Sprint(on.Variable, "=", number))
		out, err := cmd.Output()
		if exit, ok := err.(*exec.ExitError); ok && strings.HasPrefix(string(exit.Stderr), "panic:") {
			out, err = []byte(byPanic), nil
		}
		by, detail, _ := strings.Cut(strings.TrimSpace(string(out)), "\t")
		return verdict{By: by, Model: detail, Seconds: cpu(cmd)}, err
	})
}

// judgeChild prints the judgement of the active edit, and its evidence.
func judgeChild() error {
	ctx, cancel := context.WithTimeout(context.Background(), 5*longest)
	defer cancel()
	by, detail := judgeActive(ctx, audit.Specifications[0])
	if ctx.Err() != nil {
		by, detail = byNoVerdict, "time limit"
	}
	detail, _, _ = strings.Cut(detail, "\n")
	_, err := fmt.Printf("%s\t%s\n", by, detail)
	return err
}

func judgeActive(ctx context.Context, m *module.Module) (by, detail string) {
	by, detail = judgeWalks(ctx, m, firstWalks)
	if by == byProgress {
		return by, detail
	}
	switch r, err := m.Refine(checker.Options{Context: ctx, Workers: 1}); {
	case err != nil:
		return byPanic, err.Error()
	case r.Failure != "":
		return byRefinement, r.Step
	case r.Untaken != nil:
		return byBlocking, r.Untaken[0]
	}
	return judgeWalks(ctx, m, m.Walks.Number)
}

func judgeWalks(ctx context.Context, m *module.Module, walks uint64) (by, detail string) {
	r, err := gate.RunWalks(m, module.Variant{}, simulate.Options{Context: ctx, Workers: 1, Seed: 1, Behaviours: walks, Raw: true})
	switch {
	case err != nil:
		return byPanic, err.Error()
	case len(r.Violations) > 0 && r.Violations[0].Property == "Settles":
		return byProgress, r.Violations[0].Because[0]
	case len(r.Violations) > 0:
		return bySafety, r.Violations[0].Property
	case gate.Untaken(r) != nil:
		return byBlocking, gate.Untaken(r)[0]
	}
	return byPassing, ""
}
