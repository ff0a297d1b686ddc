package main

// This file has the results of history check, as JSON and as text.

import (
	"fmt"
	"strings"

	"github.com/quorate/quorate/checker/linear"
	"github.com/quorate/quorate/checker/report"
	"github.com/quorate/quorate/traces/judge"
)

// baseReport is the part of the JSON result that all kinds of history share.
type baseReport struct {
	Name    string `json:"name"`
	Run     string `json:"run"`
	Object  string `json:"object,omitempty"` // empty for the history of a log
	Verdict string `json:"verdict"`
	Why     string `json:"why,omitempty"`
	// Files are those of a run that has several.
	Files []string `json:"files,omitempty"`
	// Picture is the path of the page. NoPicture is the reason why none was written.
	Picture   string `json:"picture,omitempty"`
	NoPicture string `json:"noPicture,omitempty"`
	// NotMatched is the reason why the history was not compared with the traces beside it.
	NotMatched string `json:"notMatched,omitempty"`
}

// setPicture records the page of a violation, or the reason why it was not written. The verdict does not depend on
// it.
func (j *baseReport) setPicture(page string, violation *linear.Violation, err error) {
	if err != nil {
		j.NoPicture = err.Error()
	} else if violation != nil {
		j.Picture = page
	}
}

// whyText indents the further lines of the reason.
func (j *baseReport) whyText() string { return strings.ReplaceAll(j.Why, "\n", "\n  ") }

func (j *baseReport) pictureText() string {
	return report.Prefixed("\n  picture: ", j.Picture) + report.Prefixed("\n  no picture: ", j.NoPicture)
}

// historyReport is the JSON result for the history of a log.
type historyReport struct {
	baseReport
	Operations      int `json:"operations"`
	Clients         int `json:"clients"`
	Appends         int `json:"appends"`
	Reads           int `json:"reads"`
	Known           int `json:"known"`
	Unknown         int `json:"unknown"`
	Failed          int `json:"failed"`
	LeaderChanges   int `json:"leaderChanges"`
	InFailover      int `json:"inFailover"`
	ConcurrentReads int `json:"concurrentReads"`

	Log      historyPart `json:"log"`
	Register historyPart `json:"register"`
	// Traces is the comparison with the traces beside a linearizable history.
	Traces *judge.Match `json:"traces,omitempty"`
}

// historyPart is the result of one of the two checks of a log.
type historyPart struct {
	Verdict  string `json:"verdict"`
	Searched int    `json:"searched"`
	Reason   string `json:"reason,omitempty"`
}

func partOf(r *linear.Result) historyPart {
	p := historyPart{Verdict: r.Verdict.String(), Searched: r.Searched, Reason: r.Reason}
	if r.Violation != nil {
		p.Reason = r.Violation.Text
	}
	return p
}

// registerText formats the result of the register cross-check. If that is undecided, it shows the number of
// operations checked.
func (r *historyReport) registerText() string {
	if r.Register.Verdict == linear.Undecided.String() {
		return fmt.Sprintf("%s (%d of %d searched)", r.Register.Verdict, r.Register.Searched, r.Operations)
	}
	return r.Register.Verdict
}

func (r *historyReport) explanation() string {
	text := fmt.Sprintf("%s: %s\n  %s", r.Name, r.Verdict, r.whyText())
	if r.Register.Verdict == linear.NotLinearizable.String() {
		text += "\n  register: porcupine finds no order either" // -json has its reason
	}
	return text + r.pictureText()
}
