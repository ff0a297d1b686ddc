package kafkatest

import (
	"encoding/xml"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

func summaryWith(findings ...Finding) *Summary {
	s := &Summary{Played: []string{"late-snapshot", "no-last-epoch"}}
	s.AddScript("split-brain", &Outcome{Findings: findings, Script: &Script{}})
	return s
}

func TestExpectedBugsAsPeopleSaveThem(t *testing.T) {
	written := FormatExpected([]*Summary{summaryWith(Finding{Kind: "KAFKA-19605"}, Finding{Kind: "new"}, Finding{Kind: "split-brain"})})
	for _, text := range []string{written, "\ufeffSplit-Brain \r\n\r\nkafka-19605", `"split-brain";"KAFKA-19605",`} {
		names, err := ParseExpected(text)
		require.NoError(t, err)
		assert.Equal(t, []string{"split-brain", "KAFKA-19605"}, names, "%q", text)
	}
	for text, want := range map[string]string{"\nsplit-brian": "line 2", "s\x00": "UTF-16"} {
		_, err := ParseExpected(text)
		assert.ErrorContains(t, err, want)
	}
}

func TestPolicy(t *testing.T) {
	s := summaryWith(Finding{Kind: "split-brain", Known: true}, Finding{Kind: "observer-spins", Known: true})
	assert.Empty(t, new(Policy).Verdict(s).Failed)
	want := Verdict{Failed: []string{"split-brain"}, Fixed: []string{"late-snapshot"}, Unknown: map[string]string{}}
	for _, p := range []Policy{
		{Strict: true, Expected: []string{"observer-spins", "late-snapshot", "removed-loser"}}, // the last was not played
		{Forbidden: []string{"split-brain", "late-snapshot"}},
	} {
		assert.Equal(t, want, p.Verdict(s))
	}
	endedEarly := summaryWith(Finding{Kind: "new"})
	assert.Empty(t, (&Policy{Expected: []string{"split-brain"}}).Verdict(endedEarly).Fixed)
}

func TestJUnit(t *testing.T) {
	const markup = `<init> & "]]>`
	s := summaryWith(Finding{Kind: markup, Text: markup + "\n\x00"}, Finding{Kind: "observer-spins", Known: true})
	s.AddScript("lost-commit", &Outcome{Unreached: "no election"})
	text, err := new(Policy).JUnit([]*Summary{s})
	require.NoError(t, err)
	assert.Contains(t, string(text), ` errors="0" `)
	assert.Contains(t, string(text), `<skipped message="could not tell whether it is fixed: no election">`)
	var read struct {
		Suite junitSuite `xml:"testsuite"`
	}
	require.NoError(t, xml.Unmarshal(text, &read))
	assert.Equal(t, []int{5, 1, 2}, []int{read.Suite.Tests, read.Suite.Failures, read.Suite.Skipped})
	assert.Equal(t, markup, read.Suite.Cases[0].Name)
	assert.Equal(t, markup, read.Suite.Cases[0].Failure.Message)
}
