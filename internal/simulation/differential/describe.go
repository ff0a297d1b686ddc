package differential

import (
	"bytes"
	"crypto/hmac"
	"crypto/sha512"
	"fmt"
	"maps"
	"math"
	"reflect"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/quorate/quorate/kafka/records"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// This file is the only place where responses and metadata are normalized.

// ignored lists the fields that are not compared: free text, and values that depend on time or on the node's
// address.
var ignored = []string{
	"UnknownTags", "ErrorMessage", "Documentation", "FinalizedFeaturesEpoch",
	"HighWatermark", "LogEndOffset", "LastFetchTimestamp", "LastCaughtUpTimestamp", "ReplicaDirectoryID",
}

// printer prints a request, a response or a record without its zero fields.
type printer struct {
	*Side
	// exact keeps the order of lists, and fields that a response may choose freely.
	exact bool
	// raft is set for responses to Raft's requests, whose epochs and offsets differ between the sides.
	raft bool
	skip []string
}

func (p printer) print(name string, v reflect.Value) string {
	switch v.Kind() {
	case reflect.Pointer:
		return "&" + p.print(name, v.Elem())
	case reflect.Struct:
		var fields []string
		for i := range v.NumField() {
			if name, field := v.Type().Field(i).Name, v.Field(i); !field.IsZero() && !slices.Contains(ignored, name) && !slices.Contains(p.skip, name) {
				fields = append(fields, name+":"+p.print(name, field))
			}
		}
		return "{" + strings.Join(fields, " ") + "}"
	case reflect.Array:
		id := v.Convert(reflect.TypeFor[records.UUID]()).Interface().(records.UUID)
		if label := p.episode.labels[id]; label != "" {
			return label
		}
		if id[6]>>4 == 4 { // the id of an ACL, or of a topic that was only validated
			return "random"
		}
		return fmt.Sprintf("%x…%x", id[:2], id[15])
	case reflect.Slice:
		return p.list(name, v)
	case reflect.String:
		if label := p.episode.labels[v.String()]; label != "" {
			return label
		}
		if v.Len() > 300 {
			return fmt.Sprintf("%+q… (%d bytes)", v.String()[:10], v.Len())
		}
		return strconv.QuoteToASCII(v.String())
	case reflect.Int64, reflect.Int32:
		return p.number(name, v.Int())
	case reflect.Int8, reflect.Int16:
		return strconv.FormatInt(v.Int(), 10)
	}
	return fmt.Sprint(v)
}

func (p printer) list(name string, v reflect.Value) string {
	if b, ok := v.Interface().([]byte); ok && p.raft {
		return fmt.Sprint(len(b) > 0)
	} else if ok {
		for _, id := range p.episode.tokens {
			if bytes.Equal(b, tokenHMAC(id)) {
				return "hmac of " + p.episode.labels[id]
			}
		}
		return fmt.Sprintf("%x", b)
	}
	var all []string
	for i := range v.Len() {
		all = append(all, p.print(name, v.Index(i)))
	}
	// Sets, and lists of entries that carry their own names, may come in any order.
	if !p.exact && (v.Type().Elem().Kind() == reflect.Struct && !positional[v.Type()] || slices.Contains(sets, name)) {
		slices.Sort(all)
	}
	return "[" + strings.Join(all, " ") + "]"
}

var (
	positional = map[reflect.Type]bool{
		reflect.TypeFor[[]kmsg.CreateACLsResponseResult](): true, reflect.TypeFor[[]kmsg.DeleteACLsResponseResult](): true,
		reflect.TypeFor[[]kmsg.DescribeConfigsResponseResourceConfigConfigSynonym](): true,
	}
	sets = []string{"EligibleLeaderReplicas", "AddingReplicas", "RemovingReplicas", "LogDirs", "CordonedLogDirs"}
)

func (p printer) number(name string, n int64) string {
	switch {
	case p.raft && strings.HasSuffix(name, "Epoch") && n == int64(p.epochOfLog), p.raft && name == "EndOffset" && n == p.next:
		return "current"
	case name == "ThrottleMillis":
		return "some"
	case strings.HasSuffix(name, "BrokerEpoch") && p.episode.labels[n] != "":
		return p.episode.labels[n]
	case strings.HasSuffix(name, "Timestamp") && n > 0:
		return fmt.Sprintf("in %d hours", int64(math.Round(time.Until(time.UnixMilli(n)).Hours())))
	case name == "NextProducerID":
		n -= p.episode.producerIDs
	}
	return strconv.FormatInt(n, 10)
}

func tokenHMAC(id string) []byte {
	mac := hmac.New(sha512.New, []byte(tokenSecret))
	mac.Write([]byte(id))
	return mac.Sum(nil)
}

func (s *Side) describeCall(c call) string {
	text := kmsg.NameForKey(c.q.Key()) + printer{Side: s, exact: true, skip: []string{"TimeoutMillis"}}.print("", reflect.ValueOf(c.q).Elem())
	if c.user != "" {
		text += fmt.Sprintf(" forwarded for %s at %s", c.user, c.host)
	}
	if c.byToken {
		text += " with a token"
	}
	return text
}

func (s *Side) describeResponse(resp kmsg.Response) string {
	p := printer{Side: s, skip: []string{"Version"}}
	switch r := resp.(type) {
	case *kmsg.EnvelopeResponse:
		return fmt.Sprintf("the envelope has error %d", r.ErrorCode)
	case *kmsg.AllocateProducerIDsResponse:
		if r.ErrorCode == 0 {
			r.ProducerIDStart -= s.episode.producerIDs
		}
	case *kmsg.DescribeQuorumResponse:
		if slices.Contains(errorCodes(r), kerr.NotLeaderForPartition.Code) { // kraftd also returns its view of the quorum
			p.skip = append(p.skip, "LeaderID", "CurrentVoters", "Nodes")
		}
		p.skip = append(p.skip, "LeaderEpoch", "Port")
	case *kmsg.UpdateRaftVoterResponse, *kmsg.VoteResponse, *kmsg.BeginQuorumEpochResponse, *kmsg.EndQuorumEpochResponse, *kmsg.FetchResponse:
		p.raft, p.skip = true, append(p.skip, "Port", "AbortedTransactions")
	case *kmsg.FetchSnapshotResponse: // kraftd echoes the request when it refuses it
		p.raft, p.skip = true, append(p.skip, "Port", "SnapshotID", "Position")
	case *kmsg.DescribeClusterResponse:
		// kraftd also lists voters that have not registered.
		r.Brokers = slices.DeleteFunc(r.Brokers, func(b kmsg.DescribeClusterResponseBroker) bool { return b.NodeID == otherController })
		p.skip = append(p.skip, "Port")
	case *kmsg.ApiVersionsResponse:
		// Kafka lists two APIs that its controller does not serve. kraftd has Metadata, no SASL, none of the oldest
		// versions of Raft's APIs, and newer levels of metadata.version.
		r.ApiKeys = slices.DeleteFunc(r.ApiKeys, func(k kmsg.ApiVersionsResponseApiKey) bool {
			return slices.Contains([]kmsg.Key{
				kmsg.DescribeDelegationToken, kmsg.DescribeUserSCRAMCredentials, kmsg.Metadata, kmsg.SASLHandshake, kmsg.SASLAuthenticate,
			}, kmsg.Key(k.ApiKey))
		})
		for i, k := range r.ApiKeys {
			if slices.Contains([]kmsg.Key{kmsg.Fetch, kmsg.BeginQuorumEpoch, kmsg.EndQuorumEpoch}, kmsg.Key(k.ApiKey)) {
				r.ApiKeys[i].MinVersion = 0
			}
		}
	}
	return p.print("", reflect.ValueOf(resp).Elem())
}

// errorCodes returns the distinct error codes of a response, sorted. It is [0] if there is no error.
func errorCodes(resp kmsg.Response) []int16 {
	codes := map[int16]bool{}
	var walk func(reflect.Value)
	walk = func(v reflect.Value) {
		switch v.Kind() {
		case reflect.Struct:
			for i := range v.NumField() {
				if strings.HasSuffix(v.Type().Field(i).Name, "ErrorCode") && v.Field(i).Int() != 0 {
					codes[int16(v.Field(i).Int())] = true
				}
				walk(v.Field(i))
			}
		case reflect.Slice:
			for i := 0; v.Type().Elem().Kind() == reflect.Struct && i < v.Len(); i++ {
				walk(v.Index(i))
			}
		}
	}
	walk(reflect.ValueOf(resp).Elem())
	if len(codes) == 0 {
		return []int16{0}
	}
	return slices.Sorted(maps.Keys(codes))
}

// metadata returns the metadata as lines, keyed by the object that each line describes. If placed is set, the lines
// of new partitions omit the randomly chosen parts.
func (s *Side) metadata(placed bool) map[string]string {
	p, all := printer{Side: s}, map[string]string{}
	for r := range s.m.All() {
		key := ""
		switch record := r.(type) {
		case *records.ConfigRecord:
			if record.ResourceName == marker {
				continue
			}
		case *records.RegisterControllerRecord:
			if record.ControllerID <= 2 { // the real controllers, not the scripted ones
				continue
			}
		case *records.ProducerIdsRecord:
			if record.NextProducerID == s.episode.producerIDs {
				continue
			}
		case *records.PartitionRecord:
			key = partitionKey(s.episode.labels[record.TopicID], record.PartitionID)
			if _, old := s.episode.metadata[key]; placed && !old {
				all[key] = key + s.placement(record)
				continue
			}
			partition := *record
			// Kafka may record "no leader" as the last known leader.
			partition.LastKnownElr = slices.DeleteFunc(slices.Clone(record.LastKnownElr), func(id int32) bool { return id < 0 })
			for _, list := range []*[]int32{&partition.Isr, &partition.AddingReplicas, &partition.RemovingReplicas, &partition.EligibleLeaderReplicas, &partition.LastKnownElr} {
				if len(*list) == 0 {
					*list = nil
				}
			}
			r = &partition
		}
		line := records.Name(r) + p.print("", reflect.ValueOf(r).Elem())
		if key == "" {
			key = line
		}
		all[key] = line
	}
	return all
}

func partitionKey(topic string, n int32) string { return fmt.Sprint(topic, "-", n) }

// placement describes a partition whose replicas were chosen at random.
func (s *Side) placement(p *records.PartitionRecord) string {
	inSync := slices.DeleteFunc(slices.Clone(p.Replicas), func(id int32) bool { return !active(s.m.Brokers[id]) })
	return fmt.Sprintf(" has %d replicas and %d directories; the active ones are in sync: %t; the first leads: %t",
		len(slices.Compact(slices.Sorted(slices.Values(p.Replicas)))), len(p.Directories), slices.Equal(inSync, p.Isr), p.Leader == p.Replicas[0])
}

// changes returns the metadata lines that were added, and the keys of the lines that were removed.
func (s *Side) changes(placed bool) string {
	before, after := s.episode.metadata, s.metadata(placed)
	s.episode.metadata = after
	var lines []string
	for key := range before {
		if _, ok := after[key]; !ok {
			lines = append(lines, "- "+key)
		}
	}
	for key, line := range after {
		if before[key] != line {
			lines = append(lines, "+ "+line)
		}
	}
	slices.Sort(lines)
	return strings.Join(lines, "\n")
}
