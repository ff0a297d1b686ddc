package main

// This file keeps a command from answering for an older source than that of the working copy.

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"

	"github.com/spf13/cobra"

	root "github.com/quorate/quorate"
	"github.com/quorate/quorate/checker/command"
	"github.com/quorate/quorate/checker/report"
	"github.com/quorate/quorate/internal/shared/version"
	"github.com/quorate/quorate/internal/workcopy"
	"github.com/quorate/quorate/spec"
)

// sourceNeed lists the compiled-in code on which a command's verdict depends.
type sourceNeed struct {
	// places has the arguments of [workcopy.IsBelow]. If it is nil, all of the code does.
	places []string
	// mayBuild is set for the commands of an author. Those for logs and recordings never run the code of a directory.
	mayBuild bool
}

var (
	// prover is enough for a proof, which reads the specification and the model from the working copy.
	prover = []string{
		"internal/proof/symbolic/", "internal/proof/logic/", "internal/proof/kraftproof/files.go", "internal/proof/kraftproof/prove.go",
		"internal/shared/typecheck/", "internal/workcopy/", "cmd/quorate/", "spec/reviewed.go", "spec/internal/tables/",
	}
	// subjects has the rules by which recordings are judged.
	subjects = []string{"spec/kraft/*.go", "spec/kraft/runner/", "spec/kraft/released/", "spec/bootstrap/*.go", "spec/clusterid/*.go", "spec/composed/*.go", "spec/*/values/*.go"}
)

// needOf returns the need of a command, or nil if no specification decides its result.
func needOf(cmd *cobra.Command) *sourceNeed {
	switch strings.TrimPrefix(cmd.CommandPath(), cmd.Root().Name()+" ") {
	case "prove":
		if !slices.ContainsFunc([]string{"refine", "mutate", "drop-guard", "release"}, cmd.Flags().Changed) {
			return &sourceNeed{places: prover, mayBuild: true}
		}
	case "kafka check", "kafka steer":
		return &sourceNeed{mayBuild: true}
	case "campaign run": // whose jobs may start on many machines at once
		return &sourceNeed{}
	case "trace check", "trace strength", "trace shrink", "kafka test", "kafka play":
		return &sourceNeed{places: subjects}
	case "metadata check":
		return &sourceNeed{places: []string{"spec/designs/leadership/"}}
	}
	if isAboutModels(cmd) {
		return &sourceNeed{mayBuild: true}
	}
	return nil
}

func isAboutModels(cmd *cobra.Command) bool {
	return cmd.GroupID == command.GroupModels || cmd.HasParent() && isAboutModels(cmd.Parent())
}

// ensureCurrent lets a command go on if this program has the source that it needs. Otherwise a new build takes over, or the
// command is refused.
func ensureCurrent(cmd *cobra.Command) error {
	need := needOf(cmd)
	if need == nil {
		return nil
	}
	wc, err := workcopy.Find()
	if err != nil {
		return err
	} else if wc == nil {
		if isAboutModels(cmd) {
			fmt.Fprintf(cmd.ErrOrStderr(), "quorate: there is no working copy here, so the specification is this program's own: %s\n", ownSpecification())
		}
		return nil
	}
	if need.mayBuild {
		if err := deriveTables(cmd, wc); err != nil {
			return err
		}
	}
	newer, err := wc.Newer(root.Source)
	if need.places != nil {
		newer = slices.DeleteFunc(newer, func(name string) bool { return !workcopy.IsBelow(name, need.places...) })
	}
	if err != nil || len(newer) == 0 {
		return err
	}
	changed := firstOf(newer) + " changed since this program was built"
	switch {
	case !wc.OwnsProgram():
		const remedy = `Only the working copy's own program builds itself: run "make build" and use bin/quorate`
		return fmt.Errorf("%s. %s, or leave %s", changed, remedy, wc.Root)
	case !need.mayBuild:
		return fmt.Errorf("%s: run \"make build\"", changed)
	}
	fmt.Fprintf(cmd.ErrOrStderr(), "quorate: %s. Building it again.\n", changed)
	return fmt.Errorf("%s: %w", changed, wc.Restart(cmd.Context(), cmd.ErrOrStderr(), "./cmd/quorate", newer))
}

// ownSpecification identifies the specification that is compiled in. Only a build without a commit needs to read it for that.
var ownSpecification = sync.OnceValue(func() string {
	name := version.OfProgram()
	if strings.Contains(name, " commit ") {
		return name
	}
	if edit, err := workcopy.ReadEdit(root.Source, workcopy.Released); err == nil && len(edit.Changed) > 0 {
		return name + ", with an edit of " + firstOf(edit.Files())
	}
	return name
})

// firstOf names the first of some files that is written by hand, and counts the others.
func firstOf(names []string) string {
	first := names[max(0, slices.IndexFunc(names, func(name string) bool { return !strings.HasSuffix(name, "_derived.go") }))]
	if len(names) == 1 {
		return first
	}
	return first + " and " + report.Plural(len(names)-1, "other file")
}

// deriveTables brings the tables of the specification up to date, or returns the reason why they are not.
func deriveTables(cmd *cobra.Command, wc *workcopy.Copy) error {
	source, err := fs.Sub(wc.Files(), "spec")
	if err != nil {
		return err
	}
	stale := spec.CheckDerived(source)
	if stale == nil {
		return nil
	}
	err = wc.Go(cmd.Context(), cmd.ErrOrStderr(), "generate", "./spec/kraft")
	switch {
	case errors.Is(err, workcopy.ErrInstalled):
		return stale
	case err != nil:
		return fmt.Errorf("the tables of the specification cannot be derived: %w", err)
	}
	return nil
}

// commandFor returns how a user in the current directory starts the program that builds a working copy.
func commandFor(wc *workcopy.Copy) string {
	if wc == nil {
		return "quorate"
	}
	dir, _ := os.Getwd() // workcopy.Find has read it
	dir, _ = filepath.EvalSymlinks(dir)
	program, err := filepath.Rel(dir, filepath.Join(wc.Root, "bin", "quorate"))
	if err != nil || filepath.Dir(program) == "." {
		return filepath.Join(wc.Root, "bin", "quorate")
	}
	return program
}
