package main

// This file has the command defects. It first requires that the unchanged code passes, and then tries each planted
// defect.

import (
	"fmt"
	"regexp"
	"slices"

	"github.com/spf13/cobra"

	"github.com/quorate/quorate/checker/command"
	"github.com/quorate/quorate/internal/conformance/defects"
	"github.com/quorate/quorate/internal/shared/planted"
)

func newDefects() *cobra.Command {
	var o defects.Options
	var only string
	cmd := &cobra.Command{
		Use:   "defects",
		Short: "Inject defects into the implementation and show which check catches each",
		Long: `Inject defects into the implementation, and show which check finds each one and after how
many simulated runs. Each flush is omitted in turn, and each rule of the core and the
storage layer is broken in turn. The source files are not modified: patched copies are
compiled once, with a switch for each defect.

Run it in a checkout of the module, with the go command installed. It takes about two
minutes. Exits with 1 if a defect is not detected, and with 2 if the checks could not run.`,
		Example: `  quorate defects
  quorate defects -only candidate-unflushed`,
		Args: cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			return runDefects(cmd, only, o)
		},
	}
	command.Profiled(cmd)
	f := cmd.Flags()
	f.IntVar(&o.Seeds, "seeds", 200, "the highest seed to try for each defect in the core")
	f.IntVar(&o.FlushSeeds, "flush-seeds", 40, "the highest seed to try for each omitted flush")
	f.IntVar(&o.More, "more", 10, "number of further seeds to try after the first finding, for the checks that have found nothing")
	f.IntVar(&o.Workers, "workers", 2, "number of defects to try in parallel")
	f.BoolVar(&o.Walk, "walk", false, "also run the model-based tests on each defect (takes a few more minutes)")
	f.StringVar(&only, "only", "", "try only the defects, and the files with flushes, whose names match this regular expression")
	return cmd
}

func runDefects(cmd *cobra.Command, only string, o defects.Options) error {
	match, err := regexp.Compile(only)
	if err != nil {
		return err
	}
	root, err := planted.Root()
	if err != nil {
		return err
	}
	sites, err := defects.Sites(root)
	if err != nil {
		return err
	}
	pairs, err := defects.Match(sites)
	if err != nil {
		return err
	}
	flushes := slices.DeleteFunc(pairs, func(p defects.FlushResult) bool { return !match.MatchString(p.Key()) })
	list := slices.DeleteFunc(slices.Clone(defects.Core), func(d planted.Fault) bool { return !match.MatchString(d.Name) })
	if len(flushes)+len(list) == 0 {
		return fmt.Errorf("nothing matches %q", only)
	}

	const control = 60
	ctx, out := command.Context(cmd), cmd.OutOrStdout()
	if o.Build, err = defects.NewBuild(ctx, root, flushes, list, o); err != nil {
		return err
	}
	defer o.Build.Close()
	clean, err := defects.Clean(ctx, root, control, o)
	if err != nil {
		return err
	}
	tests, err := defects.CleanTests(ctx, root, o)
	if err != nil {
		return err
	}
	if found := append(clean.Found, tests.Found...); len(found) > 0 {
		f := found[0]
		return fmt.Errorf("the unmodified code fails: %s reports at seed %d: %s", f.By, f.Seed, f.What)
	}
	fmt.Fprintf(out, "unmodified code: %d seeds and all tests pass\n", clean.Seeds)

	done, all := 0, len(flushes)+len(list)
	progress := func(name string, err error) {
		done++
		fmt.Fprintf(cmd.ErrOrStderr(), "%d of %d: %s\n", done, all, name)
		if err != nil {
			fmt.Fprintf(cmd.ErrOrStderr(), "%v\n", err)
		}
	}
	worst := command.Holds
	note := func(missed int, err error) {
		switch {
		case err != nil:
			worst = command.Usage
		case missed > 0 && worst == command.Holds:
			worst = command.Violated
		}
	}
	if len(flushes) > 0 {
		defects.RunFlushes(ctx, root, flushes, o, func(r *defects.FlushResult) {
			progress(fmt.Sprintf("%s:%d", r.File, r.Line), r.Error)
			note(0, r.Error)
		})
		fmt.Fprintln(out)
		note(defects.WriteFlushes(out, flushes))
	}
	if len(list) > 0 {
		results := defects.RunCore(ctx, root, list, o, func(r *defects.CoreResult) {
			progress(r.Name, r.Error)
			note(0, r.Error)
		})
		fmt.Fprintln(out)
		note(defects.WriteCore(out, results))
	}
	return worst.Err()
}
