package differential

// This file draws the steps of an episode from its seed.

import (
	"cmp"
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"strings"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/quorate/quorate/impl/configdef"
	"github.com/quorate/quorate/impl/metadata"
	"github.com/quorate/quorate/kafka/records"
)

// Episode is a list of steps that begins on an empty cluster.
type Episode []Step

// Step is one kind of request, or a short sequence, with the seed of its random choices.
type Step struct {
	Kind string
	Seed uint64
}

const stepsPerEpisode = 80

// NewEpisode returns the episode of a seed. It starts some brokers, and then favours a random subset of the kinds,
// so that some episodes go deep into one subject.
func NewEpisode(p Profile, seed uint64) Episode {
	r := rand.New(rand.NewPCG(seed, uint64(len(p.Name))<<8|uint64(p.Name[len(p.Name)-1])))
	var e Episode
	add := func(kind string, times int) {
		for range times {
			e = append(e, Step{kind, r.Uint64()})
		}
	}
	bag := p.only
	if bag == nil {
		add("enableFeatures", 1)
		add("startBroker", 2+r.IntN(3))
		add("limitMutations", r.IntN(6)/5)
		add("createTopic", 1+r.IntN(2))
		add("grant", r.IntN(3))
		favoured := subjects[r.IntN(len(subjects))]
		for _, subject := range append(slices.Repeat([][]string{favoured}, 4), subjects...) {
			bag = append(bag, subject...)
		}
	}
	for len(e) < stepsPerEpisode {
		add(bag[r.IntN(len(bag))], 1)
	}
	for level := metadata.MinVersion; p.Upgrades && level < newestLevel; level++ {
		add("upgrade", 1)
		for range stepsPerEpisode / 2 {
			add(bag[r.IntN(len(bag))], 1)
		}
		add("enableFeatures", 1)
	}
	return e
}

// ConfigEpisode returns a long episode that leaves many configurations behind.
func ConfigEpisode(seed uint64) (e Episode) {
	for i := range uint64(1000) {
		kinds := []string{"alterConfigs", "alterConfigs", "alterConfigs", "createTopics", "quotas", "credentials"}
		if i < 3 {
			kinds = []string{"startBroker"}
		}
		e = append(e, Step{kinds[i%uint64(len(kinds))], seed<<10 + i})
	}
	return e
}

// Run empties the cluster, and returns the outcomes of an episode.
func (s *Side) Run(e Episode) (all []Outcome, err error) {
	defer recoverError(&err)
	if !s.profile.Follower {
		s.reset()
	}
	s.episode = episodeState{number: s.episode.number + 1}
	if last := s.m.ProducerIDs(); last != nil {
		s.episode.producerIDs = last.NextProducerID
	}
	s.episode.metadata = s.metadata(false)
	for i, step := range e {
		g := &generator{Rand: rand.New(rand.NewPCG(step.Seed, 0)), Side: s}
		kinds[step.Kind](g)
		for _, o := range g.outcomes {
			o.Step, o.follower = i, s.profile.Follower
			all = append(all, o)
			if o.threw() && o.API != kmsg.FetchSnapshot.Name() {
				return all, nil
			}
		}
	}
	return all, nil
}

// reset removes everything that an episode may have added.
func (s *Side) reset() {
	s.awaitActive()
	if s.lags {
		s.catchUp()
	}
	g := &generator{Rand: rand.New(rand.NewPCG(0, 0)), Side: s}
	if s.m.Version() >= metadata.RegistersControllers {
		s.must(call{q: g.controllerRegistration(otherController)})
	}
	unregisterAll := func() {
		for id := range maps.Clone(s.m.Brokers) {
			s.must(call{q: &kmsg.UnregisterBrokerRequest{BrokerID: id}})
		}
	}
	s.must(call{q: deleteTopics(g.topics())})
	unregisterAll() // a broker may need a feature
	for _, name := range slices.Sorted(maps.Keys(s.m.Features)) {
		if name != metadata.VersionFeature {
			s.must(call{q: setFeature(name, 0, 2)})
		}
	}
	for _, r := range slices.Collect(s.m.Copy().All()) {
		switch r := r.(type) {
		case *records.ConfigRecord:
			if id, ok := configdef.ParseInt(r.ResourceName, 32); r.ResourceType == configdef.Broker && ok && s.m.Brokers[int32(id)] == nil {
				s.must(call{q: g.registration(int32(id))})
			}
			s.must(call{q: &kmsg.AlterConfigsRequest{Resources: []kmsg.AlterConfigsRequestResource{{ResourceType: kmsg.ConfigResourceType(r.ResourceType), ResourceName: r.ResourceName}}}})
		case *records.AccessControlEntryRecord:
			s.must(call{q: &kmsg.DeleteACLsRequest{Version: 3, Filters: []kmsg.DeleteACLsRequestFilter{{ResourceType: 1, ResourcePatternType: 1, Operation: 1, PermissionType: 1}}}})
		case *records.UserScramCredentialRecord:
			s.must(call{q: &kmsg.AlterUserSCRAMCredentialsRequest{Deletions: []kmsg.AlterUserSCRAMCredentialsRequestDeletion{{Name: r.Name, Mechanism: r.Mechanism}}}})
		case *records.DelegationTokenRecord:
			_, owner, _ := strings.Cut(r.Owner, ":")
			s.must(call{q: &kmsg.ExpireDelegationTokenRequest{Version: 2, HMAC: tokenHMAC(r.TokenID), ExpiryPeriodMillis: -1}, user: owner, host: "::1"})
		case *records.ClientQuotaRecord:
			entry := kmsg.AlterClientQuotasRequestEntry{Ops: []kmsg.AlterClientQuotasRequestEntryOp{{Key: r.Key, Remove: true}}}
			for _, e := range r.Entity {
				entry.Entity = append(entry.Entity, kmsg.AlterClientQuotasRequestEntryEntity{Type: e.EntityType, Name: e.EntityName})
			}
			s.must(call{q: &kmsg.AlterClientQuotasRequest{Entries: []kmsg.AlterClientQuotasRequestEntry{entry}}})
		}
	}
	unregisterAll()
	for _, line := range s.metadata(false) {
		if !strings.HasPrefix(line, "RegisterControllerRecord") && !strings.HasPrefix(line, "ProducerIdsRecord") && !strings.HasPrefix(line, `FeatureLevelRecord{Name:"metadata.version"`) {
			fail("%s: could not remove %s", s.addr, line)
		}
	}
}

// Outcome is a controller's response to one request, with the resulting metadata change.
type Outcome struct {
	Step     int    `json:"-"`
	API      string `json:"-"`
	Request  string `json:"-"`
	Intended string `json:",omitempty"` // why the outcomes may differ, if they may
	Response string
	Changes  string `json:",omitempty"` // of the metadata
	Codes    []int16
	follower bool
}

// threw reports whether the response has UNKNOWN_SERVER_ERROR, which is how Kafka reports an unexpected exception.
func (o Outcome) threw() bool { return slices.Contains(o.Codes, -1) }

// Difference is a request whose outcomes differ.
type Difference struct {
	Kafka, Kraftd Outcome
}

// String shows the request and the parts of the outcomes that differ.
func (d Difference) String() string {
	text := d.Kraftd.Request
	for _, pair := range [][2]string{{d.Kafka.Response, d.Kraftd.Response}, {d.Kafka.Changes, d.Kraftd.Changes}} {
		if a, b := pair[0], pair[1]; a != b {
			const context = 300
			same := 0
			for same < min(len(a), len(b)) && a[same] == b[same] {
				same++
			}
			from := max(0, same-context)
			text += fmt.Sprintf("\n  Kafka:  %.700s\n  kraftd: %.700s", a[from:], b[from:])
		}
	}
	return text
}

// Compare compares the outcomes of an episode and returns the first unintended difference. It also stops at an
// intended difference that leaves different metadata. If t is not nil, Compare counts the compared requests in t.
func Compare(kafka, kraftd []Outcome, t Table) *Difference {
	for i, ours := range kraftd {
		if i == len(kafka) {
			return &Difference{Kraftd: ours}
		}
		theirs := kafka[i]
		differs := theirs.Response != ours.Response || theirs.Changes != ours.Changes
		ours.Intended = cmp.Or(ours.Intended, theirs.Intended)
		snapshot := ours.API == kmsg.FetchSnapshot.Name()
		if theirs.threw() && ours.Codes != nil && !slices.Contains(ours.Codes, 0) && !ours.threw() {
			ours.Intended = kafkaThrows
			if snapshot {
				ours.Intended = snapshotErrors
			}
		}
		if code := kerr.NotController.Code; ours.follower && slices.Equal(ours.Codes, []int16{code}) && !slices.Contains(theirs.Codes, code) {
			ours.Intended = leaderOnly
		}
		t.add(theirs, ours, differs)
		switch {
		case differs && ours.Intended == "":
			return &Difference{theirs, ours}
		case theirs.Changes != ours.Changes || theirs.threw() && !snapshot:
			return nil
		}
	}
	if len(kafka) > len(kraftd) {
		return &Difference{Kafka: kafka[len(kraftd)]}
	}
	return nil
}
