package modeltest

import (
	"testing"

	"github.com/quorate/quorate/checker/model"
)

// DriveInBubble is DriveWith with Options.Bubble, but reports to a test double.
func DriveInBubble[S any](t *testing.T, double testing.TB, m *model.Model[S], setup func(*Run[S])) {
	v := newDriver(t, m, setup, Options{Bubble: true})
	v.t = double
	v.drive()
}
