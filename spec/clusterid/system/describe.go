package system

import (
	"fmt"
	"strings"

	"github.com/quorate/quorate/checker/contract"
	"github.com/quorate/quorate/spec/clusterid"
)

var kindNames = [...]string{"", "L", "begin", "end", "abort", "version", "new-version", "id", "upgrade", "downgrade"}

var formNames = [...]string{"missing", "unreadable", "version 0 without id", "version 1 without id", "V1", "V2"}

// logText formats the records of a log. Records from a cluster other than k are prefixed with their cluster's letter.
func logText(l *clusterid.Log, k int, start uint8) string {
	var out []string
	for i, r := range l[:l.End()] {
		t := kindNames[r.Kind()] + fmt.Sprint(r.Epoch())
		if r.ID() != clusterid.NoID {
			t += "(" + r.ID().String() + ")"
		}
		if int(r.Origin()) != k+1 {
			t = clusterName(int(r.Origin())-1) + ":" + t
		}
		out = append(out, t)
		if start > 0 && i == int(start)-1 {
			out = append(out, "|")
		}
	}
	return "[" + strings.Join(out, " ") + "]"
}

func metaText(m clusterid.Meta) string {
	if !m.Usable() {
		return formNames[m.Form]
	}
	return fmt.Sprintf("%s(%s, dir %d)", formNames[m.Form], m.ID, m.Dir)
}

// Describe implements checker.Spec.
func (m *machine) Describe(s *clusterid.State) []contract.Field {
	var fields contract.Fields
	for i := range m.model.Nodes {
		n, at := &s.N[i], nodeName(i)+"."
		fields.Add(at+"role", n.Role.String(), true)
		fields.Add(at+"stage", n.Stage.String(), true)
		fields.Add(at+"clusterId", n.Mem.String(), true)
		fields.Add(at+"writing", n.Target.String(), n.Stage == clusterid.Writing)
		for d, name := range []string{"metadataDirectory", "dataDirectory"} {
			text := metaText(n.Meta[d])
			if n.Disk[d] != n.Meta[d] {
				text += ", not flushed, before " + metaText(n.Disk[d])
			}
			if clusterid.Has(n.Offline, d) {
				text += ", offline"
			}
			fields.Add(at+name, text, true)
		}
		k := max(int(n.Leader)-1, 0)
		fields.Add(at+"log", logText(&n.Log, k, n.LogStart), true)
		fields.Add(at+"snapshotId", n.SnapID.String(), n.LogStart > 0)
		fields.Add(at+"highWatermark", fmt.Sprint(n.HighWatermark), n.Leader != 0)
		fields.Add(at+"fetchesFrom", clusterName(k), n.Leader != 0)
		fields.Add(at+"zeroCheckpoint", "id "+n.ZeroID.String(), n.Zero == clusterid.Yes)
		fields.Add(at+"registered", "yes", n.In == clusterid.Yes)
		fields.Add(at+"voter", "yes", n.Voter == clusterid.Yes)
		fields.Add(at+"stands", "yes", n.Stands == clusterid.Yes)
		fields.Add(at+"rejected", "yes", n.Rejected == clusterid.Yes)
		fields.Add(at+"lostItsDisk", "yes", n.Lost == clusterid.Yes)
	}
	for k := range m.model.clusters() {
		c := &s.K[k]
		at := "cluster " + clusterName(k) + "."
		leader := "of its own"
		switch {
		case c.Leader == clusterid.Nobody:
			leader = "nobody"
		case c.Leader != clusterid.External:
			leader = nodeName(int(c.Leader) - 1)
		}
		fields.Add(at+"log", logText(&c.Log, k, c.Start), true)
		fields.Add(at+"leader", fmt.Sprintf("%s, epoch %d", leader, c.Epoch), true)
		fields.Add(at+"highWatermark", fmt.Sprint(c.HighWatermark), true)
		fields.Add(at+"snapshotId", c.SnapID.String(), c.Start > 0)
	}
	return fields
}

// NodeView is the view of a node that predicates of `quorate find` use.
type NodeView struct {
	ID         string   `expr:"id"`
	Role       string   `expr:"role"`
	Stage      string   `expr:"stage"`
	Mem        string   `expr:"clusterId"`
	Dirs       []string `expr:"directories"`
	Log        string   `expr:"log"`
	Registered bool     `expr:"registered"`
	Voter      bool     `expr:"voter"`
	Rejected   bool     `expr:"rejected"`
}

// ClusterView is the view of a cluster that predicates of `quorate find` use.
type ClusterView struct {
	ID    string `expr:"id"`
	Log   string `expr:"log"`
	Epoch int    `expr:"epoch"`
	HW    int    `expr:"hw"`
}

// Env implements contract.Environment.
func (m *machine) Env(s *clusterid.State) map[string]any {
	var nodes []NodeView
	for i := range m.model.Nodes {
		n := &s.N[i]
		nodes = append(nodes, NodeView{
			ID: nodeName(i), Role: n.Role.String(), Stage: n.Stage.String(), Mem: n.Mem.String(), Dirs: []string{metaText(n.Meta[0]), metaText(n.Meta[1])},
			Log: logText(&n.Log, max(int(n.Leader)-1, 0), n.LogStart), Registered: n.In == clusterid.Yes, Voter: n.Voter == clusterid.Yes, Rejected: n.Rejected == clusterid.Yes,
		})
	}
	var clusters []ClusterView
	for k := range m.model.clusters() {
		c := &s.K[k]
		clusters = append(clusters, ClusterView{ID: clusterName(k), Log: logText(&c.Log, k, c.Start), Epoch: int(c.Epoch), HW: int(c.HighWatermark)})
	}
	return map[string]any{"nodes": nodes, "clusters": clusters}
}
