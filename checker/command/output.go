package command

// This file writes a command's results in the format that its flags select.

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/quorate/quorate/checker"
	"github.com/quorate/quorate/checker/gate"
	"github.com/quorate/quorate/checker/module"
	"github.com/quorate/quorate/checker/report"
)

// Formats of results.
const (
	formatText = "text"
	formatJSON = "json"
	formatSVG  = "svg"
	formatHTML = "html"
	formatITF  = "itf"
)

var formats = []string{formatText, formatJSON, formatSVG, formatHTML, formatITF}

// Output holds the format and destination of a command's results.
type Output struct {
	Format string
	File   string // the destination of a picture or report
	// Details prints each behaviour in full, instead of one line for each step.
	Details bool
	// Behaviours holds the behaviours to draw.
	Behaviours []report.Behaviour

	report string // "junit", "json", or none
	hide   hiding
	cmd    *cobra.Command
	runs   []*runReport
}

// Register adds the flags.
func (o *Output) Register(cmd *cobra.Command) {
	flags := cmd.Flags()
	o.cmd = cmd
	flags.StringVar(&o.Format, "format", formatText, "output format: text or json, or svg, html or itf for the behaviour that was found")
	flags.StringVarP(&o.File, "output", "o", "", "write the behaviour, or the report, to this file")
	Complete(cmd, "format", Fixed(formats...))
}

// registerDetails adds -details and -hide, for commands that abbreviate behaviours by default.
func (o *Output) registerDetails(cmd *cobra.Command) {
	cmd.Flags().BoolVar(&o.Details, "details", false, "show the fields that each step changes, its messages, and all tables")
	o.hide.register(cmd)
}

// writeText writes the brief text, or the full text with -details, and a hint on how to see more of a behaviour.
func (o *Output) writeText(w io.Writer, full, brief func(io.Writer) error, behaviour bool) error {
	if o.Details {
		return full(w)
	}
	if err := brief(w); err != nil || !behaviour || o.Format != formatText {
		return err
	}
	_, err := fmt.Fprintln(w, "  more: -details shows what each step changes, -format html -o FILE draws it")
	return err
}

// registerReport adds -report, for commands that run several models.
func (o *Output) registerReport(cmd *cobra.Command) {
	cmd.Flags().StringVar(&o.report, "report", "", "write a report of all runs to the -o file: junit or json")
	Complete(cmd, "report", Fixed("junit", "json"))
}

// Draws reports whether the format is a picture or trace of a behaviour instead of text.
func (o *Output) Draws() bool {
	return o.Format == formatSVG || o.Format == formatHTML || o.Format == formatITF
}

// quiet reports whether standard output is machine-readable.
func (o *Output) quiet() bool {
	return o.Format == formatJSON || o.Draws() && o.File == ""
}

// Check validates the output options before exploration starts.
func (o *Output) Check() error {
	switch {
	case !slices.Contains(formats, o.Format):
		return report.Unknown("format", o.Format, formats)
	case o.report != "" && o.report != "junit" && o.report != "json":
		return report.Unknown("report", o.report, []string{"junit", "json"})
	case o.report != "" && o.Draws():
		return fmt.Errorf("-report %s and -format %s cannot be used together: both would write the -o file", o.report, o.Format)
	case o.report != "" && o.File == "":
		return fmt.Errorf("-report %s needs an output file: -o FILE", o.report)
	case o.File != "" && !o.Draws() && o.report == "":
		return errors.New("-o requires -report or -format svg, html or itf; to save text, redirect standard output")
	case o.File == "":
		return nil
	}
	if err := writable(o.File); err != nil {
		return fmt.Errorf("-o: %w", err)
	}
	if p, ok := o.cmd.OutOrStdout().(*pipe); ok {
		p.writesFile.Store(true)
	}
	return nil
}

// writable returns an error if a file cannot be written. It leaves no file behind.
func writable(file string) error {
	f, err := os.OpenFile(file, os.O_WRONLY, 0)
	if errors.Is(err, os.ErrNotExist) {
		if f, err = os.CreateTemp(filepath.Dir(file), ".quorate-"); err == nil {
			defer os.Remove(f.Name())
		} else if why := new(os.PathError); errors.As(err, &why) { // the error names a temporary file
			return &os.PathError{Op: "create", Path: file, Err: why.Err}
		}
	}
	if err != nil {
		return err
	}
	return f.Close()
}

// show writes an answer as JSON or as text, and keeps its behaviours for Finish.
func (o *Output) show(answer any, behaviours []report.Behaviour, text func(io.Writer) error) error {
	o.keep(behaviours)
	switch {
	case o.Format == formatJSON:
		return json.NewEncoder(o.cmd.OutOrStdout()).Encode(answer)
	case o.quiet():
		return nil // standard output carries the picture
	}
	return text(o.cmd.OutOrStdout())
}

// keep keeps behaviours for Finish, and applies -hide to them. Call it before their result is printed.
func (o *Output) keep(behaviours []report.Behaviour) {
	for _, b := range behaviours {
		o.hide.apply(b.Trace)
	}
	o.Behaviours = append(o.Behaviours, behaviours...)
}

// result prints the result of a run.
func (o *Output) result(e *gate.Case, v module.Variant, r *checker.Result) error {
	named := namedResult{nameOf(e, v), r}
	var answer any = named
	if r.Order == report.BySets {
		answer = struct {
			namedResult
			unknownFigures
		}{named, unknownFiguresOf(r)}
	}
	return o.show(answer, r.Behaviours(titleOf(e.Name, v)), func(w io.Writer) error { return o.text(w, e, v, r) })
}

// titleOf names a model and its variant.
func titleOf(model string, v module.Variant) string {
	if v == (module.Variant{}) {
		return model
	}
	return model + " " + v.String()
}

// Finish writes the file. It is called once, when all runs have ended.
func (o *Output) Finish() error {
	if len(o.hide.names) > 0 {
		o.hide.warn(o.cmd.ErrOrStderr(), o.cmd.Root().Name())
	}
	switch {
	case o.report != "":
		return o.write(func(w io.Writer) error { return writeReport(w, o.cmd.Root().Name(), o.report, o.runs) })
	case !o.Draws():
		return nil
	case len(o.Behaviours) == 0:
		fmt.Fprintln(o.cmd.ErrOrStderr(), o.cmd.Root().Name()+": there is no behaviour to show")
		return nil
	}
	first := &o.Behaviours[0]
	if n := len(o.Behaviours) - 1; n > 0 && o.Format != formatHTML {
		fmt.Fprintf(o.cmd.ErrOrStderr(), "%s: %d more not shown; select one with -property, or show all with -format html\n", o.cmd.Root().Name(), n)
	}
	return o.write(func(w io.Writer) error {
		switch o.Format {
		case formatSVG:
			return first.WriteSVG(w)
		case formatITF:
			return first.WriteITF(w)
		}
		return report.WritePage(w, first.Title, o.Behaviours)
	})
}

// End calls Finish and then returns the verdict as an error.
func (o *Output) End(v Verdict) error {
	if err := o.Finish(); err != nil {
		return err
	}
	return v.Err()
}

func (o *Output) write(text func(io.Writer) error) error {
	if o.File == "" {
		return text(o.cmd.OutOrStdout())
	}
	var b bytes.Buffer
	if err := text(&b); err != nil {
		return err
	}
	if err := writeWhole(o.File, b.Bytes()); err != nil {
		return fmt.Errorf("-o: %w", err)
	}
	fmt.Fprintf(o.cmd.ErrOrStderr(), "%s: wrote %s\n", o.cmd.Root().Name(), o.File)
	return nil
}

// writeWhole writes a file and leaves no partial contents on failure. The old contents are lost only if the
// destination cannot be replaced by a rename.
func writeWhole(file string, text []byte) error {
	info, err := os.Lstat(file)
	if err == nil && !info.Mode().IsRegular() { // a symlink, pipe or terminal
		return os.WriteFile(file, text, 0o666)
	}
	beside := file + ".part"
	f, err := os.OpenFile(beside, os.O_CREATE|os.O_EXCL|os.O_WRONLY, 0o666)
	if errors.Is(err, os.ErrPermission) || errors.Is(err, os.ErrExist) {
		return os.WriteFile(file, text, 0o666) // no temporary file can be created in the directory
	} else if err != nil {
		return fmt.Errorf("beside %s: %w", file, err)
	}
	if info != nil {
		err = f.Chmod(info.Mode().Perm())
	}
	if err == nil {
		_, err = f.Write(text)
	}
	err = errors.Join(err, f.Close())
	if err == nil {
		err = os.Rename(beside, file)
	}
	if err == nil {
		return nil
	}
	os.Remove(beside)
	if why := new(os.PathError); errors.As(err, &why) {
		return &os.PathError{Op: why.Op, Path: file, Err: why.Err}
	}
	return err
}

// namedResult is the JSON form of a result, with the name of its run.
type namedResult struct {
	runName
	*checker.Result
}

// runName identifies a run in JSON.
type runName struct {
	Model     string `json:"model"`
	Module    string `json:"module"`
	Mutation  string `json:"mutation,omitempty"`
	DropGuard string `json:"drop_guard,omitempty"`
	On        string `json:"on,omitempty"`
	Release   string `json:"release,omitempty"`
	Fixed     string `json:"fixed,omitempty"`
}

func nameOf(e *gate.Case, v module.Variant) runName {
	return runName{e.Name, e.Module().Name, v.Mutation, v.DropGuard, v.On, v.Release, v.Fixed}
}

// text writes a result as human-readable text.
func (o *Output) text(w io.Writer, c *gate.Case, v module.Variant, r *checker.Result) error {
	mu, mutated := c.Module().MutationNamed(v.Mutation)
	if mutated && mu.Story != "" {
		fmt.Fprintf(w, "%s: %s\n%s\n\n", mu.ID, mu.Title, wrapped(mu.Story))
	}
	if note := c.NeverReached(v, r); note != "" { // without this note, the verdict below would look like a success
		fmt.Fprintf(w, "%s, and nothing else is wrong:\n", note)
	}
	if v != (module.Variant{}) {
		fmt.Fprintf(w, "%s, ", v)
	}
	if err := o.writeText(w, r.WriteText, r.WriteSummary, r.HasBehaviour()); err != nil {
		return err
	}
	if mutated && len(r.Violations) > 0 && mu.Steps > 0 && !slices.ContainsFunc(r.Violations, func(x report.Violation) bool { return x.Property == mu.Property }) {
		_, err := fmt.Fprintf(w, "  %s is expected to violate %s after %d steps: %s bugs show %s\n", mu.ID, mu.Property, mu.Steps, o.cmd.Root().Name(), mu.ID)
		return err
	}
	return nil
}

// wrapped breaks a text into lines that fit a terminal.
func wrapped(text string) string { return strings.Join(report.Fold(text, 88), "\n") }
