package explore

// This file lets a specification describe a step in plain words.

import (
	"github.com/quorate/quorate/checker/contract"
	"github.com/quorate/quorate/checker/internal/store"
	"github.com/quorate/quorate/checker/report"
)

// narrator is implemented by specifications that can describe a step in plain words: an interned System that is a
// Narrator, and its wrappers.
type narrator interface {
	Narrate(before, after State, step *report.TraceStep, messages []Traffic) string
}

// Narrate describes a step in plain words, or returns "" if the specification cannot.
func Narrate(spec *Erased, before, after State, step *report.TraceStep, messages []Traffic) string {
	if n, ok := spec.Original.(narrator); ok {
		return n.Narrate(before, after, step, messages)
	}
	return ""
}

// Traffic holds the numbers of the messages that one part of a step receives and sends. The number 0 means no
// message.
type Traffic struct {
	message uint32
	sends   [2]uint32
}

// Narrate returns the System's description of a step, or "" if the System is not a Narrator.
func (s *interned) Narrate(before, after State, step *report.TraceStep, messages []Traffic) string {
	if s.sys.narrate == nil {
		return ""
	}
	parts := make([]contract.Part[byte], len(messages))
	for i, t := range messages {
		if i == 0 {
			parts[i].Process, parts[i].Instance = step.Process, step.Instance
		} else {
			in := &step.Inner[i-1]
			parts[i].Process, parts[i].Instance, parts[i].Lost = in.Process, in.Instance, in.Lost
		}
		if t.message != 0 {
			parts[i].Message = (*byte)(s.messages.At(t.message))
		}
		for _, m := range t.sends {
			if m != 0 {
				parts[i].Sends = append(parts[i].Sends, (*byte)(s.messages.At(m)))
			}
		}
	}
	old, _, _ := s.parts(store.As[Tuple](before))
	now, _, _ := s.parts(store.As[Tuple](after))
	return s.sys.narrate(old, now, parts)
}
