package metadatalog

// This file has the result of a check.

import (
	"cmp"
	"errors"
	"fmt"
	"slices"

	"github.com/quorate/quorate/checker/contract"
	"github.com/quorate/quorate/kafka/records"
	"github.com/quorate/quorate/spec/designs/leadership"
)

// Report is the result of checking a metadata log.
type Report struct {
	// Files are the files that were replayed, in order. Notes describe the other copies.
	Files []string `json:"files"`
	Notes []string `json:"notes,omitempty"`
	// Copies are all copies of the log, and Checked is the name of the one that was replayed.
	Copies      []Copy       `json:"copies,omitempty"`
	Checked     string       `json:"checked,omitempty"`
	Damage      []Damage     `json:"damage,omitempty"`
	Divergences []Divergence `json:"divergences,omitempty"`
	// Compared counts the copies that were replayed to a common offset, and Differences describes their states.
	Compared    int          `json:"compared,omitempty"`
	Differences []Difference `json:"differences,omitempty"`
	// Unread lists input that could not be read or compared, and Unchecked the parts of the log whose
	// rules could not be checked.
	Unread    []string `json:"unread,omitempty"`
	Unchecked []string `json:"unchecked,omitempty"`
	// From and To are the offsets that were replayed; Began and Ended are their times.
	From    int64 `json:"from"`
	To      int64 `json:"to"`
	Began   int64 `json:"began"`
	Ended   int64 `json:"ended"`
	Records int64 `json:"records"`
	// Features holds the levels of metadata.version and other features at the end of the log.
	Features   map[string]int16 `json:"features,omitempty"`
	Topics     int              `json:"topics"`
	Partitions int              `json:"partitions"`

	Controllers []Controller `json:"controllers,omitempty"`
	// Elections counts the partition leader elections by kind.
	Elections Elections `json:"elections"`
	// Unclean lists the first few unclean elections.
	Unclean            []Election         `json:"uncleanElections,omitempty"`
	Brokers            []Broker           `json:"brokers,omitempty"`
	Registrations      []Registration     `json:"registrations,omitempty"`
	ForeignDirectories []ForeignDirectory `json:"foreignDirectories,omitempty"`
	// Events lists the most recent broker events. Earlier is the number of older events that were omitted.
	Events  []Event `json:"events,omitempty"`
	Earlier int     `json:"earlierEvents,omitempty"`
	// Leaderless lists the partitions that were without a leader for the longest time. LeaderlessNow is the number
	// of leaderless partitions at the end, and LeaderlessTimes counts how often a partition lost its leader.
	Leaderless      []Gap `json:"leaderless,omitempty"`
	LeaderlessNow   int   `json:"leaderlessNow"`
	LeaderlessTimes int   `json:"leaderlessTimes"`
	// MayHaveLost lists the partitions that had an unclean election, and Offline lists the partitions without a
	// leader at the end. Both are keyed by topic.
	MayHaveLost map[string][]int32 `json:"mayHaveLost,omitempty"`
	Offline     map[string][]int32 `json:"offline,omitempty"`

	// Violations lists the first violations in log order. Broken counts all violations by rule.
	Violations []Violation    `json:"violations,omitempty"`
	Broken     map[string]int `json:"broken,omitempty"`
	// Weaknesses are violations that Kafka's own rules cause. They do not reject a log.
	Weaknesses []Violation `json:"weaknesses,omitempty"`
	Weak       int         `json:"weak,omitempty"`
	// Unknown counts the records and fields that this version does not recognize.
	Unknown []Unknown `json:"unknown,omitempty"`
	// Newer is set if some of those are of a newer Kafka, so that a later version could check them. The log then has no verdict.
	Newer bool `json:"newer,omitempty"`

	// Reached holds the goals of spec/designs/leadership that changes of partitions have reached.
	Reached contract.Props `json:"-"`

	lastEpoch int32
	without   curve // number of leaderless partitions over time
}

// Controller is a leader of the quorum.
type Controller struct {
	ID int32 `json:"id"`
	place
}

// Elections counts partition leader elections by kind.
type Elections struct {
	Clean   int `json:"clean"`
	FromELR int `json:"fromELR"`
	Unclean int `json:"unclean"`
	// Lost counts the elections in which no replica could lead.
	Lost int `json:"lost"`
}

// Election is the election of a partition's leader.
type Election struct {
	Topic     string `json:"topic"`
	Partition int32  `json:"partition"`
	Leader    int32  `json:"leader"`
	place
}

// Broker summarizes the history of a broker.
type Broker struct {
	ID            int32 `json:"id"`
	Registrations int   `json:"registrations"`
	Fenced        int   `json:"fenced"`
	// State is the broker's state at the end of the log: unfenced, fenced, stopping or gone.
	State string `json:"state"`
	Leads int    `json:"leads"`
}

// Event is a change in the state of a broker.
type Event struct {
	Broker int32  `json:"broker"`
	What   string `json:"what"`
	place
}

// Gap is a period in which a partition has no leader.
type Gap struct {
	Topic     string `json:"topic"`
	Partition int32  `json:"partition"`
	From      int64  `json:"fromOffset"`
	// To is 0 if the gap lasts to the end of the log.
	To     int64 `json:"toOffset,omitempty"`
	Millis int64 `json:"millis"`
	// Began is 0 if the gap began before a snapshot. Millis is then a lower bound.
	Began int64 `json:"began"`
	// WaitsFor lists the brokers that could lead a partition that has no leader at the end. One of them must
	// return.
	WaitsFor []int32 `json:"waitsFor,omitempty"`
	// Running reports whether a broker in WaitsFor is already unfenced, so that the partition needs an election.
	Running bool `json:"running,omitempty"`
}

// Violation describes a record that breaks a rule.
type Violation struct {
	Rule string `json:"rule"`
	place
	// Topic is empty if the violation does not concern a partition.
	Topic     string `json:"topic,omitempty"`
	Partition int32  `json:"partition"`
	Says      string `json:"says"`
	// Known names a published bug that causes this violation.
	Known string `json:"known,omitempty"`
	// Story lists the events that led to the violation.
	Story []string `json:"story,omitempty"`

	topic records.UUID
}

// Unknown is a record type or field that the reader does not recognize.
type Unknown struct {
	What  string `json:"what"`
	First int64  `json:"firstOffset"`
	Times int    `json:"times"`
}

// Limits of the lists in a report.
const (
	maxListed = 20
	maxEvents = 200
)

func (r *Report) seen(b *records.Batch) {
	if r.Records == 0 {
		r.From, r.Began = b.Base, b.Time
	}
	r.Records += int64(b.Count)
	r.To, r.Ended = b.End(), max(r.Ended, b.Time)
}

func (r *Report) elected(id int32, at place) {
	r.Controllers = append(r.Controllers, Controller{id, at})
	if len(r.Controllers) > maxEvents {
		r.Controllers = slices.Delete(r.Controllers, 0, 1)
	}
}

// unknown counts a record or field that could not be decoded.
func (r *Report) unknown(err error, offset int64) {
	r.Newer = r.Newer || errors.Is(err, records.ErrUnknown)
	what := err.Error()
	for i := range r.Unknown {
		if r.Unknown[i].What == what {
			r.Unknown[i].Times++
			return
		}
	}
	if len(r.Unknown) < maxEvents {
		r.Unknown = append(r.Unknown, Unknown{what, offset, 1})
	}
}

// led records that a partition has a leader again.
func (r *Report) led(p *partition, from since, at place) {
	r.gap(Gap{Topic: p.topic.name, Partition: p.index, From: from.offset, To: at.Offset, Millis: at.Time - cmp.Or(from.time, r.Began), Began: from.time})
}

func (r *Report) gap(g Gap) {
	r.LeaderlessTimes++
	i, _ := slices.BinarySearchFunc(r.Leaderless, g, func(a, b Gap) int {
		return cmp.Or(cmp.Compare(b.Millis, a.Millis), cmp.Compare(a.From, b.From), cmp.Compare(a.Topic, b.Topic), cmp.Compare(a.Partition, b.Partition))
	})
	if i < maxListed {
		r.Leaderless = slices.Insert(r.Leaderless, i, g)
		r.Leaderless = r.Leaderless[:min(len(r.Leaderless), maxListed)]
	}
}

// noteElection counts a change of the leader.
func (j *validator) noteElection(p *partition, old *leadership.Partition) {
	switch e := &j.report.Elections; {
	case p.Leader == old.Leader:
	case p.Leader == leadership.None:
		e.Lost++
	case p.Recovering == 1 && !old.ISR.Has(p.Leader) && !old.ELR.Has(p.Leader):
		p.unclean = true
		e.Unclean++
		if len(j.report.Unclean) < maxListed {
			j.report.Unclean = append(j.report.Unclean, Election{p.topic.name, p.index, p.on.id(p.Leader), j.now})
		}
	case !old.ISR.Has(p.Leader) && old.ELR.Has(p.Leader):
		e.FromELR++
	default:
		e.Clean++
	}
}

// event records an event of a broker.
func (j *validator) event(b *broker, what string) {
	if j.snapshot {
		return
	}
	r := j.report
	r.Events = append(r.Events, Event{b.id, what, j.now})
	if len(r.Events) > 2*maxEvents {
		r.Earlier += maxEvents
		r.Events = slices.Delete(r.Events, 0, maxEvents)
	}
	if j.watch != nil {
		j.watch.happened(j, b, what)
	}
}

var errMigrates = errors.New("records written while the cluster moved from ZooKeeper, which follow other rules")

// violate reports a broken rule.
func (j *validator) violate(p *partition, rule, format string, args ...any) {
	r := j.report
	if j.blind {
		return
	}
	if j.migrates {
		r.unknown(errMigrates, j.now.Offset)
		return
	}
	v := Violation{Rule: rule, place: j.now, Says: fmt.Sprintf(format, args...)}
	if p != nil {
		v.Topic, v.Partition, v.topic = p.topic.name, p.index, p.topic.id
		v.Known = j.known(p, rule)
	}
	if v.Known == KafkaELR || v.Known == KafkaMoves {
		r.Weak++
		if len(r.Weaknesses) < maxListed {
			v.Story = j.watch.history(p)
			r.Weaknesses = append(r.Weaknesses, v)
		}
		return
	}
	r.count(rule)
	repeated := v.Known == secondBroker && slices.ContainsFunc(r.Violations, func(w Violation) bool { return w.topic == v.topic && w.Partition == v.Partition })
	if len(r.Violations) < maxListed && !repeated {
		v.Story = j.watch.history(p)
		r.Violations = append(r.Violations, v)
	}
}

func (r *Report) count(rule string) {
	if r.Broken == nil {
		r.Broken = map[string]int{}
	}
	r.Broken[rule]++
}

// Published bugs that can be recognized in a log.
const (
	KafkaELR     = "Kafka 4.0 to 4.4 do when a reassignment ends: an eligible leader replica stays that is no replica any more"
	KafkaMoves   = "Kafka 4.0 to 4.4 do when a reassignment is taken back: it never ends"
	sessionsBoth = "KAFKA-13173 does: two brokers lost their sessions at once, and the second change undid the first"
	fencedLast   = "KAFKA-19522 does: the last known leader was elected while it was fenced"
	secondBroker = "happens when two processes use one broker id: the partition alternates between their directories, and no leader is elected"
	fencedISR    = "KAFKA-13916 does: a fenced replica joined the ISR"
)

// known returns the known cause of a violation, or "".
func (j *validator) known(p *partition, rule string) string {
	unfenced, _ := p.on.states()
	if p.foreign && (rule == "LedIfPossible" || rule == "Change") {
		return secondBroker
	}
	switch rule {
	case "ReplicasOnly", "LedIfPossible":
		if p.ELR&^p.Replicas != 0 && p.ISR&^p.Replicas == 0 && p.ISR&p.ELR == 0 {
			return KafkaELR
		}
	case "MoveEnds":
		if p.Adding&p.Removing != 0 {
			return KafkaMoves
		}
	case "LeaderHasSession", "ISRHasSessions", "Change":
		fenced := (p.ISR | leadership.Of(p.Leader)) &^ unfenced
		switch {
		case fenced == 0:
		case p.Recovering == 1:
			return fencedLast
		case p.on.brokers[fenced.First()].lastFenced >= j.now.Base: // fenced in the current batch
			return sessionsBoth
		default:
			return fencedISR
		}
	}
	return ""
}

// partitionsWhere returns the partitions that satisfy a condition, by topic.
func (j *validator) partitionsWhere(is func(*partition) bool) map[string][]int32 {
	all := map[string][]int32{}
	for _, t := range j.topics {
		for _, p := range t.parts {
			if p != nil && is(p) {
				all[t.name] = append(all[t.name], p.index)
			}
		}
	}
	return all
}

// finish completes the report at the end of the log.
func (j *validator) finish() {
	r := j.report
	j.settle()
	r.without.at(r.Ended, len(j.leaderless))
	for p, from := range j.leaderless {
		r.LeaderlessNow++
		unfenced, _ := p.on.states()
		r.gap(Gap{
			Topic: p.topic.name, Partition: p.index, From: from.offset, Millis: r.Ended - cmp.Or(from.time, r.Began), Began: from.time,
			WaitsFor: p.on.ids(p.CouldLead()), Running: p.CouldLead()&unfenced != 0,
		})
	}
	r.MayHaveLost = j.partitionsWhere(func(p *partition) bool { return p.unclean })
	r.Offline = j.partitionsWhere(func(p *partition) bool { return p.Leader == leadership.None })
	r.Features, r.Topics, r.Partitions = j.features, len(j.topics), j.partitions
	if n := len(r.Events) - maxEvents; n > 0 {
		r.Earlier += n
		r.Events = slices.Delete(r.Events, 0, n)
	}
	for _, b := range j.brokers {
		state := "unfenced"
		switch {
		case !b.registered:
			state = "gone"
		case b.fenced:
			state = "fenced"
		case b.stopping:
			state = "stopping"
		}
		r.Brokers = append(r.Brokers, Broker{b.id, b.registrations, b.fences, state, b.leads})
	}
	slices.SortFunc(r.Brokers, func(a, b Broker) int { return cmp.Compare(a.ID, b.ID) })
}
