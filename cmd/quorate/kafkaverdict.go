package main

// This file decides which findings fail kafka test and kafka play, and writes their results for CI.

import (
	"errors"
	"fmt"
	"io"
	"maps"
	"os"
	"path/filepath"
	"slices"

	"github.com/spf13/cobra"

	"github.com/quorate/quorate/checker/report"
	"github.com/quorate/quorate/internal/kafkatest"
)

// kafkaJob holds the flags that kafka test and kafka play share, and the results of their builds.
type kafkaJob struct {
	kafkaFlags
	expect, junit string               // the paths of -expect and -junit
	policy        kafkatest.Policy     // which findings fail the job
	summaries     []*kafkatest.Summary // one for each build so far
}

func (j *kafkaJob) register(cmd *cobra.Command) {
	j.kafkaFlags.register(cmd)
	f := cmd.Flags()
	f.StringVar(&j.expect, "expect", "", "exit with 1 for any known bug that this file does not list, and report listed ones that are fixed")
	f.StringSliceVar(&j.policy.Forbidden, "fail-on", nil, "exit with 1 for this known bug too; may be repeated")
	f.StringVar(&j.junit, "junit", "", "write the results to this file as JUnit XML")
	f.IntVar(&j.environment.ControllerPercent, "controllers", 20, "the percentage of seeds that also run Kafka's loader and controller, from 4.3 on")
	cmd.MarkFlagsMutuallyExclusive("expect", "fail-on-known")
}

// prepare checks the flags, and reads the policy.
func (j *kafkaJob) prepare() error {
	if percent := j.environment.ControllerPercent; percent < 0 || percent > 100 {
		return errors.New("-controllers must be from 0 to 100")
	}
	for i, name := range j.policy.Forbidden {
		bug := kafkatest.BugNamed(name)
		if bug == nil {
			return report.Unknown("bug", name, kafkatest.BugNames())
		}
		j.policy.Forbidden[i] = bug.Name
	}
	j.policy.Strict = j.failOnKnown || j.expect != ""
	if j.expect == "" {
		return nil
	}
	text, err := readScript(j.expect)
	if err != nil {
		return fmt.Errorf("-expect: %w; kafka test -write-expected writes such a file", err)
	}
	if len(text) > maxScript {
		return fmt.Errorf("%s: a list of bugs may have at most %d MiB", j.expect, maxScript>>20)
	}
	if j.policy.Expected, err = kafkatest.ParseExpected(text); err != nil {
		return fmt.Errorf("%s: %w", j.expect, err)
	}
	return nil
}

// namesBugs reports whether the flags ask about particular bugs.
func (j *kafkaJob) namesBugs() bool { return j.expect != "" || len(j.policy.Forbidden) > 0 }

// conclude prints the verdict on a build, and adds the build to the JUnit file.
func (j *kafkaJob) conclude(w io.Writer, s *kafkatest.Summary) error {
	if v := j.policy.Verdict(s); j.namesBugs() {
		for _, bug := range v.Fixed {
			fmt.Fprintf(w, "FIXED: %s: its script no longer shows it\n", bug)
		}
		for _, bug := range slices.Sorted(maps.Keys(v.Unknown)) {
			fmt.Fprintf(w, "UNKNOWN: %s: could not tell whether it is fixed: %s\n", bug, v.Unknown[bug])
		}
		for _, kind := range v.Failed {
			fmt.Fprintf(w, "FAILED: %s is not expected\n", kind)
		}
	}
	j.summaries = append(j.summaries, s)
	if j.junit == "" {
		return nil
	}
	text, err := j.policy.JUnit(j.summaries)
	if err != nil {
		return err
	}
	return writeKafkaResult(j.junit, text)
}

func writeKafkaResult(name string, text []byte) error {
	if err := os.MkdirAll(filepath.Dir(name), 0o755); err != nil {
		return err
	}
	return os.WriteFile(name, text, 0o644)
}
