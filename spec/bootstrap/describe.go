package bootstrap

import (
	"fmt"
	"strings"

	"github.com/quorate/quorate/checker/contract"
)

// text formats the records of a log. Records below start are printed before a bar.
func (l *Log) text(start uint8) string {
	var out []string
	for i, r := range l[:l.end()] {
		t := kindText[r.Kind()] + fmt.Sprint(r.Epoch())
		if r.Content() != NoContent {
			t += "(" + r.Content().String() + ")"
		}
		out = append(out, t)
		if start > 0 && i == int(start)-1 {
			out = append(out, "|")
		}
	}
	return "[" + strings.Join(out, " ") + "]"
}

func (m Image) text() string {
	if m == (Image{}) {
		return "empty"
	}
	t := fmt.Sprintf("version %s rest %s", m.Version, m.Rest)
	if m.Tx == Yes {
		t += fmt.Sprintf(" in a transaction, before it version %s rest %s", m.StableVersion, m.StableRest)
	}
	return t
}

func pending(text string, isPending Flag) string {
	if isPending == Yes {
		return text + " (name not flushed)"
	}
	return text
}

func metaText(run Run) string {
	switch run {
	case noRun:
		return "-"
	case tornMeta:
		return "torn"
	}
	return fmt.Sprintf("of run %d", run)
}

// Describe implements checker.Spec.
func (m *machine) Describe(s *State) []contract.Field {
	var fields contract.Fields
	for i := range m.model.Controllers {
		c, at := &s.C[i], name(i)+"."
		role := "down"
		switch {
		case c.Up == No && c.Phase == Fatal:
			role = "ended with an error"
		case c.Up == Yes && c.Leading == Yes:
			role = "leader"
		case c.Up == Yes:
			role = "follower"
		}
		fields.Add(at+"role", role, true)
		fields.Add(at+"phase", c.Phase.String(), c.Leading == Yes)
		fields.Add(at+"epoch", fmt.Sprint(c.Epoch), true)
		fields.Add(at+"log", c.Log.text(c.LogStart), true)
		fields.Add(at+"metaProperties", pending(metaText(c.Meta), c.MetaPending), m.model.Runs > 0)
		fields.Add(at+"zeroCheckpoint", pending(c.Zero.String(), c.ZeroPending), true)
		fields.Add(at+"zeroCheckpointOf", metaText(c.ZeroRun), m.model.Runs > 0)
		fields.Add(at+"bootstrapCheckpoint", pending(c.Legacy.String(), c.LegacyPending), true)
		fields.Add(at+"snapshot", fmt.Sprintf("%d: version %s rest %s", c.Snap, c.SnapVersion, c.SnapRest), c.Snap > 0)
		fields.Add(at+"format", fmt.Sprintf("run %d", c.FormatRun), c.FormatStep > 0)
		fields.Add(at+"source", c.Source.String(), c.Source != NoContent)
		fields.Add(at+"software", "before KIP-1170", c.Old == Yes)
		fields.Add(at+"loaded", fmt.Sprint(c.Loaded), c.Up == Yes)
		fields.Add(at+"image", c.Image.text(), c.Up == Yes)
	}
	fields.Add("committed", s.Committed.text(0), true)
	fields.Add("crashes", fmt.Sprint(s.Crashes), true)
	return fields
}

// ControllerView is the view of a controller that predicates of `quorate find` use.
type ControllerView struct {
	ID      string `expr:"id"`
	Up      bool   `expr:"up"`
	Leading bool   `expr:"leading"`
	Phase   string `expr:"phase"`
	Epoch   int    `expr:"epoch"`
	Log     string `expr:"log"`
	End     int    `expr:"end"`
	Zero    string `expr:"zero"`
	Legacy  string `expr:"legacy"`
	Snap    int    `expr:"snap"`
	Version string `expr:"version"`
	Open    bool   `expr:"open"`
}

// Env implements contract.Environment.
func (m *machine) Env(s *State) map[string]any {
	var list []ControllerView
	for i := range m.model.Controllers {
		c := &s.C[i]
		list = append(list, ControllerView{
			ID: name(i), Up: c.Up == Yes, Leading: c.Leading == Yes, Phase: c.Phase.String(), Epoch: int(c.Epoch), Log: c.Log.text(0),
			End: int(c.Log.end()), Zero: c.Zero.String(), Legacy: c.Legacy.String(), Snap: int(c.Snap),
			Version: c.Image.Version.String(), Open: c.Image.Tx == Yes,
		})
	}
	return map[string]any{"controllers": list, "hw": int(s.HighWatermark), "committed": s.Committed.text(0)}
}
