package main

// This file measures each system under each workload, and prints the tables.

import (
	"errors"
	"fmt"
	"io"
	"math/rand/v2"
	"path/filepath"
	"strings"
	"time"

	"github.com/quorate/quorate/bench/internal/workload"
)

// timePerStart is the measured time after which the processes are restarted. The placement of its files on
// disk makes a quorum about 4 % faster or slower for as long as it runs.
const timePerStart = time.Second

// series holds the results of one quorum under one workload, by round.
type series struct {
	name  string
	turns []result
	alone []result // the same without the observers, if the workload has any
}

// commits measures the workloads and prints the tables. It continues after a workload that fails.
func (o *options) commits(out io.Writer) (failures error) {
	var summary strings.Builder
	turnsPerStart := max(1, int(timePerStart/o.lasts))
	fmt.Fprint(out, detailsHeading)
	for _, w := range o.workloads {
		var all []series
		for _, name := range o.names {
			if systemOf(name).supports(w) {
				all = append(all, series{name: name})
			}
		}
		var err error
		for left := o.times; left > 0 && err == nil; left -= turnsPerStart {
			err = o.runTurns(w, min(left, turnsPerStart), all)
		}
		switch {
		case err != nil:
			fmt.Fprintf(out, "| FAILED | %s |\n", w.Name)
			failures = errors.Join(failures, fmt.Errorf("%s: %w", w.Name, err))
		case len(all) == 0:
			fmt.Fprintf(out, "| none of these quorums supports it | %s |\n", w.Name)
		default:
			printDetails(out, w, all)
			printFigures(&summary, w, o.names, all)
		}
	}
	if summary.Len() > 0 {
		fmt.Fprintf(out, "\n| workload | figure | %s |\n|---|---|%s\n%s", strings.Join(o.names, " | "), strings.Repeat("---:|", len(o.names)), &summary)
	}
	return failures
}

// runTurns starts the quorums, and adds the given number of turns to the series of each.
func (o *options) runTurns(w workload.Workload, turns int, all []series) error {
	up := make([]*quorum, len(all))
	for _, i := range rand.Perm(len(all)) {
		q, err := o.start(all[i].name, w)
		if err != nil {
			return err
		}
		defer q.end()
		up[i] = q
	}
	for i, q := range up { // no quorum may still be starting during another's turn
		if _, err := q.leader(); err != nil {
			return fmt.Errorf("%s: %w", all[i].name, err)
		}
	}
	for range turns {
		w.Seed = rand.Uint64()
		for _, i := range rand.Perm(len(up)) { // a turn may leave work, such as deletions, to the next one
			if err := o.runTurn(up[i], w, &all[i]); err != nil {
				return fmt.Errorf("%s: %w", all[i].name, err)
			}
		}
	}
	return nil
}

func (o *options) runTurn(q *quorum, w workload.Workload, s *series) error {
	lasts := o.lasts * time.Duration(max(w.Stretch, 1))
	if w.Observers > 0 {
		alone := w
		alone.Observers = 0
		r, err := q.measure(alone, lasts)
		if err != nil {
			return err
		}
		s.alone = append(s.alone, r)
	}
	if o.profile != "" {
		dir := filepath.Join(o.profile, strings.ReplaceAll(w.Name, "/", ","), s.name)
		if err := q.startProfiles(dir, len(s.turns)+1); err != nil {
			return err
		}
	}
	r, err := q.measure(w, lasts)
	s.turns = append(s.turns, r)
	if err == nil && o.profile != "" {
		return q.stopProfiles()
	}
	return err
}
