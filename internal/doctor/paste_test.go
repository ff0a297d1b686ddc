package doctor

import (
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"
	"unicode/utf8"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/quorate/quorate/internal/shared/bundle"
)

// examine diagnoses files with the given names and contents.
func examine(t *testing.T, files map[string]string) *Report { return examineLive(t, files, nil) }

func examineLive(t *testing.T, files map[string]string, probe *Probe, options ...Option) *Report {
	dir := t.TempDir()
	var names []string
	for name, text := range files {
		if top, _, _ := strings.Cut(name, "/"); !slices.Contains(names, filepath.Join(dir, top)) {
			names = append(names, filepath.Join(dir, top))
		}
		require.NoError(t, os.MkdirAll(filepath.Dir(filepath.Join(dir, name)), 0o700))
		require.NoError(t, os.WriteFile(filepath.Join(dir, name), []byte(text), 0o600))
	}
	slices.Sort(names)
	b, err := bundle.Open(names, nil)
	require.NoError(t, err)
	defer b.Close()
	return Examine(t.Context(), b, probe, options...)
}

// outcome returns the first cause, or else "healthy" or "unknown", and the report's text.
func outcome(t *testing.T, r *Report) (result, text string) {
	var b strings.Builder
	require.NoError(t, r.WriteText(&b))
	if len(r.Findings) > 0 {
		return string(r.Findings[0].Cause), b.String()
	}
	return map[Verdict]string{Healthy: "healthy", Inconclusive: "unknown"}[r.Verdict], b.String()
}

// surroundings are the ways in which collectors, terminals and web pages change the lines of a paste.
var surroundings = map[string]func(lines string) string{
	"compose": eachLine("kafka-1  | ", ""),
	"kubectl": eachLine("[pod/kafka-0/kafka] 2026-01-02T03:04:05.123456789Z ", ""),
	"journal": eachLine("1月 02 03:04:05 host kafka-server-start.sh[812]: ", ""),
	"colours": eachLine("\x1b[36mkafka_1  |\x1b[0m [1m", "[0m"),
	"quoted":  eachLine("> ", "\r"),
	"fenced":  func(lines string) string { return "```log\n" + lines + "\n```\n" },
	"escaped": func(lines string) string {
		return strings.NewReplacer("\n", `\n`, "\t", `\t`, `"`, `\"`).Replace(lines)
	},
	"terminal": wrap(`.{80}`),
	"page":     wrap(`.{60,78} `),
	"docker": func(lines string) (all string) {
		for line := range strings.Lines(lines) {
			all += `{"log":` + strconv.Quote(line) + `,"stream":"stdout"}` + "\n"
		}
		return all
	},
	"one line": func(lines string) string { // nothing shows where the line of a script ends
		return regexp.MustCompile(`\n(\s+at |Caused by|\[2026|java\.|org\.)`).ReplaceAllString(lines, " $1")
	},
}

func eachLine(before, after string) func(string) string {
	return func(lines string) string { return before + strings.ReplaceAll(lines, "\n", after+"\n"+before) + after }
}

func wrap(row string) func(string) string {
	return func(lines string) (all string) {
		first := regexp.MustCompile("^" + row)
		for line := range strings.SplitSeq(lines, "\n") {
			for m := first.FindString(line); m != "" && utf8.RuneCountInString(line) > 80; m = first.FindString(line) {
				all, line = all+m+"\n", line[len(m):]
			}
			all += line + "\n"
		}
		return all
	}
}

func TestPastes(t *testing.T) {
	if testing.Short() {
		t.Skip("slow with the race detector")
	}
	all, err := os.ReadFile("testdata/pastes.txt")
	require.NoError(t, err)
	for _, paste := range strings.Split(string(all), "\n== ")[1:] {
		head, lines, _ := strings.Cut(strings.TrimSpace(paste), "\n")
		want, quote, _ := strings.Cut(head, ":")
		r := examine(t, map[string]string{"paste": lines})
		got, text := outcome(t, r)
		assert.Equal(t, want, got, text)
		assert.Contains(t, r.Headline(), strings.TrimSpace(quote))
		assert.Equal(t, want == "unknown", len(r.Bring) > 0, text)
		assert.NotContains(t, text, "secret")
		assert.NotContains(t, text, " h)", "a duration since 1970")

		// Whatever surrounds it, a symptom is no cause, and a line that states a cause is quoted.
		for name, surround := range surroundings {
			if strings.ContainsAny(lines, "|│>`{") && !strings.Contains(lines, "==>") {
				break // it has its surroundings
			}
			changed := examine(t, map[string]string{"paste": surround(lines)})
			if want == "unknown" {
				assert.Empty(t, changed.Findings, "%s: %s", name, lines)
			} else if strings.Contains(lines, strings.TrimSpace(quote)) && !slices.Contains([]string{"migration", "stray-partition", "internal-topic"}, want) {
				assert.Equal(t, Broken, changed.Verdict, "%s: %s", name, lines)
				assert.Contains(t, changed.Summary, strings.TrimSpace(quote), name)
			}
		}
	}
}
