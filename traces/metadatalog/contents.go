package metadatalog

// This file lists what users have created in a cluster.

import (
	"crypto/sha256"
	"fmt"
	"slices"
	"strings"

	"github.com/quorate/quorate/kafka/records"
)

// contents are the objects that users created, as of the end of a copy.
type contents struct {
	items map[object]item
	// topicKeys holds the names of all settings that a topic has had.
	topicKeys map[string]bool
}

func newContents() *contents { return &contents{map[object]item{}, map[string]bool{}} }

type object struct{ kind, id string }

// item has the name of an object and a digest of its value, which may be a secret.
type item struct {
	name   string
	digest [sha256.Size]byte
}

// Kinds of objects, in the order of reports.
var kinds = []string{"topic", "ACL", "setting", "credential", "quota", "partition", "broker", "feature"}

// set stores an object, or removes it if value is nil.
func (c *contents) set(kind, id, name string, value []byte) {
	if value == nil {
		delete(c.items, object{kind, id})
	} else {
		c.items[object{kind, id}] = item{name: name, digest: sha256.Sum256(value)}
	}
}

// apply applies an encoded record.
func (c *contents) apply(value []byte) {
	if len(value) < 2 || uint64(value[1]) == new(records.PartitionChangeRecord).Type() { // skip the most frequent record type
		return
	}
	set := func(kind, id, name string, present bool) {
		if present {
			c.set(kind, id, name, value)
		} else {
			c.set(kind, id, name, nil)
		}
	}
	record, _, _ := records.Decode(value) // validation reports unknown records
	switch r := records.Canonical(record).(type) {
	case *records.TopicRecord:
		set("topic", r.TopicID.String(), r.Name, true)
	case *records.RemoveTopicRecord:
		c.removeTopic(r.TopicID)
	case *records.AccessControlEntryRecord:
		set("ACL", r.ID.String(), r.Principal+" on "+r.ResourceName, true)
	case *records.RemoveAccessControlEntryRecord:
		set("ACL", r.ID.String(), "", false)
	case *records.ConfigRecord:
		id := settingID(r.ResourceType, r.ResourceName, r.Name)
		set("setting", id, strings.TrimSuffix(r.Name+" of "+r.ResourceName, " of "), r.Value != nil)
		if r.ResourceType == topicResource {
			c.topicKeys[r.Name] = true
		}
	case *records.UserScramCredentialRecord:
		set("credential", fmt.Sprint(r.Mechanism, r.Name), r.Name, true)
	case *records.RemoveUserScramCredentialRecord:
		set("credential", fmt.Sprint(r.Mechanism, r.Name), "", false)
	case *records.ClientQuotaRecord:
		id, value := r.Key, fmt.Append(nil, r.Value)
		for _, e := range r.Entity {
			id += " " + e.EntityType
			if e.EntityName != nil {
				id += "=" + *e.EntityName
			}
		}
		if r.Remove {
			value = nil
		}
		c.set("quota", id, id, value)
	}
}

// without describes the objects that other lacks or has with another value, such as
// "the topics a and b; 12 ACLs (…)". It returns "" if there are none.
func (c *contents) without(other *contents) string {
	const maxNames = 10
	names := map[string][]string{}
	for o, is := range c.items {
		if other.items[o] != is {
			names[o.kind] = append(names[o.kind], is.name)
		}
	}
	var parts []string
	for _, kind := range kinds {
		list := names[kind]
		slices.Sort(list)
		switch n := len(list); {
		case n == 1:
			parts = append(parts, fmt.Sprintf("the %s %s", kind, list[0]))
		case n > maxNames:
			parts = append(parts, fmt.Sprintf("%d %ss (%s, …)", n, kind, strings.Join(list[:maxNames], ", ")))
		case n > 1:
			parts = append(parts, fmt.Sprintf("the %ss %s", kind, strings.Join(list, ", ")))
		}
	}
	return strings.Join(parts, "; ")
}

const topicResource = 2

func settingID(kind int8, resource, name string) string { return fmt.Sprint(kind, resource, "/", name) }

// removeTopic removes a topic and its settings, for which Kafka writes no records.
func (c *contents) removeTopic(id records.UUID) {
	name := c.items[object{"topic", id.String()}].name
	c.set("topic", id.String(), "", nil)
	for key := range c.topicKeys {
		c.set("setting", settingID(topicResource, name, key), "", nil)
	}
}
