package main

import (
	"bytes"
	"compress/gzip"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"unicode/utf16"

	"github.com/stretchr/testify/require"
)

// alone is the start of a trace of a single-voter quorum.
const alone = `{"v":1,"node":{"id":1,"dir":"ihQrOpc40tuTCPkS2JD4BQ"},"inc":1,"seq":1,"step":1,"action":"Restart","state":{"role":"Unattached","epoch":0,"leader":-1,"voted":-1,"hw":-1,"logStart":0,"logEnd":0,"lastEpoch":0,"flushed":0,"digest":"0000000000000000"},"durable":{"election":true,"logEnd":0}}
{"v":1,"node":{"id":1,"dir":"ihQrOpc40tuTCPkS2JD4BQ"},"inc":1,"seq":2,"step":1,"action":"BecomeProspective","state":{"role":"Prospective","epoch":0,"leader":-1,"voted":-1,"hw":-1,"logStart":0,"logEnd":0,"lastEpoch":0,"flushed":0,"digest":"0000000000000000"}}
{"v":1,"node":{"id":1,"dir":"ihQrOpc40tuTCPkS2JD4BQ"},"inc":1,"seq":3,"step":1,"action":"BecomeCandidate","state":{"role":"Candidate","epoch":1,"leader":-1,"voted":1,"hw":-1,"logStart":0,"logEnd":0,"lastEpoch":0,"flushed":0,"digest":"0000000000000000"},"durable":{"election":true}}
`

// costs matches the lines of a report that vary from run to run.
var costs = regexp.MustCompile(`(?m)^.* steps/s, .*\n.*\n`)

// Files that an editor, Windows or a spreadsheet has re-saved give the same result, or an error that names the
// cause.
func TestResavedFiles(t *testing.T) {
	forms := map[string]func(text string) string{
		"with a byte order mark":         func(text string) string { return "\ufeff" + text },
		"with carriage returns":          func(text string) string { return strings.ReplaceAll(text, "\n", "\r\n") },
		"with carriage returns alone":    func(text string) string { return strings.ReplaceAll(text, "\n", "\r") },
		"with blank lines at the end":    func(text string) string { return text + "\n \n" },
		"without a newline at the end":   strings.TrimSpace,
		"compressed, under its old name": func(text string) string { return zipped(t, text) },
		"of UTF-16": func(text string) string {
			var b []byte
			for _, unit := range utf16.Encode([]rune("\ufeff" + text)) {
				b = append(b, byte(unit), byte(unit>>8))
			}
			return string(b)
		},
	}
	trace := filepath.Join(t.TempDir(), "node-1.ndjson")
	require.NoError(t, os.WriteFile(trace, []byte(alone), 0o600))
	const run = "{\n \"voters\": [1],\n \"preVote\": true\n}\n"
	for _, c := range []struct {
		name, text string
		command    func(file string) []string
		packed     bool // whether the file may be compressed
	}{
		{"models.toml", "# of two\n[[model]]\nname = 'small'\nvoters = 2\nepochs = 1\n", func(file string) []string { return []string{"check", "-file", file} }, false},
		{"t.itf.json", "{\"vars\": [\"A\"],\n\"states\": [{\"A\": {\"role\": \"Unattached\"}},\n{\"A\": {\"role\": \"Candidate\"}}]}\n", func(file string) []string { return []string{"replay", "-model", "election", file} }, false},
		{"run.json", run, func(file string) []string { return []string{"trace", "check", "-run", file, trace} }, true},
		{"node-1.ndjson", alone, func(file string) []string { return []string{"trace", "check", file} }, true},
		{"history.ndjson", strings.Join(aStore, "\n") + "\n", func(file string) []string { return []string{"history", "check", file} }, true},
		{"history.edn", "{:process 0 :type :invoke :f :read}\n{:process 0 :type :ok :f :read}\n", func(file string) []string { return []string{"history", "check", file} }, true},
	} {
		path := filepath.Join(t.TempDir(), c.name)
		ask := func(text string) (int, string, string) {
			require.NoError(t, os.WriteFile(path, []byte(text), 0o600))
			return quorate(c.command(path)...)
		}
		_, want, errs := ask(c.text)
		require.Empty(t, errs, c.name)
		for name, form := range forms {
			_, got, errs := ask(form(c.text))
			if !c.packed && strings.HasPrefix(name, "compressed") {
				require.Contains(t, errs, "not UTF-8 text", "%s %s", c.name, name)
				continue
			}
			require.Empty(t, errs, "%s %s", c.name, name)
			require.Equal(t, costs.ReplaceAllString(want, ""), costs.ReplaceAllString(got, ""), "%s %s", c.name, name)
		}
	}
}

func zipped(t *testing.T, text string) string {
	var b bytes.Buffer
	z := gzip.NewWriter(&b)
	_, err := z.Write([]byte(text))
	require.NoError(t, err)
	require.NoError(t, z.Close())
	return b.String()
}
