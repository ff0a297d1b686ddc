package system

import (
	"fmt"

	"github.com/quorate/quorate/checker/contract"
	"github.com/quorate/quorate/spec/clusterid"
)

// This file has the sentences of counterexamples.

var directoryNames = [clusterid.MaxDirs]string{clusterid.MetadataDir: "metadata directory", clusterid.DataDir: "data directory"}

// sentence describes a step from s to t.
func (m *machine) sentence(s, t *clusterid.State, p int, step contract.Instance) string {
	a, arg := clusterid.Action(step.Action), int(step.Args)
	if k := p - m.model.Nodes; k >= 0 {
		return "cluster " + clusterName(k) + " " + clusterSentence(a, &t.K[k], k)
	}
	old, now := &s.N[p], &t.N[p]
	text := Sentence(a, arg, old, now)
	switch {
	case a == clusterid.Fetch && now.Rejected == clusterid.Yes && old.Rejected == clusterid.No:
		text = "fetches from cluster " + clusterName(arg) + ", which refuses its id"
	case a == clusterid.Fetch:
		log := logText(&now.Log, arg, now.LogStart)
		text = fmt.Sprintf("fetches from cluster %s with %s, and has %s", clusterName(arg), idText(old.Mem), log)
	case a == clusterid.Adopt && arg > 0:
		text = "scans the log of cluster " + clusterName(arg-1) + ", and " + text
	case a == clusterid.Lead:
		text = fmt.Sprintf("leads epoch %d, with the log %s", t.K[arg].Epoch, logText(&t.K[arg].Log, arg, t.K[arg].Start))
	}
	return nodeName(p) + " " + text
}

// Sentence describes a step that changes only one node. The node's name goes before it. arg is the directory or the id that
// the action has as its parameter.
func Sentence(a clusterid.Action, arg int, old, now *clusterid.Node) string {
	switch a {
	case clusterid.Start:
		files := fmt.Sprintf("as %s, with the files %s and %s", old.Role, metaText(old.Meta[clusterid.MetadataDir]), metaText(old.Meta[clusterid.DataDir]))
		if now.Stage == clusterid.Exited {
			return "refuses to start " + files
		}
		return "starts " + files
	case clusterid.WriteMeta:
		return fmt.Sprintf("writes meta.properties with %s to its %s", idText(now.Meta[arg].ID), directoryNames[arg])
	case clusterid.FlushMeta:
		return "flushes its " + directoryNames[arg]
	case clusterid.FailMeta:
		return "fails to write to its " + directoryNames[arg]
	case clusterid.SetMemory:
		return "begins to run, with " + idText(now.Mem)
	case clusterid.Adopt:
		return "adopts " + idText(now.Target)
	case clusterid.Register:
		return "registers with " + idText(now.Mem)
	case clusterid.AutoJoin:
		return "asks to become a voter, with " + idText(now.Mem)
	case clusterid.Stand:
		return "stands for election, with " + idText(now.Mem)
	case clusterid.SecondProcess:
		return "has a second process, which formats its " + directoryNames[arg]
	case clusterid.LoseDirectory:
		return "loses its " + directoryNames[arg]
	case clusterid.Format:
		return "is formatted with " + idText(clusterid.ID(arg))
	}
	return fixedSentences[a]
}

var fixedSentences = map[clusterid.Action]string{
	clusterid.AddVoter:  "is added as a voter",
	clusterid.PeerError: "is told by a misconfigured peer that its id is wrong",
	clusterid.Timeout:   "exits at its deadline",
	clusterid.Crash:     "loses power",
	clusterid.LoseDisks: "loses all its disks",
}

func clusterSentence(a clusterid.Action, c *clusterid.Cluster, k int) string {
	switch a {
	case clusterid.AdvanceHighWatermark:
		return fmt.Sprintf("commits its log up to offset %d", c.HighWatermark)
	case clusterid.ChangeLeader:
		return fmt.Sprintf("gets a new leader in epoch %d, whose log is %s", c.Epoch, logText(&c.Log, k, c.Start))
	case clusterid.TakeSnapshot:
		return fmt.Sprintf("replaces the records below offset %d by a snapshot with %s", c.Start, idText(c.SnapID))
	}
	last := c.Log[c.Log.End()-1]
	if last.ID() != clusterid.NoID {
		return "writes " + recordTexts[last.Kind()] + idText(last.ID())
	}
	return "writes " + recordTexts[last.Kind()]
}

// recordTexts describes the kinds of records. Any id follows.
var recordTexts = [...]string{
	clusterid.LeaderChange: "the first record of an epoch",
	clusterid.Begin:        "the beginning of a transaction",
	clusterid.End:          "the end of the transaction",
	clusterid.Abort:        "the abort of the transaction",
	clusterid.Version:      "a metadata.version without ids",
	clusterid.NewVersion:   "a metadata.version that supports ids",
	clusterid.ClusterID:    "a record with ",
	clusterid.Upgrade:      "an upgrade with ",
	clusterid.Downgrade:    "a downgrade, which drops the id",
}

func idText(id clusterid.ID) string {
	if id == clusterid.NoID {
		return "no cluster id"
	}
	return "the cluster id " + id.String()
}
