package timeline

// This file weighs what a complaint says about its cause.

import (
	"regexp"
	"slices"
	"strings"

	"github.com/quorate/quorate/internal/kafkalogs/diagnosis"
	"github.com/quorate/quorate/internal/kafkalogs/logline"
)

// Weight is how surely a complaint is the cause of those around it.
type Weight int

// Weights, in increasing order.
const (
	NoCause  Weight = iota // it states none
	Indirect               // other faults lead to its cause, or a node outlasts it
	Quoted                 // no rule knows it, but nothing ran after it
	Known                  // a rule knows it
	Decisive               // it gives a reason, and ended a start
)

// Statement is what a complaint says about its cause.
type Statement struct {
	Complaint
	Weight Weight
	Cause  diagnosis.Cause
	// Reason is the innermost message that states the cause. Meaning explains it if its words mislead, or is empty.
	Reason, Meaning string
}

const failedLogin = "Failed authentication with"

// Statement returns what the complaint says about its cause.
func (c *Complaint) Statement() Statement {
	all := strings.Join(c.Messages, " ")
	s := Statement{Complaint: *c, Cause: diagnosis.StatedError, Reason: c.Innermost()}
	if meaning := diagnosis.Interpret(all, c.Receiving); meaning != "" {
		s.Weight, s.Meaning = Known, meaning
		return s
	}
	if c.expected(all) {
		return s
	}
	if c.Fatal {
		s.Cause = diagnosis.FatalFault
	}
	for _, message := range slices.Backward(c.Messages) {
		if c.states(message) {
			s.Reason = message
			s.weigh(all)
			return s
		}
	}
	if c.EndsStart && c.quotable() {
		s.Weight = Quoted
	}
	return s
}

// weigh sets the cause and the weight of a statement that has a reason.
func (s *Statement) weigh(text string) {
	s.Weight = Quoted
	if cause := knownCause(text); cause != "" {
		s.Weight, s.Cause = Known, cause
	}
	switch {
	case strings.Contains(text, failedLogin): // the listener does not know who connects
		s.Weight, s.Meaning = Indirect, "a client or another node fails to authenticate"
	case s.Cause == diagnosis.NotFormatted, s.Cause == diagnosis.UnknownHost, s.Cause == diagnosis.DuplicateBroker:
		s.Weight = Indirect
	case s.EndsStart, s.Cause == diagnosis.DiskFull:
		s.Weight = Decisive
	}
}

// Innermost returns the last message.
func (c *Complaint) Innermost() string { return c.Messages[len(c.Messages)-1] }

// expected reports whether a message that looks like a cause is none in this place.
func (c *Complaint) expected(text string) bool {
	if strings.Contains(text, "AuthorizerNotReady") { // clients are refused until the ACLs are loaded
		return strings.Contains(text, "clientId=") && !strings.Contains(text, "clientId=raft-client")
	}
	// A start script formats the storage, so what matters is why it did not. It continues if that was done before.
	return c.Scripted && (knownCause(text) == diagnosis.NotFormatted || strings.Contains(text, "already formatted"))
}

// quotable reports whether the innermost message says more than that something failed.
func (c *Complaint) quotable() bool {
	message := c.Innermost()
	if !strings.Contains(message, " ") || diagnosis.IsConsequence(message) {
		return false
	}
	cutShort := len(c.Messages) <= 2 && strings.Count(message, " ") < 4 // it may be the beginning of a wrapper
	return c.Origin == FromScript || !cutShort && !diagnosis.IsWrapper(message)
}

var (
	// markedError matches the lines that a script or a tool marks as errors, and shellError those of a shell.
	markedError = regexp.MustCompile(`(?:^|\. )(?:Error|error|FATAL)\b.{8,}|^Command \[.*\] FAILED| is required\.$`)
	shellError  = regexp.MustCompile(`^\S*/\S+: (?:\pL+ )?\d+: +[^\d ]|^(?:sed|awk|grep|cat|cp|mv|rm|mkdir|touch|chmod|chown): `)
)

// IsError reports whether the complaint is surely an error, and not a warning or a script's remark.
func (c *Complaint) IsError() bool {
	if c.Origin == FromScript {
		return c.EndsStart || markedError.MatchString(c.Messages[0]) || diagnosis.NamesFault(c.Messages[0])
	}
	return c.Origin != FromWarning
}

// states reports whether one of the messages states a cause.
func (c *Complaint) states(message string) bool {
	thrown := logline.NamesException(message)
	switch {
	case c.Origin == FromWarning && !thrown, diagnosis.IsAmbiguous(message):
		return false
	case knownCause(message) != "":
		return true
	case c.EndsStart:
		return diagnosis.StatesCause(message) || diagnosis.NamesFile(message) && message == c.Innermost()
	case c.Origin == FromScript && c.Passed && !markedError.MatchString(message):
		return false // scripts word their remarks like their errors
	case c.Origin == FromScript:
		ofShell := shellError.MatchString(message) && !diagnosis.IsConsequence(message)
		return ofShell || diagnosis.StatesCause(message) || diagnosis.NamesFile(message)
	}
	mayHaveEnded := c.Fatal || thrown && !c.Passed
	if !mayHaveEnded && c.Origin != FromRefusal { // the node goes on, so the wording proves nothing
		return diagnosis.NamesFault(message)
	}
	// A running node words the violation of an invariant like a requirement, so its message must also name something
	// that an operator controls.
	mayBeInvariant := c.Origin != FromTrace || strings.HasPrefix(message, "IllegalState")
	return diagnosis.StatesCause(message) && (!mayBeInvariant || diagnosis.NamesInput(message))
}

func knownCause(message string) diagnosis.Cause {
	switch cause := diagnosis.Classify(message); {
	case strings.Contains(message, failedLogin):
		return diagnosis.Authentication
	case strings.Contains(message, "OOMKilled"):
		return diagnosis.OutOfMemory
	case cause != diagnosis.Transient:
		return cause
	}
	return ""
}
