package kafkatest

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
		return fmt.Errorf("seed %d: the finding %q does not repeat: the build is not deterministic", t.Seed, t.Kind)
	}
	releases := fmt.Sprintf("- %s: yes\n", lab.Releases())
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
			fmt.Fprintf(&text, "\n## %s\n\n```\n%s\n```\n", title, strings.TrimRight(body, "\n"))
		}
	}
	summary, details, _ := strings.Cut(f.Text, "\n")
	fmt.Fprintf(&text, "# %s\n\nFound with seed %d: %s\n\n## Releases in which the script shows it\n\n%s", f.Kind, t.Seed, summary, releases)
	block("Nodes", details)
	block("Exception", f.Exception)
	block("Repeat it", "quorate kafka play script.txt "+in.Arguments())
	block("Script", script.String())
	block("Story", o.Story.Text(false))
	fmt.Fprint(&text, "\ndiagram.html draws the run. raft-N.log has each node's log at TRACE.\n")
	t.Report = dir
	return errors.Join(
		report.WritePage(&page, f.Kind, []report.Behaviour{o.Story.Diagram(f)}),
		os.WriteFile(filepath.Join(dir, "report.md"), text.Bytes(), 0o644),
		os.WriteFile(filepath.Join(dir, "script.txt"), []byte(script.String()), 0o644),
		os.WriteFile(filepath.Join(dir, "diagram.html"), page.Bytes(), 0o644))
}

// tryScript returns a line that states whether a script has a finding.
func (e *Environment) tryScript(ctx context.Context, s *Script, kind string) (string, error) {
	lab, end, err := e.Open(ctx)
	if err != nil {
		return "", err
	}
	defer end()
	o, err := lab.Play(s)
	if err != nil {
		return "", err
	}
	if o.Shows(kind) == nil {
		return fmt.Sprintf("- %s: no; it may be fixed, or need other timing\n", lab.Releases()), nil
	}
	return fmt.Sprintf("- %s: yes\n", lab.Releases()), nil
}
