package story

import (
	"errors"
	"fmt"

	"github.com/quorate/quorate/spec/kraft"
)

// LegacyCast is the [Cast] interface of the first release, which lacks Refused. [Adapt] converts it to a Cast.
type LegacyCast interface {
	Line(id kraft.ID) Line
	Messages() []kraft.Msg
	Parked() []kraft.Msg

	Timeout(id kraft.ID) error
	Deliver(m kraft.Msg) error
	Flush(id kraft.ID) error
	Append(id kraft.ID, records int) error
	Read(id kraft.ID) error
	Crash(id kraft.ID, keep kraft.Offset) error
	CheckQuorum(id kraft.ID) error
	Resign(id kraft.ID) error
	AddVoter(id, voter kraft.ID) error
	RemoveVoter(id, voter kraft.ID) error
	Snapshot(id kraft.ID, end kraft.Offset) error
	AdvanceLogStart(id kraft.ID, to kraft.Offset) error
	Verified(id kraft.ID, good bool) error
}

// Adapt returns c as a [Cast]. If c has no method Refused, the command refused fails with
// [errors.ErrUnsupported]; all other commands work as before.
func Adapt(c LegacyCast) Cast {
	if cast, ok := c.(Cast); ok {
		return cast
	}
	return adapter{c}
}

type adapter struct{ LegacyCast }

func (a adapter) Refused(kraft.ID) error {
	return fmt.Errorf("%T lacks the method Refused, which the \"refused\" command needs: %w", a.LegacyCast, errors.ErrUnsupported)
}
