package clusterid

import (
	"fmt"
	"strings"

	"github.com/quorate/quorate/checker/contract"
)

// text formats the records of a log. Records from a cluster other than k are prefixed with their cluster's letter.
func (l *Log) text(k int, start uint8) string {
	var out []string
	for i, r := range l[:l.end()] {
		t := kindNames[r.Kind()] + fmt.Sprint(r.Epoch())
		if r.ID() != NoID {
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

func (m Meta) text() string {
	if !m.usable() {
		return formNames[m.Form]
	}
	return fmt.Sprintf("%s(%s, dir %d)", formNames[m.Form], m.ID, m.Dir)
}

// Describe implements checker.Spec.
func (m *machine) Describe(s *State) []contract.Field {
	var fields contract.Fields
	for i := range m.model.Nodes {
		n, at := &s.N[i], nodeName(i)+"."
		fields.Add(at+"role", n.Role.String(), true)
		fields.Add(at+"stage", n.Stage.String(), true)
		fields.Add(at+"clusterId", n.Mem.String(), true)
		fields.Add(at+"writing", n.Target.String(), n.Stage == Writing)
		for d, name := range []string{"metadataDirectory", "dataDirectory"} {
			text := n.Meta[d].text()
			if n.Disk[d] != n.Meta[d] {
				text += ", not flushed, before " + n.Disk[d].text()
			}
			if has(n.Offline, d) {
				text += ", offline"
			}
			fields.Add(at+name, text, true)
		}
		k := max(int(n.Leader)-1, 0)
		fields.Add(at+"log", n.Log.text(k, n.LogStart), true)
		fields.Add(at+"snapshotId", n.SnapID.String(), n.LogStart > 0)
		fields.Add(at+"highWatermark", fmt.Sprint(n.HighWatermark), n.Leader != 0)
		fields.Add(at+"fetchesFrom", clusterName(k), n.Leader != 0)
		fields.Add(at+"zeroCheckpoint", "id "+n.ZeroID.String(), n.Zero == Yes)
		fields.Add(at+"registered", "yes", n.In == Yes)
		fields.Add(at+"voter", "yes", n.Voter == Yes)
		fields.Add(at+"stands", "yes", n.Stands == Yes)
		fields.Add(at+"rejected", "yes", n.Rejected == Yes)
		fields.Add(at+"lostItsDisk", "yes", n.Lost == Yes)
	}
	for k := range m.model.clusters() {
		c := &s.K[k]
		at := "cluster " + clusterName(k) + "."
		leader := "of its own"
		switch {
		case c.Leader == Nobody:
			leader = "nobody"
		case c.Leader != External:
			leader = nodeName(int(c.Leader) - 1)
		}
		fields.Add(at+"log", c.Log.text(k, c.Start), true)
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
func (m *machine) Env(s *State) map[string]any {
	var nodes []NodeView
	for i := range m.model.Nodes {
		n := &s.N[i]
		nodes = append(nodes, NodeView{
			ID: nodeName(i), Role: n.Role.String(), Stage: n.Stage.String(), Mem: n.Mem.String(), Dirs: []string{n.Meta[0].text(), n.Meta[1].text()},
			Log: n.Log.text(max(int(n.Leader)-1, 0), n.LogStart), Registered: n.In == Yes, Voter: n.Voter == Yes, Rejected: n.Rejected == Yes,
		})
	}
	var clusters []ClusterView
	for k := range m.model.clusters() {
		c := &s.K[k]
		clusters = append(clusters, ClusterView{ID: clusterName(k), Log: c.Log.text(k, c.Start), Epoch: int(c.Epoch), HW: int(c.HighWatermark)})
	}
	return map[string]any{"nodes": nodes, "clusters": clusters}
}
