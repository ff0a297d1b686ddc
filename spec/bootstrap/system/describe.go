package system

import (
	"fmt"
	"strings"

	"github.com/quorate/quorate/checker/contract"
	"github.com/quorate/quorate/spec/bootstrap"
)

var kindText = [...]string{"", "L", "V", "begin", "end", "abort", "version", "rest", "all", "other"}

// logText formats the records of a log. Records below start are printed before a bar.
func logText(l *bootstrap.Log, start uint8) string {
	var out []string
	for i, r := range l[:l.End()] {
		t := kindText[r.Kind()] + fmt.Sprint(r.Epoch())
		if r.Content() != bootstrap.NoContent {
			t += "(" + r.Content().String() + ")"
		}
		out = append(out, t)
		if start > 0 && i == int(start)-1 {
			out = append(out, "|")
		}
	}
	return "[" + strings.Join(out, " ") + "]"
}

func imageText(m bootstrap.Image) string {
	if m == (bootstrap.Image{}) {
		return "empty"
	}
	t := fmt.Sprintf("version %s rest %s", m.Version, m.Rest)
	if m.Tx == bootstrap.Yes {
		t += fmt.Sprintf(" in a transaction, before it version %s rest %s", m.StableVersion, m.StableRest)
	}
	return t
}

func pending(text string, isPending bootstrap.Flag) string {
	if isPending == bootstrap.Yes {
		return text + " (name not flushed)"
	}
	return text
}

func metaText(run bootstrap.Run) string {
	switch run {
	case bootstrap.NoRun:
		return "-"
	case bootstrap.TornMeta:
		return "torn"
	}
	return fmt.Sprintf("of run %d", run)
}

// Describe implements checker.Spec.
func (m *machine) Describe(s *bootstrap.State) []contract.Field {
	var fields contract.Fields
	for i := range m.model.Controllers {
		c, at := &s.C[i], name(i)+"."
		role := "down"
		switch {
		case c.Up == bootstrap.No && c.Phase == bootstrap.Fatal:
			role = "ended with an error"
		case c.Up == bootstrap.Yes && c.Leading == bootstrap.Yes:
			role = "leader"
		case c.Up == bootstrap.Yes:
			role = "follower"
		}
		fields.Add(at+"role", role, true)
		fields.Add(at+"phase", c.Phase.String(), c.Leading == bootstrap.Yes)
		fields.Add(at+"epoch", fmt.Sprint(c.Epoch), true)
		fields.Add(at+"log", logText(&c.Log, c.LogStart), true)
		fields.Add(at+"metaProperties", pending(metaText(c.Meta), c.MetaPending), m.model.Runs > 0)
		fields.Add(at+"zeroCheckpoint", pending(c.Zero.String(), c.ZeroPending), true)
		fields.Add(at+"zeroCheckpointOf", metaText(c.ZeroRun), m.model.Runs > 0)
		fields.Add(at+"bootstrapCheckpoint", pending(c.Legacy.String(), c.LegacyPending), true)
		fields.Add(at+"snapshot", fmt.Sprintf("%d: version %s rest %s", c.Snap, c.SnapVersion, c.SnapRest), c.Snap > 0)
		fields.Add(at+"format", fmt.Sprintf("run %d", c.FormatRun), c.FormatStep > 0)
		fields.Add(at+"source", c.Source.String(), c.Source != bootstrap.NoContent)
		fields.Add(at+"software", "before KIP-1170", c.Old == bootstrap.Yes)
		fields.Add(at+"loaded", fmt.Sprint(c.Loaded), c.Up == bootstrap.Yes)
		fields.Add(at+"image", imageText(c.Image), c.Up == bootstrap.Yes)
	}
	fields.Add("committed", logText(&s.Committed, 0), true)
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
func (m *machine) Env(s *bootstrap.State) map[string]any {
	var list []ControllerView
	for i := range m.model.Controllers {
		c := &s.C[i]
		list = append(list, ControllerView{
			ID: name(i), Up: c.Up == bootstrap.Yes, Leading: c.Leading == bootstrap.Yes, Phase: c.Phase.String(), Epoch: int(c.Epoch), Log: logText(&c.Log, 0),
			End: int(c.Log.End()), Zero: c.Zero.String(), Legacy: c.Legacy.String(), Snap: int(c.Snap),
			Version: c.Image.Version.String(), Open: c.Image.Tx == bootstrap.Yes,
		})
	}
	return map[string]any{"controllers": list, "hw": int(s.HighWatermark), "committed": logText(&s.Committed, 0)}
}
