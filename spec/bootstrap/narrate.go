package bootstrap

import (
	"fmt"

	"github.com/quorate/quorate/checker/contract"
)

// This file has the sentences of counterexamples.

// sentence describes a step from s to t.
func (m *machine) sentence(s, t *State, i int, step contract.Instance) string {
	old, now, peer := &s.C[i], &t.C[i], name(int(step.Args))
	var text string
	switch a := Action(step.Action); a {
	case Elect:
		text = fmt.Sprintf("is elected in epoch %d, with the vote of %s", now.Epoch, peer)
	case AppendLeaderChange:
		text = fmt.Sprintf("writes the first record of epoch %d", now.Epoch)
	case Truncate:
		text = fmt.Sprintf("truncates its log to %s, to match that of %s", now.Log.text(now.LogStart), peer)
	case Replicate:
		text = fmt.Sprintf("copies a batch from %s, and has %s", peer, now.Log.text(now.LogStart))
	case InstallSnapshot:
		text = fmt.Sprintf("replaces its log with the snapshot of %s, which ends at offset %d", peer, now.Snap)
	case InstallZero:
		text = "loads the zero checkpoint of " + peer
	case Commit:
		text = "commits " + t.Committed.text(0)
	case Crash:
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
func Sentence(a Action, old, now *Controller) string {
	if now.Phase == Fatal && (a == Start || a == Activate) {
		return "exits with an error"
	}
	switch a {
	case Start:
		return "starts, and would take its bootstrap from " + sourceTexts[now.Source]
	case Claim:
		return fmt.Sprintf("tells its state machine that it leads, after a replay up to offset %d", now.Loaded)
	case Activate:
		return decision(now)
	case AppendChunk:
		return "writes " + batchText(now.Log[now.Log.end()-1]) + activation(old, now)
	case Replay:
		return fmt.Sprintf("replays its log up to offset %d", now.Loaded)
	case TakeSnapshot:
		return fmt.Sprintf("takes a snapshot at offset %d", now.Snap)
	case AdvanceLogStart:
		return fmt.Sprintf("deletes the records below offset %d", now.LogStart)
	case BeginFormat:
		return fmt.Sprintf("begins run %d of format", now.FormatRun)
	}
	return fixedSentences[a]
}

var fixedSentences = map[Action]string{
	WriteZeroPart:      "writes the zero checkpoint to a temporary file",
	FlushZeroPart:      "flushes the temporary zero checkpoint",
	RenameZero:         "gives the zero checkpoint its name",
	FlushZeroDirectory: "flushes the name of the zero checkpoint",
	WriteMetaTemp:      "writes meta.properties to a temporary file",
	FlushMetaTemp:      "flushes the temporary meta.properties",
	RenameMeta:         "gives meta.properties its name",
	FlushMetaDirectory: "flushes the name of meta.properties",
	AppendOrdinary:     "writes a client's record",
	DeleteZero:         "deletes its zero checkpoint",
	DeleteLegacy:       "deletes its bootstrap.checkpoint",
	Reformat:           "is formatted again, with other bootstrap records",
}

var sourceTexts = [...]string{
	NoContent: "nowhere",
	Default:   "the software's default",
	OfLegacy:  "bootstrap.checkpoint",
	OfZero:    "the zero checkpoint",
	OfOther:   "the zero checkpoint of another format",
	Ancient:   "an outdated bootstrap.checkpoint",
	Both:      "both files",
	Empty:     "an empty source",
}

func decision(c *Controller) string {
	switch {
	case c.Aborts == Yes && c.Writes == Yes:
		return "decides to abort the open transaction, and to write a bootstrap"
	case c.Aborts == Yes:
		return "decides to abort the open transaction"
	case c.Writes == Yes:
		return "decides to write a bootstrap"
	}
	return "finds a bootstrap in effect, and becomes active"
}

func batchText(r Record) string {
	switch r.Kind() {
	case Begin:
		return "the beginning of a transaction"
	case End:
		return "the end of its transaction"
	case Abort:
		return "the abort of the open transaction"
	case Version:
		return "the metadata.version from " + sourceTexts[r.Content()]
	case Rest:
		return "the other bootstrap records from " + sourceTexts[r.Content()]
	}
	return "the whole bootstrap from " + sourceTexts[r.Content()]
}

func activation(old, now *Controller) string {
	if old.Phase != Active && now.Phase == Active {
		return ", and becomes active"
	}
	return ""
}
