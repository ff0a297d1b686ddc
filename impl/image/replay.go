package image

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/quorate/quorate/impl/configdef"
	"github.com/quorate/quorate/kafka/records"
)

// Replay applies a record at an offset. Except for partition records, it keeps the record, which the caller must
// not modify afterwards. It returns an error, and changes nothing, for a record that no controller would write in
// this state.
func (m *Image) Replay(r records.Record, offset int64) error {
	if m.affectsElections(r) {
		m.elections = newRevision()
	}
	switch r := r.(type) {
	case *records.FeatureLevelRecord:
		m.Features[r.Name] = r.FeatureLevel
		if r.FeatureLevel == 0 {
			delete(m.Features, r.Name)
		}
	case *records.RegisterControllerRecord:
		m.Controllers[r.ControllerID] = r
	case *records.UnregisterControllerRecord:
		delete(m.Controllers, r.ControllerID)
	case *records.RegisterBrokerRecord:
		m.setBroker(r.BrokerID, &Broker{*r, offset})
	case *records.UnregisterBrokerRecord:
		if m.Brokers[r.BrokerID] == nil {
			return errUnknown(r, r.BrokerID)
		}
		m.setBroker(r.BrokerID, nil)
	case *records.FenceBrokerRecord:
		return m.changeBroker(r, r.ID, func(b *Broker) { b.Fenced = true })
	case *records.UnfenceBrokerRecord:
		return m.changeBroker(r, r.ID, func(b *Broker) { b.Fenced = false })
	case *records.BrokerRegistrationChangeRecord:
		return m.changeBroker(r, r.BrokerID, func(b *Broker) {
			if r.Fenced != 0 {
				b.Fenced = r.Fenced > 0
			}
			if r.InControlledShutdown != 0 {
				b.InControlledShutdown = r.InControlledShutdown > 0
			}
			if len(r.LogDirs) > 0 {
				b.LogDirs = r.LogDirs
			}
			if r.CordonedLogDirs != nil {
				b.CordonedLogDirs = r.CordonedLogDirs
			}
		})
	case *records.TopicRecord:
		if t := m.Topic(r.Name); t != nil {
			return fmt.Errorf("TopicRecord of %s: the topic already exists with id %s", r.Name, t.TopicID)
		}
		if t := m.TopicOf(r.TopicID); t != nil {
			return fmt.Errorf("TopicRecord of %s: id %s already belongs to %s", r.Name, r.TopicID, t.Name)
		}
		m.names.Set(r.Name, r)
		m.topics.Set(r)
		if strings.ContainsAny(r.Name, "._") {
			m.similar.Set(r)
		}
	case *records.RemoveTopicRecord:
		return m.removeTopic(r)
	case *records.PartitionRecord:
		if (m.last == nil || m.last.topic != r.TopicID) && m.TopicOf(r.TopicID) == nil {
			return errUnknown(r, r.TopicID)
		}
		return m.put(r)
	case *records.PartitionChangeRecord:
		var n records.PartitionRecord
		if !m.changing(r.TopicID, r.PartitionID).read(r.PartitionID, &n) {
			return errUnknown(r, fmt.Sprint(r.TopicID, "-", r.PartitionID))
		}
		was := n
		merge(&n, r)
		if err := m.put(&n); err != nil {
			return err
		}
		m.Elections.count(&was, &n)
	case *records.ClearElrRecord:
		return m.clearELR(r)
	case *records.ConfigRecord:
		if r.ResourceType == configdef.Broker {
			m.defaults = newRevision()
		}
		if r.Value == nil {
			m.configs.Delete(r)
		} else {
			m.configs.Set(r)
		}
	case *records.NoOpRecord, *records.ZkMigrationStateRecord:
	default:
		if name, gone := otherName(r); gone {
			was, _ := m.others.Delete(name)
			m.acls.replace(was, nil)
		} else {
			was, _ := m.others.Set(name, r)
			m.acls.replace(was, r)
		}
	}
	return nil
}

// setBroker stores a broker, or removes it if b is nil.
func (m *Image) setBroker(id int32, b *Broker) {
	if !m.ownsBrokers {
		m.Brokers, m.ownsBrokers = maps.Clone(m.Brokers), true
	}
	m.countRelease(m.Brokers[id], -1)
	m.countRelease(b, 1)
	m.Brokers[id], m.brokers = b, newRevision()
	if b == nil {
		delete(m.Brokers, id)
	}
}

// changeBroker replaces a broker by a modified copy.
func (m *Image) changeBroker(r records.Record, id int32, change func(*Broker)) error {
	b := m.Brokers[id]
	if b == nil {
		return errUnknown(r, id)
	}
	changed := *b
	change(&changed)
	m.setBroker(id, &changed)
	return nil
}

func (m *Image) removeTopic(r *records.RemoveTopicRecord) error {
	t := m.TopicOf(r.TopicID)
	if t == nil {
		return errUnknown(r, r.TopicID)
	}
	for _, g := range m.pages.remove(r.TopicID, m.owner) {
		m.unindex(g)
	}
	m.last, m.recent = nil, extent{}
	var configs []string
	for name := range m.Configs(configdef.Topic, t.Name) {
		configs = append(configs, name)
	}
	for _, name := range configs {
		m.configs.Delete(&records.ConfigRecord{ResourceType: configdef.Topic, ResourceName: t.Name, Name: name})
	}
	m.topics.Delete(t)
	m.similar.Delete(t)
	m.names.Delete(t.Name)
	return nil
}

func (m *Image) clearELR(r *records.ClearElrRecord) error {
	all := m.PartitionsIn(WithELR)
	if r.TopicName != "" {
		t := m.Topic(r.TopicName)
		if t == nil {
			return errUnknown(r, r.TopicName)
		}
		all = m.PartitionsOf(t.TopicID)
	}
	var with []*records.PartitionRecord
	for p := range all {
		if len(p.EligibleLeaderReplicas)+len(p.LastKnownElr) > 0 {
			with = append(with, Changed(p, &records.PartitionChangeRecord{
				Leader: NoChange, LeaderRecoveryState: -1, EligibleLeaderReplicas: []int32{}, LastKnownElr: []int32{},
			}))
		}
	}
	for _, p := range with {
		if err := m.put(p); err != nil {
			return err
		}
	}
	return nil
}

// These are the special leader ids (LeaderConstants). NoChange in a change record keeps the leader, and NoLeader
// marks a partition without a leader.
const (
	NoChange = -2
	NoLeader = -1
)

// Changed returns a partition with a change applied (PartitionRegistration.merge).
func Changed(p *records.PartitionRecord, r *records.PartitionChangeRecord) *records.PartitionRecord {
	n := *p
	merge(&n, r)
	return &n
}

func merge(n *records.PartitionRecord, r *records.PartitionChangeRecord) {
	n.PartitionEpoch++
	set(&n.Replicas, r.Replicas)
	set(&n.Isr, r.Isr)
	set(&n.AddingReplicas, r.AddingReplicas)
	set(&n.RemovingReplicas, r.RemovingReplicas)
	set(&n.EligibleLeaderReplicas, r.EligibleLeaderReplicas)
	set(&n.LastKnownElr, r.LastKnownElr)
	set(&n.Directories, r.Directories)
	if r.Leader != NoChange {
		n.Leader = r.Leader
		n.LeaderEpoch++
	}
	if r.LeaderRecoveryState >= 0 {
		n.LeaderRecoveryState = r.LeaderRecoveryState
	}
}

// set applies one list of a change record. A nil list means no change.
func set[T any](of *[]T, list []T) {
	if list != nil {
		*of = list
	}
}

// kindOf returns the prefix of the names of a record type.
func kindOf(r records.Record) string { return fmt.Sprintf("%02d ", r.Type()) }

// nameOf returns the name under which a record is stored.
func nameOf(r records.Record) string { name, _ := otherName(r); return name }

// otherName returns the name of the entity that a record describes, and whether the record removes that entity. A
// later record with the same name replaces an earlier one.
func otherName(r records.Record) (name string, gone bool) {
	kind := kindOf(r)
	switch r := r.(type) {
	case *records.AccessControlEntryRecord:
		return kind + r.ID.String(), false
	case *records.RemoveAccessControlEntryRecord:
		return kindOf(new(records.AccessControlEntryRecord)) + r.ID.String(), true
	case *records.UserScramCredentialRecord:
		return fmt.Sprintf("%s%d %s", kind, r.Mechanism, r.Name), false
	case *records.RemoveUserScramCredentialRecord:
		return fmt.Sprintf("%s%d %s", kindOf(new(records.UserScramCredentialRecord)), r.Mechanism, r.Name), true
	case *records.DelegationTokenRecord:
		return kind + r.TokenID, false
	case *records.RemoveDelegationTokenRecord:
		return kindOf(new(records.DelegationTokenRecord)) + r.TokenID, true
	case *records.ClientQuotaRecord:
		var of []string // the order of the parts must not matter
		for _, e := range r.Entity {
			name := "by default"
			if e.EntityName != nil {
				name = fmt.Sprintf("%q", *e.EntityName)
			}
			of = append(of, e.EntityType+" "+name)
		}
		slices.Sort(of)
		return kind + strings.Join(of, ", ") + ": " + r.Key, r.Remove
	}
	return kind, false // a cluster has only one such record
}
