package controller

import (
	"cmp"
	"fmt"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/quorate/quorate/impl/node"
	"github.com/quorate/quorate/impl/wire"
	"github.com/quorate/quorate/kafka/records"
)

// subjects names the resources of a request, for the log.
type subjects struct {
	names []string // the first auditNames
	count int
	// partly is set if the request may have changed something although its response has an error.
	partly       bool
	validateOnly bool
}

func (s *subjects) add(format string, args ...any) {
	s.count++
	if s.count <= auditNames {
		s.names = append(s.names, clip(fmt.Sprintf(format, args...)))
	}
}

func clip(text string) string {
	if len(text) > auditNameBytes {
		return text[:auditNameBytes] + "..."
	}
	return text
}

func (s subjects) fields(who node.Caller, q kmsg.Request) []any {
	fields := []any{"request", kmsg.NameForKey(q.Key()), "principal", clip(who.Principal), "from", who.Addr, "subjects", s.names, "count", s.count}
	if s.validateOnly {
		fields = append(fields, "validateOnly", true)
	}
	return fields
}

// subjectsOf returns the resources of a request. resp may be nil.
func subjectsOf(q kmsg.Request, resp kmsg.Response) (s subjects) {
	switch q := q.(type) {
	case *kmsg.CreateTopicsRequest:
		s.validateOnly = q.ValidateOnly
		for _, t := range q.Topics {
			s.add("%s", t.Topic)
		}
	case *kmsg.CreatePartitionsRequest:
		s.validateOnly = q.ValidateOnly
		for _, t := range q.Topics {
			s.add("%s to %d", t.Topic, t.Count)
		}
	case *kmsg.DeleteTopicsRequest:
		s.addDeleted(q, resp)
	case *kmsg.IncrementalAlterConfigsRequest:
		s.validateOnly = q.ValidateOnly
		for _, r := range q.Resources {
			for _, config := range r.Configs {
				s.add("%s %s: %s %s", r.ResourceType, r.ResourceName, config.Op, config.Name)
			}
		}
	case *kmsg.AlterConfigsRequest:
		s.validateOnly = q.ValidateOnly
		for _, r := range q.Resources {
			s.add("%s %s", r.ResourceType, r.ResourceName)
		}
	case *kmsg.AlterClientQuotasRequest:
		s.validateOnly = q.ValidateOnly
		for _, entry := range q.Entries {
			for _, e := range entry.Entity {
				s.add("%s %s", e.Type, nameOr(e.Name, "<default>"))
			}
		}
	case *kmsg.CreateACLsRequest:
		for _, a := range q.Creations {
			s.add("%s %s %s on %s %s", a.PermissionType, a.Principal, a.Operation, a.ResourceType, a.ResourceName)
		}
	case *kmsg.DeleteACLsRequest:
		for _, a := range q.Filters {
			s.add("%s %s %s on %s %s", a.PermissionType, nameOr(a.Principal, "ANY"), a.Operation, a.ResourceType, nameOr(a.ResourceName, "ANY"))
		}
	case *kmsg.AlterUserSCRAMCredentialsRequest:
		for _, u := range q.Deletions {
			s.add("delete %s", u.Name)
		}
		for _, u := range q.Upsertions {
			s.add("set %s", u.Name)
		}
	case *kmsg.ElectLeadersRequest:
		s.partly = q.Topics == nil // all partitions
		for _, t := range q.Topics {
			for _, p := range t.Partitions {
				s.add("%s-%d", t.Topic, p)
			}
		}
	case *kmsg.AlterPartitionAssignmentsRequest:
		for _, t := range q.Topics {
			for _, p := range t.Partitions {
				s.add("%s-%d to %v", t.Topic, p.Partition, p.Replicas)
			}
		}
	case *kmsg.UpdateFeaturesRequest:
		s.validateOnly = q.ValidateOnly
		for _, u := range q.FeatureUpdates {
			s.add("%s=%d", u.Feature, u.MaxVersionLevel)
		}
		return s // all or nothing
	case *kmsg.UnregisterBrokerRequest:
		s.add("%d", q.BrokerID)
	case *kmsg.UnregisterControllerRequest:
		s.add("%d", q.ControllerID)
	}
	s.partly = (s.partly || s.count > 1) && resp != nil && wire.FirstError(resp) != notController
	return s
}

// addDeleted takes the names from the response, since a request may have only the topics' ids.
func (s *subjects) addDeleted(q *kmsg.DeleteTopicsRequest, resp kmsg.Response) {
	if r, ok := resp.(*kmsg.DeleteTopicsResponse); ok {
		for _, t := range r.Topics {
			s.add("%s", nameOr(t.Topic, records.UUID(t.TopicID).String()))
		}
		return
	}
	for _, name := range q.TopicNames {
		s.add("%s", name)
	}
	for _, t := range q.Topics {
		s.add("%s", nameOr(t.Topic, records.UUID(t.TopicID).String()))
	}
}

func nameOr(name *string, other string) string { return *cmp.Or(name, &other) }
