package recovery

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/quorate/quorate/impl/core"
	"github.com/quorate/quorate/impl/image"
	"github.com/quorate/quorate/kafka/records"
)

// Loss is a range of records that one copy has, or had, and a chosen log lacks. If Partitions is set, it is
// instead the partitions in one directory that the chosen log lacks.
type Loss struct {
	// Copy is the directory that has the records.
	Copy string `json:"copy"`
	// From and To are offsets; To is exclusive. They are equal if an unknown number of records may have followed From.
	From int64 `json:"from"`
	To   int64 `json:"to"`
	// Committed is set if the copy knows that some of the records are committed. Otherwise they may or may not be
	// committed.
	Committed bool `json:"committed"`
	// Unreadable is set if damage hides the records or their effect.
	Unreadable bool `json:"unreadable,omitempty"`
	// Changes are the lost topics, ACLs, settings and so on, if the log holds Kafka's metadata.
	Changes []string `json:"changes,omitempty"`
	// Partitions are the names of the partitions' directories. From and To are then 0.
	Partitions []string `json:"partitions,omitempty"`

	node int32 // the node that has the partitions
}

// committedEnd returns the end of the readable part of the copy that it knows to be committed.
func (r *replica) committedEnd() position { return r.history.at(r.committed) }

// isComplete reports whether the copy's history has all that its node has acknowledged.
func (r *replica) isComplete() bool { return r.history.end().core().Reaches(r.bound()) }

// unknownLoss returns the loss of whatever the copy had beyond an offset.
func (r *replica) unknownLoss(from int64) Loss {
	return Loss{Copy: r.dir, From: from, To: from, Unreadable: true}
}

// endFor returns the end of a history, without the batches of a recovery that is later than a copy. Those do not stand for
// the copy's records.
func (h *history) endFor(r *replica) position {
	if b := h.last((*batch).recovers); b != nil && b.epoch > r.epoch() {
		return h.at(b.base)
	}
	return h.end()
}

// listLosses sets the losses of a rebuilt quorum. A copy that does not know its end may have had further commits, unless a
// majority of the old voters is complete (showsLoss in spec/designs/recovery).
func (p *planner) listLosses() {
	h, old := p.chosen.history, p.oldVoters()
	p.Losses = p.losses(p.chosen)
	if p.Action == Rebuild && 2*len(p.presentVoters(old)) > len(old) {
		return
	}
	for _, r := range p.replicas {
		if end := h.endFor(r); r.bound().End == core.Beyond && !end.core().Reaches(r.bound()) {
			p.Losses = append(p.Losses, r.unknownLoss(max(end.end, r.claimed.end)))
		}
	}
}

// losses returns the records and partitions that the copies have and one of them lacks. It omits records that cannot have
// been committed, and records that change no metadata.
func (c *comparison) losses(kept *replica) (losses []Loss) {
	h := kept.history
	committed := int64(0)
	for _, r := range c.replicas {
		if h.contains(r.committedEnd()) {
			committed = max(committed, r.committedEnd().end)
		}
	}
	for _, r := range c.replicas {
		if !h.contains(r.history.end()) {
			tail := r.tailBeyond(h)
			// A commit rules out the records that it has replaced, unless a disk has gone back.
			diskWentBack := h.reusesEpoch(r.history) || r.isOnlyVoter()
			if (tail.Committed || tail.From >= committed || diskWentBack) && tail.describe(kept, r) {
				losses = append(losses, tail)
			}
		}
		if end := h.endFor(r); !r.history.end().covers(r.claimed) && !end.covers(r.claimed) {
			from := r.history.end().end
			if end.end < r.claimed.end {
				from = max(from, end.end)
			}
			losses = append(losses, Loss{Copy: r.dir, From: from, To: r.claimed.end, Committed: r.committed > from, Unreadable: true})
		}
	}
	return append(losses, c.lostPartitions(kept)...)
}

// tailBeyond returns the records of the copy that a history lacks.
func (r *replica) tailBeyond(h *history) Loss {
	return Loss{Copy: r.dir, From: h.shared(r.history), To: r.history.end().end, Committed: !h.contains(r.committedEnd())}
}

// isOnlyVoter reports whether the copy's node commits alone. No leader replaces its records, whatever it has stored as committed.
func (r *replica) isOnlyVoter() bool {
	return slices.Equal(r.history.voterIDs(), []int32{r.meta.NodeID})
}

// replacedTails returns the changes that the plan drops without listing them as losses, since a commit has replaced them.
func (p *planner) replacedTails() (tails []Loss) {
	h := p.chosen.history
	for _, r := range p.replicas {
		tail := r.tailBeyond(h)
		isListed := slices.ContainsFunc(p.Losses, func(l Loss) bool { return l.Copy == tail.Copy && l.From == tail.From })
		if !h.contains(r.history.end()) && !isListed && tail.describe(p.chosen, r) {
			tails = append(tails, tail)
		}
	}
	return tails
}

// describe fills in the changes that theirs has and kept lacks, and reports whether anything is lost.
func (l *Loss) describe(kept, theirs *replica) bool {
	h, other := kept.history, theirs.history
	if !kept.hasMetadata() || !theirs.hasMetadata() {
		data := other.last(func(b *batch) bool { return b.control == nil })
		return other.start.end > l.From || data != nil && data.end > l.From
	}
	base := kept.summary // the metadata at the point where the two logs diverge
	if l.From < h.end().end && l.From >= h.start.end {
		if state, err := h.replay(l.From); err == nil {
			base = summarize(state.Image())
		}
	}
	var topics []string
	for _, name := range slices.Sorted(maps.Keys(theirs.items)) {
		value := theirs.items[name]
		switch was, existed := base.items[name]; {
		case value == was || value == kept.items[name]:
		case existed:
			l.Changes = append(l.Changes, "a change of "+name)
		case strings.HasPrefix(name, "topic "):
			topics = append(topics, name)
		default:
			l.Changes = append(l.Changes, name)
		}
	}
	for _, name := range slices.Sorted(maps.Keys(base.items)) {
		if theirs.items[name] == "" && kept.items[name] != "" {
			l.Changes = append(l.Changes, "the deletion of "+name)
		}
	}
	// Topics come first, since they hold messages.
	l.Changes = append(topics, l.Changes...)
	moved := 0
	for p := range theirs.image.Partitions() {
		if was := base.image.Partition(p.TopicID, p.PartitionID); was != nil && was.PartitionEpoch < p.PartitionEpoch {
			moved++
		}
	}
	if moved > 0 {
		l.Changes = append(l.Changes, fmt.Sprintf("later leaders or ISRs of %s: a lagging replica may become their leader and lose messages", count(moved, "partition")))
	}
	return len(l.Changes) > 0
}

// summary is the metadata that an operator would miss: a value for each name. Registrations are
// left out, because nodes register again when they start.
type summary struct {
	image *image.Image
	items map[string]string
}

// hasMetadata reports whether the log was replayed, and holds Kafka's metadata.
func (s summary) hasMetadata() bool { return s.items != nil }

func summarize(m *image.Image) summary {
	s := summary{image: m, items: map[string]string{}}
	topic, partitions := "", 0
	for r := range m.All() {
		name := ""
		switch r := r.(type) {
		case *records.TopicRecord:
			topic, partitions = "topic "+r.Name, 0
			name = topic
		case *records.PartitionRecord: // Partitions are reported with their topic.
			partitions++
			s.items[topic] = fmt.Sprint(r.TopicID, partitions)
		case *records.FeatureLevelRecord:
			name = "feature " + r.Name
		case *records.ConfigRecord:
			name = fmt.Sprintf("setting %s of %s %q", r.Name, strings.ToLower(kmsg.ConfigResourceType(r.ResourceType).String()), r.ResourceName)
		case *records.AccessControlEntryRecord:
			name = fmt.Sprintf("ACL %s %q from %s to %s %s %s %q", kmsg.ACLPermissionType(r.PermissionType), r.Principal, r.Host,
				kmsg.ACLOperation(r.Operation), kmsg.ACLResourcePatternType(r.PatternType), kmsg.ACLResourceType(r.ResourceType), r.ResourceName)
		case *records.UserScramCredentialRecord:
			name = fmt.Sprintf("SCRAM credential %d of user %q", r.Mechanism, r.Name)
		case *records.ClientQuotaRecord:
			name = "quota " + r.Key + " of"
			for _, e := range r.Entity {
				name += " " + e.EntityType
				if e.EntityName != nil {
					name += fmt.Sprintf(" %q", *e.EntityName)
				}
			}
		case *records.DelegationTokenRecord:
			name = fmt.Sprintf("delegation token %s of %q", r.TokenID, r.Owner)
		case *records.ProducerIdsRecord:
			name = "the allocation of producer ids, so some ids will be issued twice"
		}
		if name != "" {
			s.items[name] = string(image.Encode(r, m.Version()))
		}
	}
	return s
}

func count(n int, noun string) string {
	if n != 1 {
		noun += "s"
	}
	return fmt.Sprint(n, " ", noun)
}
