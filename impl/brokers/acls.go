package brokers

import (
	"iter"
	"slices"
	"strings"

	"github.com/quorate/quorate/impl/image"
	"github.com/quorate/quorate/impl/metadata"
	"github.com/quorate/quorate/kafka/records"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// acl allows or denies one operation on some resources, for a principal at a host.
type acl struct {
	pattern
	principal, host string
	operation       kmsg.ACLOperation
	permission      kmsg.ACLPermissionType
}

// lastOperation is the highest ACL operation that Kafka 4.4 defines: TWO_PHASE_COMMIT.
const lastOperation kmsg.ACLOperation = 15

func aclOf(r *records.AccessControlEntryRecord) acl {
	of := pattern{kmsg.ACLResourceType(r.ResourceType), kmsg.ACLResourcePatternType(r.PatternType), r.ResourceName}
	return acl{of, r.Principal, r.Host, kmsg.ACLOperation(r.Operation), kmsg.ACLPermissionType(r.PermissionType)}
}

// CreateACLs handles CreateAcls (AclControlManager.createAcls). An existing ACL is not written again, because
// Kafka's controller exits when the second of two equal ACLs is removed.
func CreateACLs(m *image.Image, q *kmsg.CreateACLsRequest, e *Env) ([][]byte, *kmsg.CreateACLsResponse) {
	d := &draft{Env: e, m: m}
	resp := q.ResponseKind().(*kmsg.CreateACLsResponse)
	created := map[acl]bool{}
	tooMany := refuseCount(len(q.Creations), "ACLs")
	for _, c := range q.Creations {
		a := acl{pattern{c.ResourceType, c.ResourcePatternType, c.ResourceName}, c.Principal, c.Host, c.Operation, c.PermissionType}
		wrong := tooMany
		if wrong == nil {
			wrong = a.refuse(m.Version())
		}
		r := records.AccessControlEntryRecord{
			ResourceType: int8(a.kind), ResourceName: a.name, PatternType: int8(a.how),
			Principal: a.principal, Host: a.host, Operation: int8(a.operation), PermissionType: int8(a.permission),
		}
		if wrong == nil && !created[a] && !exists(m.ACLsLike(image.ByContent, r)) {
			created[a], r.ID = true, d.newID()
			d.write(&r)
		}
		var out kmsg.CreateACLsResponseResult
		out.ErrorCode, out.ErrorMessage = wrong.fields()
		resp.Results = append(resp.Results, out)
	}
	return d.records, resp
}

// refuse returns why the ACL is invalid, or nil.
func (a acl) refuse(version metadata.Version) *refusal {
	switch {
	case a.kind <= kmsg.ACLResourceTypeAny || a.kind > kmsg.ACLResourceTypeUser:
		return refused(kerr.InvalidRequest, "an ACL cannot have the resource type %s", a.kind)
	case a.how != kmsg.ACLResourcePatternTypeLiteral && a.how != kmsg.ACLResourcePatternTypePrefixed:
		return refused(kerr.InvalidRequest, "pattern type %s: want LITERAL or PREFIXED", a.how)
	case a.operation <= kmsg.ACLOperationAny || a.operation > lastOperation:
		return refused(kerr.InvalidRequest, "an ACL cannot have the operation %s", a.operation)
	case a.permission != kmsg.ACLPermissionTypeAllow && a.permission != kmsg.ACLPermissionTypeDeny:
		return refused(kerr.InvalidRequest, "permission type %s: want ALLOW or DENY", a.permission)
	case a.name == "" || a.host == "":
		return refused(kerr.InvalidRequest, "an ACL needs a resource name and a host; use * to match all")
	case unreadable(a.name, a.principal, a.host):
		return refusedText
	case a.kind == kmsg.ACLResourceTypeCluster && a.name != clusterName:
		return refused(kerr.InvalidRequest, "the cluster resource in an ACL must be named %s, not %q", clusterName, a.name)
	case !strings.Contains(a.principal, ":"):
		return refused(kerr.InvalidRequest, "principal %q: want a type and a name, such as User:alice", a.principal)
	case !strings.Contains(a.host, "/"):
		return nil
	case version < hasBlocks:
		return refused(kerr.UnsupportedVersion, "host %q: CIDR blocks require metadata.version %s", a.host, hasBlocks)
	}
	if _, ok := parseBlock(a.host); !ok {
		return refused(kerr.InvalidRequest, "host %q is not a CIDR block such as 10.0.0.0/8", a.host)
	}
	return nil
}

// filter selects ACLs. A field that is nil or ANY matches everything (AclBindingFilter).
type filter kmsg.DeleteACLsRequestFilter

func (f *filter) refuse() *refusal {
	if f.ResourceType < kmsg.ACLResourceTypeAny || f.ResourceType > kmsg.ACLResourceTypeUser ||
		f.ResourcePatternType < kmsg.ACLResourcePatternTypeAny || f.ResourcePatternType > kmsg.ACLResourcePatternTypePrefixed ||
		f.Operation < kmsg.ACLOperationAny || f.Operation > lastOperation ||
		f.PermissionType < kmsg.ACLPermissionTypeAny || f.PermissionType > kmsg.ACLPermissionTypeAllow {
		return refused(kerr.InvalidRequest, "the filter has an unknown type or operation")
	}
	return nil
}

func (f *filter) selects(a acl) bool {
	return f.names(a.pattern) &&
		(f.ResourceType == kmsg.ACLResourceTypeAny || f.ResourceType == a.kind) &&
		(f.Principal == nil || *f.Principal == a.principal) && (f.Host == nil || *f.Host == a.host) &&
		(f.Operation == kmsg.ACLOperationAny || f.Operation == a.operation) &&
		(f.PermissionType == kmsg.ACLPermissionTypeAny || f.PermissionType == a.permission)
}

// names reports whether the filter's name equals the pattern's or, with MATCH, is a resource that the pattern
// covers.
func (f *filter) names(p pattern) bool {
	same := f.ResourceName == nil || *f.ResourceName == p.name
	switch {
	case f.ResourcePatternType != kmsg.ACLResourcePatternTypeMatch:
		return same && (f.ResourcePatternType == kmsg.ACLResourcePatternTypeAny || f.ResourcePatternType == p.how)
	case p.how == kmsg.ACLResourcePatternTypePrefixed:
		return same || strings.HasPrefix(*f.ResourceName, p.name)
	}
	return same || p.name == wildcard
}

// candidates returns some ACLs, including all that the filter selects, from the index that suits it best.
func (f *filter) candidates(m *image.Image) []iter.Seq[*records.AccessControlEntryRecord] {
	example, key := records.AccessControlEntryRecord{ResourceType: int8(f.ResourceType)}, image.ByName
	if f.Principal != nil {
		example.Principal, key = *f.Principal, image.ByPrincipalAndName
	}
	var all []iter.Seq[*records.AccessControlEntryRecord]
	switch {
	case f.ResourceName != nil:
		for how, name := range patternsOf(m, *f.ResourceName) {
			example.PatternType, example.ResourceName = int8(how), name
			if f.names(pattern{how: how, name: name}) {
				all = append(all, m.ACLsLike(key, example))
			}
		}
		return all
	case f.Principal != nil:
		key = image.ByPrincipal
	case f.Host != nil:
		example.Host, key = *f.Host, image.ByHost
	case f.ResourceType != kmsg.ACLResourceTypeAny:
		key = image.ByResourceType
	default:
		return append(all, m.ACLs())
	}
	return append(all, m.ACLsLike(key, example))
}

// selected returns the ACLs that the filter selects, ordered by id.
func (f *filter) selected(m *image.Image) (all []*records.AccessControlEntryRecord) {
	for _, some := range f.candidates(m) {
		for r := range some {
			if f.selects(aclOf(r)) {
				all = append(all, r)
			}
		}
	}
	slices.SortFunc(all, func(a, b *records.AccessControlEntryRecord) int { return compareIDs(a.ID, b.ID) })
	return all
}

// DeleteACLs handles DeleteAcls (AclControlManager.deleteAcls).
func DeleteACLs(m *image.Image, q *kmsg.DeleteACLsRequest, e *Env) ([][]byte, *kmsg.DeleteACLsResponse) {
	d := &draft{Env: e, m: m}
	resp := q.ResponseKind().(*kmsg.DeleteACLsResponse)
	resp.Results = make([]kmsg.DeleteACLsResponseResult, len(q.Filters))
	removed := map[records.UUID]bool{}
	unmatched := map[string]bool{} // a repeated filter without a match must not repeat a long search
	found, tooMany := 0, refuseCount(len(q.Filters), "filters")
	for i := 0; i < len(q.Filters) && tooMany == nil; i++ {
		f, out := (*filter)(&q.Filters[i]), &resp.Results[i]
		key := string((&kmsg.DeleteACLsRequest{Version: 1, Filters: q.Filters[i : i+1]}).AppendTo(nil))
		out.ErrorCode, out.ErrorMessage = f.refuse().fields()
		if out.ErrorCode != 0 || unmatched[key] {
			continue
		}
		for _, r := range f.selected(m) {
			a := aclOf(r)
			out.MatchingACLs = append(out.MatchingACLs, kmsg.DeleteACLsResponseResultMatchingACL{
				ResourceType: a.kind, ResourceName: a.name, ResourcePatternType: a.how,
				Principal: a.principal, Host: a.host, Operation: a.operation, PermissionType: a.permission,
			})
			if !removed[r.ID] {
				removed[r.ID] = true
				d.write(&records.RemoveAccessControlEntryRecord{ID: r.ID})
			}
		}
		found, unmatched[key] = found+len(out.MatchingACLs), out.MatchingACLs == nil
		tooMany = refuseCount(found, "ACLs")
	}
	if tooMany == nil {
		return d.records, resp
	}
	clear(resp.Results)
	for i := range resp.Results {
		resp.Results[i].ErrorCode, resp.Results[i].ErrorMessage = tooMany.fields()
	}
	return nil, resp
}

// DescribeACLs handles DescribeAcls. Brokers do not forward this request.
func DescribeACLs(m *image.Image, q *kmsg.DescribeACLsRequest, _ *Env) ([][]byte, *kmsg.DescribeACLsResponse) {
	resp := q.ResponseKind().(*kmsg.DescribeACLsResponse)
	f := filter{
		ResourceType: q.ResourceType, ResourceName: q.ResourceName, ResourcePatternType: q.ResourcePatternType,
		Principal: q.Principal, Host: q.Host, Operation: q.Operation, PermissionType: q.PermissionType,
	}
	resp.ErrorCode, resp.ErrorMessage = f.refuse().fields()
	if resp.ErrorCode != 0 {
		return nil, resp
	}
	places := map[pattern]int{}
	for _, record := range f.selected(m) {
		a := aclOf(record)
		if _, ok := places[a.pattern]; !ok {
			places[a.pattern] = len(resp.Resources)
			resp.Resources = append(resp.Resources, kmsg.DescribeACLsResponseResource{ResourceType: a.kind, ResourceName: a.name, ResourcePatternType: a.how})
		}
		r := &resp.Resources[places[a.pattern]]
		r.ACLs = append(r.ACLs, kmsg.DescribeACLsResponseResourceACL{Principal: a.principal, Host: a.host, Operation: a.operation, PermissionType: a.permission})
	}
	return nil, resp
}
