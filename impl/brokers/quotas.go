package brokers

import (
	"math"
	"net/netip"

	"github.com/quorate/quorate/impl/image"
	"github.com/quorate/quorate/kafka/records"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// quotas are the keys of client quotas (QuotaConfig).
var quotas = map[string]struct {
	ofAddress, whole bool
	most             float64
}{
	"producer_byte_rate":       {whole: true, most: math.MaxInt64},
	"consumer_byte_rate":       {whole: true, most: math.MaxInt64},
	"request_percentage":       {most: math.MaxFloat64},
	mutationRate:               {most: math.MaxFloat64},
	"connection_creation_rate": {ofAddress: true, whole: true, most: math.MaxInt32},
}

// entity is whom quotas are for.
type entity struct{ user, client, ip party }

// party is a part of an entity. Without a name it is the default one.
type party struct {
	given bool
	name  string
}

// AlterQuotas answers AlterClientQuotas (ClientQuotaControlManager.alterClientQuotas). The quotas of an
// entity change together or not at all.
func AlterQuotas(m *image.Image, q *kmsg.AlterClientQuotasRequest, e *Env) ([][]byte, *kmsg.AlterClientQuotasResponse) {
	d := &draft{Env: e, m: m}
	resp := q.ResponseKind().(*kmsg.AlterClientQuotasResponse)
	times, total := map[entity]int{}, 0
	for _, entry := range q.Entries {
		who, _ := entityOf(entry.Entity)
		times[who]++
		total += len(entry.Ops)
	}
	tooMany := refuseCount(total, "quotas")
	for _, entry := range q.Entries {
		var out kmsg.AlterClientQuotasResponseEntry
		var parts []records.EntityData
		for _, p := range entry.Entity {
			out.Entity = append(out.Entity, kmsg.AlterClientQuotasResponseEntryEntity{Type: p.Type, Name: p.Name})
			parts = append(parts, records.EntityData{EntityType: p.Type, EntityName: p.Name})
		}
		who, wrong := entityOf(entry.Entity)
		switch {
		case wrong != nil:
		case tooMany != nil:
			wrong = tooMany
		case times[who] > 1:
			wrong = refused(kerr.InvalidRequest, "the entity is named %d times", times[who])
		default:
			wrong = d.limit(parts, who.ip.given, entry.Ops)
		}
		out.ErrorCode, out.ErrorMessage = wrong.fields()
		resp.Entries = append(resp.Entries, out)
	}
	if q.ValidateOnly {
		return nil, resp
	}
	return d.records, resp
}

// entityOf is the entity of a request, or why there is none.
func entityOf(parts []kmsg.AlterClientQuotasRequestEntryEntity) (entity, *refusal) {
	var who entity
	places := map[string]*party{"user": &who.user, "client-id": &who.client, "ip": &who.ip}
	for _, p := range parts {
		at := places[p.Type]
		switch {
		case at == nil || at.given:
			return entity{}, refused(kerr.InvalidRequest, "entity type %q: want user, client-id or ip, each once at most", p.Type)
		case p.Name == nil:
		case *p.Name == "":
			return entity{}, refused(kerr.InvalidRequest, "the name of the %s is empty", p.Type)
		case unreadable(*p.Name):
			return entity{}, refusedText
		default:
			at.name = *p.Name
		}
		at.given = true
	}
	if who.ip.given == (who.user.given || who.client.given) {
		return entity{}, refused(kerr.InvalidRequest, "an entity is a user, a client-id, both, or an ip")
	}
	if addr, err := netip.ParseAddr(who.ip.name); who.ip.name != "" && (err != nil || addr.Zone() != "") {
		return entity{}, refused(kerr.InvalidRequest, "%q is no IP address, and the controllers look up no names", who.ip.name)
	}
	return who, nil
}

// limit writes the quotas of an entity that change, or says why they cannot be.
func (d *draft) limit(of []records.EntityData, address bool, ops []kmsg.AlterClientQuotasRequestEntryOp) *refusal {
	var all []records.Record
	seen := map[string]bool{}
	for _, op := range ops {
		r := &records.ClientQuotaRecord{Entity: of, Key: op.Key, Remove: op.Remove}
		was, _ := d.m.Replaced(r).(*records.ClientQuotaRecord)
		switch quota, known := quotas[op.Key]; {
		case seen[op.Key]:
			return refused(kerr.InvalidRequest, "quota %s is named twice", op.Key)
		case op.Remove:
			if was != nil {
				all = append(all, r)
			}
		case !known || quota.ofAddress != address:
			return refused(kerr.InvalidRequest, "this kind of entity has no quota %q", op.Key)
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
