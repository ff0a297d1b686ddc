package clusterid

import (
	"fmt"

	"github.com/quorate/quorate/checker/contract"
)

// This file has the sentences of counterexamples.

var directoryNames = [MaxDirs]string{metadataDir: "metadata directory", dataDir: "data directory"}

// sentence describes a step from s to t.
func (m *machine) sentence(s, t *State, p int, step contract.Instance) string {
	a, arg := Action(step.Action), int(step.Args)
	if k := p - m.model.Nodes; k >= 0 {
		return "cluster " + clusterName(k) + " " + clusterSentence(a, &t.K[k], k)
	}
	old, now := &s.N[p], &t.N[p]
	text := Sentence(a, arg, old, now)
	switch {
	case a == Fetch && now.Rejected == Yes && old.Rejected == No:
		text = "fetches from cluster " + clusterName(arg) + ", which refuses its id"
	case a == Fetch:
		log := now.Log.text(arg, now.LogStart)
		text = fmt.Sprintf("fetches from cluster %s with %s, and has %s", clusterName(arg), idText(old.Mem), log)
	case a == Adopt && arg > 0:
		text = "scans the log of cluster " + clusterName(arg-1) + ", and " + text
	case a == Lead:
		text = fmt.Sprintf("leads epoch %d, with the log %s", t.K[arg].Epoch, t.K[arg].Log.text(arg, t.K[arg].Start))
	}
	return nodeName(p) + " " + text
}

// Sentence describes a step that changes only one node. The node's name goes before it. arg is the directory or the id that
// the action has as its parameter.
func Sentence(a Action, arg int, old, now *Node) string {
	switch a {
	case Start:
		files := fmt.Sprintf("as %s, with the files %s and %s", old.Role, old.Meta[metadataDir].text(), old.Meta[dataDir].text())
		if now.Stage == Exited {
			return "refuses to start " + files
		}
		return "starts " + files
	case WriteMeta:
		return fmt.Sprintf("writes meta.properties with %s to its %s", idText(now.Meta[arg].ID), directoryNames[arg])
	case FlushMeta:
		return "flushes its " + directoryNames[arg]
	case FailMeta:
		return "fails to write to its " + directoryNames[arg]
	case SetMemory:
		return "begins to run, with " + idText(now.Mem)
	case Adopt:
		return "adopts " + idText(now.Target)
	case Register:
		return "registers with " + idText(now.Mem)
	case AutoJoin:
		return "asks to become a voter, with " + idText(now.Mem)
	case Stand:
		return "stands for election, with " + idText(now.Mem)
	case SecondProcess:
		return "has a second process, which formats its " + directoryNames[arg]
	case LoseDirectory:
		return "loses its " + directoryNames[arg]
	case Format:
		return "is formatted with " + idText(ID(arg))
	}
	return fixedSentences[a]
}

var fixedSentences = map[Action]string{
	AddVoter:  "is added as a voter",
	PeerError: "is told by a misconfigured peer that its id is wrong",
	Timeout:   "exits at its deadline",
	Crash:     "loses power",
	LoseDisks: "loses all its disks",
}

func clusterSentence(a Action, c *Cluster, k int) string {
	switch a {
	case AdvanceHighWatermark:
		return fmt.Sprintf("commits its log up to offset %d", c.HighWatermark)
	case ChangeLeader:
		return fmt.Sprintf("gets a new leader in epoch %d, whose log is %s", c.Epoch, c.Log.text(k, c.Start))
	case TakeSnapshot:
		return fmt.Sprintf("replaces the records below offset %d by a snapshot with %s", c.Start, idText(c.SnapID))
	}
	last := c.Log[c.Log.end()-1]
	if last.ID() != NoID {
		return "writes " + recordTexts[last.Kind()] + idText(last.ID())
	}
	return "writes " + recordTexts[last.Kind()]
}

// recordTexts describes the kinds of records. Any id follows.
var recordTexts = [...]string{
	LeaderChange: "the first record of an epoch",
	Begin:        "the beginning of a transaction",
	End:          "the end of the transaction",
	Abort:        "the abort of the transaction",
	Version:      "a metadata.version without ids",
	NewVersion:   "a metadata.version that supports ids",
	ClusterID:    "a record with ",
	Upgrade:      "an upgrade with ",
	Downgrade:    "a downgrade, which drops the id",
}

func idText(id ID) string {
	if id == NoID {
		return "no cluster id"
	}
	return "the cluster id " + id.String()
}
