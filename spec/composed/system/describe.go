package system

import (
	"fmt"
	"strings"

	"github.com/quorate/quorate/checker/contract"
	"github.com/quorate/quorate/spec/bootstrap"
	"github.com/quorate/quorate/spec/clusterid"
	"github.com/quorate/quorate/spec/composed"
	"github.com/quorate/quorate/spec/kraft"
	"github.com/quorate/quorate/spec/kraft/wording"
)

var recordNames = map[kraft.RecordKind]string{
	kraft.LeaderChange: "L", kraft.KRaftVersion: "K", kraft.KRaftVoters: "V", kraft.Data: "other",
	composed.BeginRecord: "begin", composed.EndRecord: "end", composed.AbortRecord: "abort",
	composed.VersionRecord: "version", composed.RestRecord: "rest", composed.WholeRecord: "all", composed.UpgradeRecord: "upgrade", composed.DowngradeRecord: "downgrade",
}

// logText formats the records of a log.
func logText(l *kraft.Log) string {
	var out []string
	for _, r := range l.Runs() {
		who := r.Origin.String()
		if r.Origin == composed.Foreigner {
			who = "(of another cluster)"
		}
		meaning := composed.RecordIn(r)
		t := fmt.Sprintf("%s%d%s", recordNames[meaning.Kind], r.Epoch, who)
		switch {
		case meaning.Kind == composed.UpgradeRecord || meaning.ID >= clusterid.Drawn1:
			t += "(" + meaning.ID.String() + ")"
		case meaning.Source != bootstrap.NoContent:
			t += "(" + meaning.Source.String() + ")"
		case meaning.Kind == kraft.KRaftVoters:
			t += r.Voters.String()
		}
		if r.Count > 1 {
			t += fmt.Sprintf("x%d", r.Count)
		}
		out = append(out, t)
	}
	return "[" + strings.Join(out, " ") + "]"
}

func contentsText(c composed.Contents) string {
	return fmt.Sprintf("%d: version %s rest %s id %s", c.End, c.Version, c.Rest, c.ID)
}

func scanText(s composed.Scan) string {
	t := fmt.Sprintf("at offset %d, id %s", s.Next, s.Image.ID)
	if s.Image.Tx {
		t += " in a transaction"
	}
	if s.Snapshot.End > 0 {
		t += fmt.Sprintf(", at part %d of snapshot %d", s.Position, s.Snapshot.End)
	}
	return t
}

// DescribeProcess implements contract.System.
func (s *System) DescribeProcess(p *composed.Process) []contract.Field {
	fields := contract.Fields(wording.Describe(&p.Replica))
	for i := range fields {
		switch fields[i].Path {
		case "log":
			fields[i].Value = logText(&p.Log)
		case "disk":
			fields[i].Value = logText(&p.Disk)
		}
	}
	c, n := &p.Controller, &p.Node
	boot := s.model.Bootstraps && p.Controller.Meta != 0
	fields.Add("phase", c.Phase.String(), boot && c.Phase != bootstrap.Standby)
	fields.Add("claimed", fmt.Sprint("epoch ", p.Claimed), boot && c.Phase != bootstrap.Standby)
	fields.Add("zeroCheckpoint", c.Zero.String(), boot)
	fields.Add("bootstrapCheckpoint", c.Legacy.String(), boot && c.Legacy != bootstrap.NoContent)
	fields.Add("loaded", fmt.Sprint(c.Loaded), boot)
	image := fmt.Sprintf("version %s rest %s", c.Image.Version, c.Image.Rest)
	if c.Image.Tx == bootstrap.Yes {
		image += " in a transaction"
	}
	fields.Add("image", image, boot)
	if s.model.ClusterID {
		fields.Add("stage", n.Stage.String(), true)
		fields.Add("clusterId", n.Mem.String(), true)
		fields.Add("release", "earlier", p.Earlier != composed.NotEarlier)
		fields.Add("scan", scanText(p.Scan), p.Scan != composed.Scan{})
		fields.Add("source", s.info.ProcessName(int(p.Peer)-1), p.Peer != 0)
		for d, m := range n.Meta {
			t := fmt.Sprintf("V%d(%s, dir %d)", m.Form-clusterid.ByFormat+1, m.ID, m.Dir)
			if m.Form == clusterid.Missing {
				t = "missing"
			}
			if n.Disk[d] != m {
				t += " (name not flushed)"
			}
			fields.Add("metaProperties"+[]string{"", "OfData"}[d], t, true)
		}
	}
	for _, h := range p.Held {
		fields.Add("snapshotHolds", contentsText(h), h.End > 0)
	}
	return fields
}

// DescribeMessage implements contract.System.
func (s *System) DescribeMessage(m *composed.Msg) string {
	switch {
	case m.Purpose == composed.ForOperator && m.Response:
		return fmt.Sprintf("%s's description of the quorum, for the operator of %s", m.Src, m.Dst)
	case m.Purpose == composed.ForOperator:
		return fmt.Sprintf("the question to %s whether %s is a voter", m.Dst, m.Src)
	}
	t := wording.Message(&m.Msg)
	if m.Anonymous {
		t += " as replica -1"
	}
	if m.Elsewhere {
		t += " (A's address leads to X)"
	}
	if s.model.ClusterID && !m.Response {
		t += " cluster id " + m.ID.String()
	}
	return t
}

// DescribeGhost implements contract.System.
func (s *System) DescribeGhost(g *kraft.Ghost) []contract.Field {
	return []contract.Field{{Path: "exposed", Value: logText(&g.Exposed)}, {Path: "chosen", Value: logText(&g.Chosen)}}
}

// Env implements contract.System.
func (s *System) Env(processes []*composed.Process, network []*composed.Msg, g *kraft.Ghost) map[string]any {
	processes = processes[:s.model.Size()]
	var messages []*kraft.Msg
	for _, m := range network {
		messages = append(messages, &m.Msg)
	}
	env := s.replicas.Env(replicasOf(processes), messages, g)
	var list []View
	for _, p := range processes {
		image := p.Contents(p.Known())
		list = append(list, View{
			ID: p.ID.String(), Phase: p.Controller.Phase.String(), Zero: p.Controller.Zero.String(), Version: p.Controller.Image.Version.String(),
			Loaded: int(p.Controller.Loaded), ClusterID: p.Node.Mem.String(), Stage: p.Node.Stage.String(), Committed: image.ID.String(),
		})
	}
	env["processes"] = list
	return env
}

// View holds the state of a process other than its replica, for predicates of `quorate find`.
type View struct {
	ID        string `expr:"id"`
	Phase     string `expr:"phase"`
	Zero      string `expr:"zero"`
	Version   string `expr:"version"`
	Loaded    int    `expr:"loaded"`
	ClusterID string `expr:"clusterId"`
	Stage     string `expr:"stage"`
	Committed string `expr:"committedId"`
}
