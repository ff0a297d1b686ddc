package doctor

import (
	"fmt"
	"io"
	"slices"
	"strings"
	"unicode"

	"github.com/quorate/quorate/internal/shared/wordwrap"
)

// Headline returns the verdict and the summary as a sentence. Scripts may match it, so a limit follows separately.
func (r *Report) Headline() string {
	label, limit := "Not enough evidence", ""
	switch {
	case r.Verdict == Healthy:
		label = "The quorum and its metadata are healthy"
		if len(r.Logs) == 0 { // live nodes show neither a fault that comes and goes, nor a node that cannot join
			limit = " This covers only this moment, and the nodes that answered."
		}
	case r.Verdict == Broken && r.Findings[0].Symptom:
		label = "Symptom"
	case r.Verdict == Broken:
		label = "Cause"
	}
	return label + ": " + r.Summary + "." + limit
}

// Scope returns a sentence about what a healthy verdict does not cover, or "".
func (r *Report) Scope() string {
	if len(r.NotExamined) == 0 {
		return ""
	}
	return "Not examined: " + strings.Join(r.NotExamined, ", ") + "."
}

// Text returns the statement with its details. It omits what to bring for a required property, which the report lists.
func (p Property) Text() string {
	text := p.Statement
	if p.Detail != "" {
		text += ": " + p.Detail
	}
	if p.Status == Unknown && !p.Required {
		text += " (bring " + p.Bring + ")"
	}
	return text
}

// Input returns a description of the input that was read.
func (r *Report) Input() string {
	var parts []string
	for _, kind := range []struct {
		n    int
		noun string
	}{{len(r.Logs), "log file"}, {len(r.Configurations), "configuration"}, {len(r.Copies), "metadata log"}, {len(r.Live), "live node"}} {
		if kind.n > 0 {
			parts = append(parts, count(kind.n, kind.noun))
		}
	}
	if len(parts) == 0 {
		parts = []string{"nothing"}
	}
	text := "Examined " + strings.Join(parts, ", ")
	if r.Ignored > 0 {
		text += "; ignored " + count(r.Ignored, "file") + " of other kinds"
	}
	return text + "."
}

// History summarizes the logs, or returns "" if there are none.
func (r *Report) History() string {
	if len(r.Logs) == 0 {
		return ""
	}
	return r.cluster.logs.Summary()
}

// WriteText writes the cause, the evidence and the next step, followed by a list of the examined input.
func (r *Report) WriteText(w io.Writer) error {
	var b strings.Builder
	// File names and messages may contain terminal control characters, or line breaks that make them look like advice.
	line := func(format string, args ...any) {
		for i, arg := range args {
			args[i] = strings.Map(func(c rune) rune {
				if unicode.IsControl(c) {
					return ' '
				}
				return c
			}, fmt.Sprint(arg))
		}
		for text := range strings.Lines(fmt.Sprintf(format+"\n", args...)) {
			b.WriteString(wrapLine(text, r.Width))
		}
	}
	line("%s", r.Headline())
	if scope := r.Scope(); scope != "" {
		line("%s", scope)
	}
	for i, f := range r.Findings {
		if i > 0 {
			line("\nAlso: %s.", f.Summary)
		}
		line("\n  Evidence")
		for _, e := range f.Evidence {
			line("    %s", e)
		}
		line("  Next step\n    %s\n    $ %s", f.Advice, f.Command)
	}
	list := func(title string, n int, item func(int) any) {
		const most = 20
		if n > 0 {
			line("\n%s", title)
		}
		for i := range min(n, most) {
			line("  %v", item(i))
		}
		if n > most {
			line("  (and %v more; -json lists all)", n-most)
		}
	}
	if len(r.Properties) > 0 && slices.ContainsFunc(r.Properties, func(p Property) bool { return p.Status != Unknown }) {
		line("\nChecked")
		for _, p := range r.Properties {
			line("  %-7s  %s", p.Status, p.Text())
		}
	}
	list("Not explained", len(r.Unexplained), func(i int) any { return r.Unexplained[i] })
	list("Not read", len(r.Unread), func(i int) any { return r.Unread[i] })
	list("Bring", len(r.Bring), func(i int) any { return r.Bring[i] })
	list("Notes", len(r.Notes), func(i int) any { return r.Notes[i] + "." })
	list("Live nodes", len(r.Live), func(i int) any { return r.Live[i].Address + ": " + r.Live[i].Text })
	line("\n%s", r.Input())
	for text := range strings.Lines(r.History()) {
		line("%s", strings.TrimSpace(text))
	}
	_, err := io.WriteString(w, b.String())
	return err
}

// some lists the first few names after a colon.
func some(names []string) (text string) {
	const most = 4
	for i, name := range names[:min(len(names), most)] {
		text += map[bool]string{true: ": ", false: ", "}[i == 0] + name
	}
	if len(names) > most {
		text += fmt.Sprintf(" and %d more", len(names)-most)
	}
	return text
}

// wrapLine breaks a line between words, and indents its continuations. It keeps a command on one line, so that it can be
// copied.
func wrapLine(line string, width int) string {
	text := strings.TrimLeft(line, " ")
	if width <= 0 || strings.HasPrefix(text, "$ ") {
		return line
	}
	indent := line[:len(line)-len(text)]
	lines := wordwrap.Lines(strings.Split(strings.TrimSuffix(text, "\n"), " "), width-len(indent), "  ")
	return indent + strings.Join(lines, "\n"+indent) + "\n"
}
