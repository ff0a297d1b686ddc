package image

import (
	"bytes"
	"cmp"
	"iter"
	"math"
	"strings"

	"github.com/quorate/quorate/kafka/records"
)

type acl = records.AccessControlEntryRecord

// ACLKey selects ACLs by a prefix of the fields of an index.
type ACLKey uint8

// These keys name the fields that must be equal.
const (
	// ByName selects by pattern type and resource name, and ByPattern also by resource type.
	ByName ACLKey = iota
	ByPattern
	// ByPrincipal selects by principal. The next two keys add the fields of ByName and ByPattern.
	ByPrincipal
	ByPrincipalAndName
	ByPrincipalAndPattern
	// ByContent selects by all fields except the id.
	ByContent
	ByHost
	ByResourceType
)

// aclField compares one field of two ACLs.
type aclField func(a, b *acl) int

func aclPatternType(a, b *acl) int  { return cmp.Compare(a.PatternType, b.PatternType) }
func aclName(a, b *acl) int         { return strings.Compare(a.ResourceName, b.ResourceName) }
func aclResourceType(a, b *acl) int { return cmp.Compare(a.ResourceType, b.ResourceType) }
func aclPrincipal(a, b *acl) int    { return strings.Compare(a.Principal, b.Principal) }
func aclHost(a, b *acl) int         { return strings.Compare(a.Host, b.Host) }
func aclOperation(a, b *acl) int    { return cmp.Compare(a.Operation, b.Operation) }
func aclPermission(a, b *acl) int   { return cmp.Compare(a.PermissionType, b.PermissionType) }

// aclOrders lists the fields by which each index is sorted. The id breaks ties.
var aclOrders = [...][]aclField{
	{aclPatternType, aclName, aclResourceType},
	{aclPrincipal, aclPatternType, aclName, aclResourceType, aclHost, aclOperation, aclPermission},
	{aclHost},
	{aclResourceType},
}

// aclKeys maps each key to its index, and to the number of that index's fields that it uses.
var aclKeys = [...]struct{ index, fields int }{
	ByName: {0, 2}, ByPattern: {0, 3}, ByPrincipal: {1, 1}, ByPrincipalAndName: {1, 3}, ByPrincipalAndPattern: {1, 4},
	ByContent: {1, 7}, ByHost: {2, 1}, ByResourceType: {3, 1},
}

func compareACLs(fields []aclField, a, b *acl) int {
	for _, field := range fields {
		if c := field(a, b); c != 0 {
			return c
		}
	}
	return 0
}

// aclIndexes holds every ACL in each of aclOrders.
type aclIndexes [len(aclOrders)]sortedSet[*acl]

func newACLIndexes() (all aclIndexes) {
	for i, fields := range aclOrders {
		all[i] = newSortedSet(smallDegree, func(a, b *acl) bool {
			if c := compareACLs(fields, a, b); c != 0 {
				return c < 0
			}
			return bytes.Compare(a.ID[:], b.ID[:]) < 0
		})
	}
	return all
}

func (all aclIndexes) copy() aclIndexes {
	for i := range all {
		all[i] = all[i].Copy()
	}
	return all
}

// replace updates the indexes when a stored record is replaced or removed. Either record may be nil, or no ACL.
func (all *aclIndexes) replace(was, is records.Record) {
	for _, index := range all {
		if a, ok := was.(*acl); ok {
			index.Delete(a)
		}
		if a, ok := is.(*acl); ok {
			index.Set(a)
		}
	}
}

// ACLsLike returns the ACLs that equal an example in the fields of a key.
func (m *Image) ACLsLike(key ACLKey, example records.AccessControlEntryRecord) iter.Seq[*records.AccessControlEntryRecord] {
	k := aclKeys[key]
	fields := aclOrders[k.index][:k.fields]
	first := &acl{ResourceType: math.MinInt8, PatternType: math.MinInt8, Operation: math.MinInt8, PermissionType: math.MinInt8}
	switch key {
	case ByContent:
		*first = example
		first.ID = records.UUID{}
	case ByPattern, ByPrincipalAndPattern, ByResourceType:
		first.ResourceType = example.ResourceType
		fallthrough
	case ByName, ByPrincipalAndName:
		first.PatternType, first.ResourceName = example.PatternType, example.ResourceName
		fallthrough
	case ByPrincipal:
		first.Principal = example.Principal
	case ByHost:
		first.Host = example.Host
	}
	return func(yield func(*acl) bool) {
		m.acls[k.index].Ascend(first, func(a *acl) bool { return compareACLs(fields, a, first) == 0 && yield(a) })
	}
}

// ACLPrefixes returns each prefix of name that is the resource name of an ACL with the given pattern type, longest
// first. Each lookup shortens the name, and usually one or two suffice.
func (m *Image) ACLPrefixes(patternType int8, name string) iter.Seq[string] {
	return func(yield func(string) bool) {
		for rest := name; ; {
			// The next possible name sorts after every ACL that is named rest.
			var found *acl
			m.acls[0].Descend(&acl{PatternType: patternType, ResourceName: rest + "\x00", ResourceType: math.MinInt8}, func(a *acl) bool {
				if a.PatternType == patternType && a.ResourceName <= rest {
					found = a
				}
				return found == nil && a.PatternType == patternType
			})
			if found == nil {
				return
			}
			common := 0
			for common < min(len(rest), len(found.ResourceName)) && rest[common] == found.ResourceName[common] {
				common++
			}
			if common == len(found.ResourceName) {
				if !yield(found.ResourceName) || common == 0 {
					return
				}
				common--
			}
			rest = rest[:common]
		}
	}
}
