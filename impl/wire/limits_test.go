package wire

import (
	"encoding/binary"
	"math/rand/v2"
	"reflect"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// randomize fills a kmsg value with random data.
func randomize(r *rand.Rand, v reflect.Value) {
	switch v.Kind() {
	case reflect.Struct:
		if tags, ok := v.Addr().Interface().(*kmsg.Tags); ok {
			if r.IntN(2) == 0 {
				tags.Set(200, []byte("unknown"))
			}
			return
		}
		for _, field := range v.Fields() {
			randomize(r, field)
		}
	case reflect.Slice:
		if n := r.IntN(4); n > 0 {
			v.Set(reflect.MakeSlice(v.Type(), n-1, n-1))
		}
		fallthrough
	case reflect.Array:
		for i := range v.Len() {
			randomize(r, v.Index(i))
		}
	case reflect.Pointer:
		if r.IntN(2) == 0 {
			v.Set(reflect.New(v.Type().Elem()))
			randomize(r, v.Elem())
		}
	case reflect.String:
		v.SetString(strings.Repeat("s", r.IntN(300)))
	default:
		vary(v, 1)
	}
}

// The scanner consumes exactly what kmsg encodes, in every version of every request.
func TestShapes(t *testing.T) {
	r := rand.New(rand.NewPCG(1, 2))
	var without []string
	for key := range int16(kmsg.MaxKey + 1) {
		known := kmsg.RequestForKey(key)
		for version := int16(0); known != nil && version <= known.MaxVersion(); version++ {
			h := Header{API: API(key), Version: version}
			l := shapeOf(h)
			if l == nil {
				without = append(without, kmsg.NameForKey(key))
				break
			}
			for range 10 {
				q := kmsg.RequestForKey(key)
				randomize(r, reflect.ValueOf(q).Elem())
				q.SetVersion(version)
				s := scanner{flexible: q.IsFlexible(), rest: q.AppendTo(nil), factor: 1}
				s.scan(l, 0)
				require.NoError(t, s.err, "%s version %d", kmsg.NameForKey(key), version)
				require.Empty(t, s.rest, "%s version %d", kmsg.NameForKey(key), version)
			}
		}
	}
	require.Equal(t, []string{"Fetch", "FetchSnapshot", "DescribeTopicPartitions", "UpdateRaftVoter"}, slices.DeleteFunc(without, func(name string) bool {
		return strings.HasPrefix(name, "Streams") // no controller serves these requests
	}), "these are limited to MaxMessage")
}

func TestOversizedContentIsNotDecoded(t *testing.T) {
	assign := func(partitions int) kmsg.Request {
		q := kmsg.NewPtrAssignReplicasToDirsRequest()
		q.Directories = []kmsg.AssignReplicasToDirsRequestDirectory{{Topics: []kmsg.AssignReplicasToDirsRequestDirectoryTopic{{
			Partitions: make([]kmsg.AssignReplicasToDirsRequestDirectoryTopicPartition, partitions),
		}}}}
		return q
	}
	tagged := kmsg.NewPtrAlterPartitionRequest()
	tagged.UnknownTags.Set(9, make([]byte, brokerFactor*maxElements))
	c := testCodec()
	for want, q := range map[string]kmsg.Request{
		"": assign(brokerFactor*maxElements - 2),
		"the AssignReplicasToDirs request exceeds the limit of 1000000 array elements": assign(brokerFactor*maxElements - 1),
		"the DeleteTopics request exceeds the limit of 50000 elements":                 &kmsg.DeleteTopicsRequest{Version: 1, TopicNames: make([]string, maxItems+1)},
		"the DeleteTopics request exceeds the limit of 8388608 bytes in strings":       &kmsg.DeleteTopicsRequest{Version: 5, TopicNames: slices.Repeat([]string{string(make([]byte, maxString))}, maxText/maxString+1)},
		"the ElectLeaders request exceeds the limit of 250000 array elements":          &kmsg.ElectLeadersRequest{Topics: []kmsg.ElectLeadersRequestTopic{{Partitions: make([]int32, maxElements)}}},
		"bytes of tagged fields": tagged,
	} {
		c.Extra = map[API]Versions{API(q.Key()): {Max: q.MaxVersion(), OK: true}}
		frame := c.AppendBodyRequest(nil, Header{}, q)[4:]
		var req Request
		err := c.ReadRequest(frame, &req)
		if want == "" {
			require.NoError(t, err)
			continue
		}
		require.ErrorContains(t, err, want)
		require.ErrorAs(t, err, new(*LimitError))
		require.Nil(t, req.Body)
	}
}

// Kafka reads no longer string, and kmsg writes none.
func TestLongString(t *testing.T) {
	c, long := testCodec(), string(make([]byte, maxString+1))
	h := Header{API: API(kmsg.DeleteTopics), Version: 5}
	c.Extra = map[API]Versions{h.API: {Max: 5, OK: true}}
	frame := append(appendRequestHeader(nil, h), 2) // one topic
	frame = binary.AppendUvarint(frame, uint64(len(long)+1))
	frame = append(frame, long...)
	require.ErrorContains(t, c.ReadRequest(append(frame, 0, 0, 0, 0, 0), new(Request)), "exceeds the limit of 32767 bytes in one string")

	earlier := []byte("an earlier frame")
	require.Equal(t, earlier, c.AppendBodyRequest(earlier, h, &kmsg.DeleteTopicsRequest{Version: 5, TopicNames: []string{long}}))
	require.Equal(t, earlier, c.AppendBody(earlier, h, &kmsg.DeleteTopicsResponse{Topics: []kmsg.DeleteTopicsResponseTopic{{Topic: &long}}}))
}

// kmsg allocates an array before it finds that the elements are missing.
func TestArrayLongerThanItsRequestIsNotAllocated(t *testing.T) {
	c := testCodec()
	c.Extra = map[API]Versions{API(kmsg.CreateTopics): {Max: 7, OK: true}}
	frame := appendRequestHeader(nil, Header{API: API(kmsg.CreateTopics), Version: 7})
	frame = append(binary.AppendUvarint(frame, maxItems), make([]byte, maxItems)...)
	var req Request
	require.ErrorContains(t, c.ReadRequest(frame, &req), "longer than the rest")
	require.Nil(t, req.Body)
}

// A message that repeats the longest string of a request must still reach the client, with its start and its end.
func TestLongErrorMessage(t *testing.T) {
	fits := strings.Repeat("x", maxString)
	require.Equal(t, fits, *ErrorMessage(fits))

	long := "Invalid value " + strings.Repeat("€", maxString/3) + " for retention.ms"
	r := Failed(&kmsg.UpdateFeaturesRequest{Version: 1}, 1, long).(*kmsg.UpdateFeaturesResponse)
	require.Regexp(t, `^Invalid value €+\.\.\.€+ for retention\.ms$`, *r.ErrorMessage)
	require.NotEmpty(t, r.AppendTo(nil))
}
