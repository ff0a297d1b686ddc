package main

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/quorate/quorate/checker/command"
	"github.com/quorate/quorate/internal/proof/symbolic"
)

func TestOnlyALostProofOfAGuaranteeFails(t *testing.T) {
	run := guaranteesRun{Guarantees: []symbolic.Guarantee{
		{Name: "voteOnce", Status: symbolic.Proved},
		{Name: "help", Status: symbolic.Proved, IsHelper: true},
		{Name: "hwSound", Status: symbolic.OnlyInModels},
		{Name: "calm", Position: "kip0.go:1", Status: symbolic.NotProved, Reason: "Crash may break it", Detail: "a state"},
	}}
	assert.Equal(t, command.Holds, run.verdict())
	run.Guarantees[3].IsLost = true
	assert.Equal(t, command.Limit, run.verdict())

	var text strings.Builder
	require.NoError(t, run.write(&text, false))
	assert.Regexp(t, `(?s)proved 1 of the 3 .*models: hwSound\..*calm at kip0.go:1 is not proved: Crash may break it.\n  a state\n.*pinned.go`, text.String())

	code, _, stderr := quorate("prove", "guarantees", "-step", "Crash")
	assert.Equal(t, exitUsage, code, stderr)
}
