package kafkatest

// This file writes the report of a finding.

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"strings"

	"github.com/quorate/quorate/checker/report"
)

// shrinkRuns limits the runs that shrinking one finding takes.
const shrinkRuns = 400

var notInFileName = regexp.MustCompile(`[^A-Za-z0-9]+`)

// WriteReport shrinks a finding's script, and writes it with its story, its diagram and the nodes' logs to a directory
// below out. It also plays the script in the other environments, to report which releases have the finding.
func WriteReport(ctx context.Context, t *Tally, in Environment, others []Environment, out string) error {
	lab, end, err := in.Open(ctx)
	if err != nil {
		return err
	}
	defer end()
	script, err := lab.Shrink(t.Script, t.Kind, shrinkRuns)
	if err != nil {
		return err
	}
	dir := filepath.Join(out, strings.Trim(notInFileName.ReplaceAllString(t.Kind, "-"), "-")+"_"+strings.ReplaceAll(lab.Releases(), " ", ""))
	if err := os.MkdirAll(dir, 0o755); err != nil {
		return err
	}
	lab.Record, lab.Logs = true, dir
	o, err := lab.Play(script)
	if err != nil {
		return err
	}
	f := o.Shows(t.Kind)
	if f == nil {
		return fmt.Errorf("%s: the finding %q does not repeat: the build is not deterministic", t.Source(), t.Kind)
	}
	releases := fmt.Sprintf("- %s: yes\n", plain(lab.Releases()))
	for _, other := range others {
		line, err := other.tryScript(ctx, script, t.Kind)
		if err != nil {
			return err
		}
		releases += line
	}
	var text, page bytes.Buffer
	block := func(title, body string) {
		if body != "" {
			fmt.Fprintf(&text, "\n## %s\n\n%s\n", title, fenced(body))
		}
	}
	summary, details, _ := strings.Cut(f.Text, "\n")
	fmt.Fprintf(&text, "# %s\n\nFound with %s: %s\n\n## Releases in which the script shows it\n\n%s", plain(f.Kind), t.Source(), plain(summary), releases)
	block("Details", details)
	block("Exception", f.Exception)
	block("Repeat it", "quorate kafka play script.txt "+in.Arguments())
	block("Script", script.String())
	block("Story", o.Story.Text(false))
	fmt.Fprint(&text, "\ndiagram.html draws the run. raft-N.log has each node's log at TRACE.\n")
	t.Report, t.Script = dir, script
	return errors.Join(
		report.WritePage(&page, f.Kind, []report.Behaviour{o.Story.Diagram(f)}),
		os.WriteFile(filepath.Join(dir, "report.md"), text.Bytes(), 0o644),
		os.WriteFile(filepath.Join(dir, "script.txt"), []byte(script.String()), 0o644),
		os.WriteFile(filepath.Join(dir, "diagram.html"), page.Bytes(), 0o644))
}

var markup = regexp.MustCompile("[\\\\`*_\\[\\]<>&#|~$]")

// plain escapes a line for Markdown.
func plain(text string) string {
	return markup.ReplaceAllString(strings.Join(strings.Fields(text), " "), `\$0`)
}

// fenced returns a code block that its text cannot end.
func fenced(text string) string {
	fence := "```"
	for strings.Contains(text, fence) {
		fence += "`"
	}
	return fence + "\n" + strings.TrimRight(text, "\n") + "\n" + fence
}

// tryScript returns a line that states whether a script has a finding.
func (e *Environment) tryScript(ctx context.Context, s *Script, kind string) (string, error) {
	lab, end, err := e.Open(ctx)
	if err != nil {
		return "", err
	}
	defer end()
	if !lab.CanPlay(s) {
		return fmt.Sprintf("- %s: its controller is not hosted\n", plain(lab.Releases())), nil
	}
	o, err := lab.Play(s)
	if err != nil {
		return "", err
	}
	if o.Shows(kind) == nil {
		return fmt.Sprintf("- %s: no; it may be fixed, or need other timing\n", plain(lab.Releases())), nil
	}
	return fmt.Sprintf("- %s: yes\n", plain(lab.Releases())), nil
}
