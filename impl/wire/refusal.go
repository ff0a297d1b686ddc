package wire

import (
	"cmp"
	"reflect"
	"slices"
	"sync"

	"github.com/quorate/quorate/impl/core"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// AppendRefusal appends the frame of a response that has only an error. It returns dst unchanged if the response
// type has no known error field.
func (c *Codec) AppendRefusal(dst []byte, req *Request, code core.ErrorCode) []byte {
	if req.API == ApiVersions {
		return c.AppendApiVersions(dst, req.Header, code)
	}
	r := refusal(req, code)
	if r == nil {
		return dst
	}
	return c.AppendBody(dst, req.Header, r)
}

func refusal(req *Request, code core.ErrorCode) kmsg.Response {
	if req.API == FetchSnapshot && code == unknownTopicOrPartition {
		return unknownPartition(req)
	}
	q := req.Body
	if q == nil {
		q = requestOf(req.Header)
	}
	if q == nil {
		return nil
	}
	return Failed(q, int16(code), "")
}

// HasError reports whether a response has an error code, at the top or in any of its entries.
func HasError(r kmsg.Response, code int16) bool {
	return anyError(reflect.ValueOf(r).Elem(), func(c int16) bool { return c == code })
}

// FirstError returns the first nonzero error code in a response or its entries, or 0 if there is none.
func FirstError(r kmsg.Response) (code int16) {
	if r, ok := r.(*kmsg.AlterPartitionResponse); ok && r.ErrorCode == 0 { // it has too many partitions for reflection
		for _, t := range r.Topics {
			for _, p := range t.Partitions {
				code = cmp.Or(code, p.ErrorCode)
			}
		}
		return code
	}
	anyError(reflect.ValueOf(r).Elem(), func(c int16) bool { code = c; return c != 0 })
	return code
}

func anyError(of reflect.Value, match func(int16) bool) bool {
	fields := errorFieldsOf(of.Type())
	if fields.code != nil && match(int16(of.FieldByIndex(fields.code).Int())) {
		return true
	}
	for _, list := range fields.lists {
		all := of.FieldByIndex(list)
		for i := range all.Len() {
			if anyError(all.Index(i), match) {
				return true
			}
		}
	}
	return false
}

// errorFields has the indexes of a struct's error code, and of its lists of results.
type errorFields struct {
	code  []int
	lists [][]int
}

// errorFieldsByType caches errorFieldsOf, since a response may have thousands of results.
var errorFieldsByType sync.Map

func errorFieldsOf(t reflect.Type) *errorFields {
	if known, ok := errorFieldsByType.Load(t); ok {
		return known.(*errorFields)
	}
	code, _ := t.FieldByName("ErrorCode")
	fields := &errorFields{code: code.Index}
	for _, name := range []string{"Topics", "Partitions", "Resources", "Results", "Entries", "Directories"} {
		if f, ok := t.FieldByName(name); ok && f.Type.Kind() == reflect.Slice && f.Type.Elem().Kind() == reflect.Struct {
			fields.lists = append(fields.lists, f.Index)
		}
	}
	errorFieldsByType.Store(t, fields)
	return fields
}

// Failed returns a response that has only an error, either at the top level or for each requested item, depending
// on the response type. It returns nil if the type has no error field.
func Failed(q kmsg.Request, code int16, message string) kmsg.Response {
	var says *string
	if message != "" {
		says = ErrorMessage(message)
	}
	response := q.ResponseKind()
	switch r := response.(type) {
	case *kmsg.IncrementalAlterConfigsResponse:
		for _, of := range q.(*kmsg.IncrementalAlterConfigsRequest).Resources {
			out := kmsg.NewIncrementalAlterConfigsResponseResource()
			out.ErrorCode, out.ErrorMessage, out.ResourceType, out.ResourceName = code, says, of.ResourceType, of.ResourceName
			r.Resources = append(r.Resources, out)
		}
	case *kmsg.DescribeConfigsResponse:
		for _, of := range q.(*kmsg.DescribeConfigsRequest).Resources {
			out := kmsg.NewDescribeConfigsResponseResource()
			out.ErrorCode, out.ErrorMessage, out.ResourceType, out.ResourceName = code, says, of.ResourceType, of.ResourceName
			r.Resources = append(r.Resources, out)
		}
	case *kmsg.CreateTopicsResponse:
		for _, of := range q.(*kmsg.CreateTopicsRequest).Topics {
			out := kmsg.NewCreateTopicsResponseTopic()
			out.Configs = []kmsg.CreateTopicsResponseTopicConfig{}
			out.ErrorCode, out.ErrorMessage, out.Topic = code, says, of.Topic
			r.Topics = append(r.Topics, out)
		}
	case *kmsg.CreatePartitionsResponse:
		for _, of := range q.(*kmsg.CreatePartitionsRequest).Topics {
			out := kmsg.NewCreatePartitionsResponseTopic()
			out.ErrorCode, out.ErrorMessage, out.Topic = code, says, of.Topic
			r.Topics = append(r.Topics, out)
		}
	case *kmsg.DeleteTopicsResponse:
		q := q.(*kmsg.DeleteTopicsRequest)
		named := q.Topics
		for _, name := range q.TopicNames {
			named = append(named, kmsg.DeleteTopicsRequestTopic{Topic: &name})
		}
		for _, of := range named {
			out := kmsg.NewDeleteTopicsResponseTopic()
			out.ErrorCode, out.ErrorMessage, out.Topic, out.TopicID = code, says, of.Topic, of.TopicID
			r.Topics = append(r.Topics, out)
		}
	case *kmsg.AlterConfigsResponse:
		for _, of := range q.(*kmsg.AlterConfigsRequest).Resources {
			r.Resources = append(r.Resources, kmsg.AlterConfigsResponseResource{ErrorCode: code, ErrorMessage: says, ResourceType: of.ResourceType, ResourceName: of.ResourceName})
		}
	case *kmsg.ElectLeadersResponse: // version 0 has errors only for partitions
		r.ErrorCode = code
		for _, of := range q.(*kmsg.ElectLeadersRequest).Topics {
			out := kmsg.ElectLeadersResponseTopic{Topic: of.Topic}
			for _, n := range of.Partitions {
				out.Partitions = append(out.Partitions, kmsg.ElectLeadersResponseTopicPartition{Partition: n, ErrorCode: code, ErrorMessage: says})
			}
			r.Topics = append(r.Topics, out)
		}
	case *kmsg.AlterPartitionAssignmentsResponse:
		r.ErrorCode, r.ErrorMessage = code, says
		for _, of := range q.(*kmsg.AlterPartitionAssignmentsRequest).Topics {
			out := kmsg.AlterPartitionAssignmentsResponseTopic{Topic: of.Topic}
			for _, p := range of.Partitions {
				out.Partitions = append(out.Partitions, kmsg.AlterPartitionAssignmentsResponseTopicPartition{Partition: p.Partition, ErrorCode: code, ErrorMessage: says})
			}
			r.Topics = append(r.Topics, out)
		}
	case *kmsg.ListPartitionReassignmentsResponse:
		r.ErrorCode, r.ErrorMessage = code, says
		for _, of := range q.(*kmsg.ListPartitionReassignmentsRequest).Topics {
			out := kmsg.ListPartitionReassignmentsResponseTopic{Topic: of.Topic}
			for _, n := range of.Partitions {
				out.Partitions = append(out.Partitions, kmsg.ListPartitionReassignmentsResponseTopicPartition{Partition: n})
			}
			r.Topics = append(r.Topics, out)
		}
	case *kmsg.CreateACLsResponse:
		for range q.(*kmsg.CreateACLsRequest).Creations {
			r.Results = append(r.Results, kmsg.CreateACLsResponseResult{ErrorCode: code, ErrorMessage: says})
		}
	case *kmsg.DeleteACLsResponse:
		for range q.(*kmsg.DeleteACLsRequest).Filters {
			r.Results = append(r.Results, kmsg.DeleteACLsResponseResult{ErrorCode: code, ErrorMessage: says})
		}
	case *kmsg.AlterClientQuotasResponse:
		for _, of := range q.(*kmsg.AlterClientQuotasRequest).Entries {
			out := kmsg.AlterClientQuotasResponseEntry{ErrorCode: code, ErrorMessage: says}
			for _, e := range of.Entity {
				out.Entity = append(out.Entity, kmsg.AlterClientQuotasResponseEntryEntity{Type: e.Type, Name: e.Name})
			}
			r.Entries = append(r.Entries, out)
		}
	case *kmsg.AlterUserSCRAMCredentialsResponse:
		q := q.(*kmsg.AlterUserSCRAMCredentialsRequest)
		var users []string
		for _, of := range q.Deletions {
			users = append(users, of.Name)
		}
		for _, of := range q.Upsertions {
			users = append(users, of.Name)
		}
		slices.Sort(users)
		for _, user := range slices.Compact(users) {
			r.Results = append(r.Results, kmsg.AlterUserSCRAMCredentialsResponseResult{ErrorCode: code, ErrorMessage: says, User: user})
		}
	default:
		of := reflect.ValueOf(response).Elem()
		field := of.FieldByName("ErrorCode")
		if _, metadata := response.(*kmsg.MetadataResponse); !field.IsValid() || metadata { // Metadata has a top-level error only in its newest versions
			return nil
		}
		field.SetInt(int64(code))
		if field := of.FieldByName("ErrorMessage"); field.IsValid() {
			field.Set(reflect.ValueOf(says))
		}
	}
	return response
}
