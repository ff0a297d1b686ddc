package metadatalog

import (
	"crypto/sha256"
	"fmt"
	"slices"
	"strings"

	"github.com/quorate/quorate/kafka/records"
)

// contents are the objects that users created, as of the end of a copy.
type contents map[object]item

type object struct{ kind, id string }

// item has the name of an object and a digest of its value, which may be a secret.
type item struct {
	name   string
	digest [sha256.Size]byte
}

// Kinds of objects, in the order of reports.
var kinds = []string{"topic", "ACL", "setting", "credential", "quota"}

// apply applies an encoded record.
func (c contents) apply(value []byte) {
	if len(value) < 2 || uint64(value[1]) == new(records.PartitionChangeRecord).Type() { // skip the most frequent record type
		return
	}
	set := func(kind, id, name string, present bool) {
		if present {
			c[object{kind, id}] = item{name, sha256.Sum256(value)}
		} else {
			delete(c, object{kind, id})
		}
	}
	record, _, _ := records.Decode(value) // validation reports unknown records
	switch r := record.(type) {
	case *records.TopicRecord:
		set("topic", r.TopicID.String(), r.Name, true)
	case *records.RemoveTopicRecord:
		set("topic", r.TopicID.String(), "", false)
	case *records.AccessControlEntryRecord:
		set("ACL", r.ID.String(), r.Principal+" on "+r.ResourceName, true)
	case *records.RemoveAccessControlEntryRecord:
		set("ACL", r.ID.String(), "", false)
	case *records.ConfigRecord:
		set("setting", fmt.Sprint(r.ResourceType, r.ResourceName, "/", r.Name), strings.TrimSuffix(r.Name+" of "+r.ResourceName, " of "), r.Value != nil)
	case *records.UserScramCredentialRecord:
		set("credential", fmt.Sprint(r.Mechanism, r.Name), r.Name, true)
	case *records.RemoveUserScramCredentialRecord:
		set("credential", fmt.Sprint(r.Mechanism, r.Name), "", false)
	case *records.ClientQuotaRecord:
		id := r.Key
		for _, e := range r.Entity {
			if id += " " + e.EntityType; e.EntityName != nil {
				id += "=" + *e.EntityName
			}
		}
		set("quota", id, id, !r.Remove)
	}
}

// without describes the objects that other lacks or has with another value, such as
// "the topics a and b; 12 ACLs (…)". It returns "" if there are none.
func (c contents) without(other contents) string {
	const maxNames = 10
	names := map[string][]string{}
	for o, is := range c {
		if other[o] != is {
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
