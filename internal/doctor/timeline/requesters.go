package timeline

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"github.com/quorate/quorate/internal/doctor/logline"
)

// A broker requests an internal topic with the replication factor that it started with, so its restart may end its
// refusals. The builder therefore keeps these conditions for each requester, and merges those that remain at the end.

// isOfTopic reports whether the kind is about the creation of an internal topic.
func (k ConditionKind) isOfTopic() bool { return k == TopicMissing || k == TopicRequested }

// topicRequester returns the broker that logs its request for an internal topic, or the refusal. For any other line, it
// returns -1.
func topicRequester(kind ConditionKind, set bool, l *logline.Entry) int32 {
	ofController := strings.HasPrefix(l.Text, "CreateTopics")
	if kind.isOfTopic() && set && !ofController {
		return l.Node
	}
	return -1
}

// startedBetween reports whether the last start of a node that has been read lies after from, and not after to.
func (t *Builder) startedBetween(node int32, from, to int64) bool {
	n := t.nodes[node]
	return n != nil && from < n.started && n.started <= to
}

// mergeRequesters leaves one condition of each kind for each internal topic. That is the one with the latest line, extended
// by those that precede it without a long pause. It reorders all.
func mergeRequesters(all []Condition) (merged []Condition) {
	slices.SortFunc(all, func(a, b Condition) int {
		return cmp.Or(cmp.Compare(a.Kind, b.Kind), cmp.Compare(a.Name, b.Name), b.Last.Compare(a.Last), cmp.Compare(a.Node, b.Node))
	})
	for i, c := range all {
		if !c.Kind.isOfTopic() {
			merged = append(merged, c)
			continue
		}
		if isLatest := i == 0 || all[i-1].Kind != c.Kind || all[i-1].Name != c.Name; isLatest {
			c.Node = -1
			merged = append(merged, c)
			continue
		}
		latest := &merged[len(merged)-1]
		withoutPause := latest.Evidence.At.Sub(c.Last) < time.Duration(maxPause)
		if c.Set != latest.Set || !withoutPause {
			continue
		}
		latest.Count += c.Count
		if c.Evidence.At.Before(latest.Evidence.At) {
			latest.Evidence = c.Evidence
		}
	}
	return merged
}
