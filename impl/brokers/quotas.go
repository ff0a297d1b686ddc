package brokers

import (
	"cmp"
	"maps"
	"math"
	"slices"
	"strconv"
	"strings"

	"github.com/quorate/quorate/impl/image"
	"github.com/quorate/quorate/kafka/records"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"
)

const connectionRate = "connection_creation_rate"

// quotas are the keys of client quotas (QuotaConfig).
var quotas = map[string]struct {
	ofAddress, whole bool
	most             float64
}{
	"producer_byte_rate": {whole: true, most: math.MaxInt64},
	"consumer_byte_rate": {whole: true, most: math.MaxInt64},
	"request_percentage": {most: math.MaxFloat64},
	mutationRate:         {most: math.MaxFloat64},
	connectionRate:       {ofAddress: true, whole: true, most: math.MaxInt32},
}

// entity is the user, client id or address that a quota applies to.
type entity struct{ user, client, ip entityPart }

// entityPart is one part of an entity. An empty name means the default.
type entityPart struct {
	given bool
	name  string
}

// AlterQuotas handles AlterClientQuotas (ClientQuotaControlManager.alterClientQuotas). The quotas of an entity
// change atomically.
func AlterQuotas(m *image.Image, q *kmsg.AlterClientQuotasRequest, e *Env) ([][]byte, *kmsg.AlterClientQuotasResponse) {
	d := &draft{Env: e, m: m}
	resp := q.ResponseKind().(*kmsg.AlterClientQuotasResponse)
	times := map[string]int{}
	for _, entry := range q.Entries {
		times[nameOf(partsOf(entry))]++
	}
	for _, entry := range q.Entries {
		parts := partsOf(entry)
		wrong, reported := repeated(times, "entity", nameOf(parts))
		if reported {
			continue
		}
		var out kmsg.AlterClientQuotasResponseEntry
		for _, p := range parts {
			out.Entity = append(out.Entity, kmsg.AlterClientQuotasResponseEntryEntity{Type: p.EntityType, Name: p.EntityName})
		}
		who, invalid := d.entityOf(parts)
		wrong = cmp.Or(wrong, invalid)
		if wrong == nil {
			wrong = d.limit(parts, who.ip.given, entry.Ops)
		}
		out.ErrorCode, out.ErrorMessage = wrong.fields()
		resp.Entries = append(resp.Entries, out)
	}
	if len(d.records) > MaxRecords {
		for i := range resp.Entries {
			resp.Entries[i].ErrorCode, resp.Entries[i].ErrorMessage = refusedBatch.fields()
		}
		return nil, resp
	}
	if q.ValidateOnly {
		return nil, resp
	}
	return d.records, resp
}

// partsOf returns the parts of an entity, sorted by type. If a type is repeated, the last name wins.
func partsOf(entry kmsg.AlterClientQuotasRequestEntry) (parts []records.EntityData) {
	names := map[string]*string{}
	for _, p := range entry.Entity {
		names[p.Type] = p.Name
	}
	for _, kind := range slices.Sorted(maps.Keys(names)) {
		parts = append(parts, records.EntityData{EntityType: kind, EntityName: names[kind]})
	}
	return parts
}

// nameOf returns a unique name for an entity.
func nameOf(parts []records.EntityData) string {
	var all []string
	for _, p := range parts {
		name := "<default>"
		if p.EntityName != nil {
			name = strconv.Quote(*p.EntityName)
		}
		all = append(all, p.EntityType+"="+name)
	}
	return strings.Join(all, ",")
}

// entityOf validates the parts of an entity.
func (d *draft) entityOf(parts []records.EntityData) (entity, *refusal) {
	var who entity
	places := map[string]*entityPart{"user": &who.user, "client-id": &who.client, "ip": &who.ip}
	for _, p := range parts {
		at := places[p.EntityType]
		switch {
		case at == nil:
			return entity{}, refused(kerr.InvalidRequest, "entity type %q: want user, client-id or ip", p.EntityType)
		case p.EntityName == nil:
		case *p.EntityName == "":
			return entity{}, refused(kerr.InvalidRequest, "the name of the %s is empty", p.EntityType)
		case unreadable(*p.EntityName):
			return entity{}, refusedText
		default:
			at.name = *p.EntityName
		}
		at.given = true
	}
	if who.ip.given == (who.user.given || who.client.given) {
		return entity{}, refused(kerr.InvalidRequest, "a quota entity must be a user, a client-id, a user with a client-id, or an ip")
	}
	addr, ok := parseAddress(who.ip.name)
	isHostName := who.ip.name != "" && (!ok || addr.Zone() != "")
	// Kafka's controller accepts a name that it can resolve. Such a quota can still be changed and removed.
	if isHostName && d.m.Replaced(&records.ClientQuotaRecord{Entity: parts, Key: connectionRate}) == nil {
		return entity{}, refused(kerr.InvalidRequest, "%q is not an IP address, and the controllers do not look up host names", who.ip.name)
	}
	return who, nil
}

// limit writes the changed quotas of an entity, or returns why they are invalid.
func (d *draft) limit(of []records.EntityData, address bool, ops []kmsg.AlterClientQuotasRequestEntryOp) *refusal {
	var all []records.Record
	seen := map[string]bool{}
	for _, op := range ops {
		r := &records.ClientQuotaRecord{Entity: of, Key: op.Key, Remove: op.Remove}
		was, _ := d.m.Replaced(r).(*records.ClientQuotaRecord)
		switch quota, known := quotas[op.Key]; {
		case seen[op.Key]:
			return refused(kerr.InvalidRequest, "quota %s is specified twice", op.Key)
		case op.Remove:
			if was != nil {
				all = append(all, r)
			}
		case !known || quota.ofAddress != address:
			return refused(kerr.InvalidRequest, "quota %q is not valid for this entity type", op.Key)
		case !(op.Value > 0 && op.Value <= quota.most):
			return refused(kerr.InvalidRequest, "%s is %v: want more than 0, and at most %v", op.Key, op.Value, quota.most)
		case quota.whole && math.Mod(op.Value, 1) > 1e-6:
			return refused(kerr.InvalidRequest, "%s is %v: want a whole number", op.Key, op.Value)
		case was == nil || was.Value != op.Value:
			r.Value = op.Value
			all = append(all, r)
		}
		seen[op.Key] = true
	}
	d.write(all...)
	return nil
}
