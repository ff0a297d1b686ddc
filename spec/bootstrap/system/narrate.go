package system

import (
	"fmt"

	"github.com/quorate/quorate/checker/contract"
	"github.com/quorate/quorate/spec/bootstrap"
)

// This file has the sentences of counterexamples.

// sentence describes a step from s to t.
func (m *machine) sentence(s, t *bootstrap.State, i int, step contract.Instance) string {
	old, now, peer := &s.C[i], &t.C[i], name(int(step.Args))
	var text string
	switch a := bootstrap.Action(step.Action); a {
	case bootstrap.Elect:
		text = fmt.Sprintf("is elected in epoch %d, with the vote of %s", now.Epoch, peer)
	case bootstrap.AppendLeaderChange:
		text = fmt.Sprintf("writes the first record of epoch %d", now.Epoch)
	case bootstrap.Truncate:
		text = fmt.Sprintf("truncates its log to %s, to match that of %s", logText(&now.Log, now.LogStart), peer)
	case bootstrap.Replicate:
		text = fmt.Sprintf("copies a batch from %s, and has %s", peer, logText(&now.Log, now.LogStart))
	case bootstrap.InstallSnapshot:
		text = fmt.Sprintf("replaces its log with the snapshot of %s, which ends at offset %d", peer, now.Snap)
	case bootstrap.InstallZero:
		text = "loads the zero checkpoint of " + peer
	case bootstrap.Commit:
		text = "commits " + logText(&t.Committed, 0)
	case bootstrap.Crash:
		text = "loses power"
		if step.Args > 0 {
			text += ", with " + lost(int(step.Args))
		}
	default:
		text = Sentence(a, old, now)
	}
	return name(i) + " " + text
}

// Sentence describes a step that changes only one controller. The controller's name goes before it.
func Sentence(a bootstrap.Action, old, now *bootstrap.Controller) string {
	if now.Phase == bootstrap.Fatal && (a == bootstrap.Start || a == bootstrap.Activate) {
		return "exits with an error"
	}
	switch a {
	case bootstrap.Start:
		return "starts, and would take its bootstrap from " + sourceTexts[now.Source]
	case bootstrap.Claim:
		return fmt.Sprintf("tells its state machine that it leads, after a replay up to offset %d", now.Loaded)
	case bootstrap.Activate:
		return decision(now)
	case bootstrap.AppendChunk:
		return "writes " + batchText(now.Log[now.Log.End()-1]) + activation(old, now)
	case bootstrap.Replay:
		return fmt.Sprintf("replays its log up to offset %d", now.Loaded)
	case bootstrap.TakeSnapshot:
		return fmt.Sprintf("takes a snapshot at offset %d", now.Snap)
	case bootstrap.AdvanceLogStart:
		return fmt.Sprintf("deletes the records below offset %d", now.LogStart)
	case bootstrap.BeginFormat:
		return fmt.Sprintf("begins run %d of format", now.FormatRun)
	}
	return fixedSentences[a]
}

var fixedSentences = map[bootstrap.Action]string{
	bootstrap.WriteZeroPart:      "writes the zero checkpoint to a temporary file",
	bootstrap.FlushZeroPart:      "flushes the temporary zero checkpoint",
	bootstrap.RenameZero:         "gives the zero checkpoint its name",
	bootstrap.FlushZeroDirectory: "flushes the name of the zero checkpoint",
	bootstrap.WriteMetaTemp:      "writes meta.properties to a temporary file",
	bootstrap.FlushMetaTemp:      "flushes the temporary meta.properties",
	bootstrap.RenameMeta:         "gives meta.properties its name",
	bootstrap.FlushMetaDirectory: "flushes the name of meta.properties",
	bootstrap.AppendOrdinary:     "writes a client's record",
	bootstrap.DeleteZero:         "deletes its zero checkpoint",
	bootstrap.DeleteLegacy:       "deletes its bootstrap.checkpoint",
	bootstrap.Reformat:           "is formatted again, with other bootstrap records",
}

var sourceTexts = [...]string{
	bootstrap.NoContent: "nowhere",
	bootstrap.Default:   "the software's default",
	bootstrap.OfLegacy:  "bootstrap.checkpoint",
	bootstrap.OfZero:    "the zero checkpoint",
	bootstrap.OfOther:   "the zero checkpoint of another format",
	bootstrap.Ancient:   "an outdated bootstrap.checkpoint",
	bootstrap.Both:      "both files",
	bootstrap.Empty:     "an empty source",
}

func decision(c *bootstrap.Controller) string {
	switch {
	case c.Aborts == bootstrap.Yes && c.Writes == bootstrap.Yes:
		return "decides to abort the open transaction, and to write a bootstrap"
	case c.Aborts == bootstrap.Yes:
		return "decides to abort the open transaction"
	case c.Writes == bootstrap.Yes:
		return "decides to write a bootstrap"
	}
	return "finds a bootstrap in effect, and becomes active"
}

func batchText(r bootstrap.Record) string {
	switch r.Kind() {
	case bootstrap.Begin:
		return "the beginning of a transaction"
	case bootstrap.End:
		return "the end of its transaction"
	case bootstrap.Abort:
		return "the abort of the open transaction"
	case bootstrap.Version:
		return "the metadata.version from " + sourceTexts[r.Content()]
	case bootstrap.Rest:
		return "the other bootstrap records from " + sourceTexts[r.Content()]
	}
	return "the whole bootstrap from " + sourceTexts[r.Content()]
}

func activation(old, now *bootstrap.Controller) string {
	if old.Phase != bootstrap.Active && now.Phase == bootstrap.Active {
		return ", and becomes active"
	}
	return ""
}
