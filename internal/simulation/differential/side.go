package differential

// This file has one side of the comparison: a controller, with the metadata in its log.

import (
	"bufio"
	"bytes"
	"cmp"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"net"
	"net/netip"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/quorate/quorate/impl/configdef"
	"github.com/quorate/quorate/impl/image"
	"github.com/quorate/quorate/impl/metadata"
	"github.com/quorate/quorate/kafka/records"
)

// waitTimeout limits every wait.
const waitTimeout = 90 * time.Second

// Side is a connection to a controller, and the metadata in its log.
type Side struct {
	profile Profile
	addr    string
	// lags is set for Kafka, whose authorizer, quotas and reads learn of a change after the response.
	lags bool

	conn       net.Conn
	in         *bufio.Reader
	log        *os.File
	read       int64 // bytes of the log that have been replayed into m
	next       int64 // the next offset to replay
	epochOfLog int32 // epoch of the last batch
	unread     bytes.Buffer
	batches    *records.Reader
	m          *image.Image
	// stale is set if Kafka's lagging components may have missed a record. urgent is set if that affects every
	// request.
	stale, urgent bool
	marks         int
	minISRChanges int // counts the records that change a min.insync.replicas

	episode episodeState
}

// episodeState holds the data that makes a side's outcomes comparable within an episode.
type episodeState struct {
	number      int
	labels      map[any]string // stable names for topic ids, broker epochs and token ids
	tokens      []string       // ids, oldest first
	producerIDs int64          // the next producer id at the start
	metadata    map[string]string
	// deletedOffline is set once a partition with an empty ISR was deleted.
	deletedOffline bool
	limited        bool // a client has a mutation quota
}

// Open returns the side of the controller at addr, whose log.dirs is dir. It waits until the controller serves.
func Open(p Profile, addr, dir string, kafka bool) (s *Side, err error) {
	defer recoverError(&err)
	s = &Side{profile: p, addr: addr, lags: kafka, m: image.New()}
	s.batches = records.NewReader(&s.unread)
	s.await("a log", func() bool {
		s.log, err = os.Open(filepath.Join(dir, "__cluster_metadata-0", "00000000000000000000.log"))
		return err == nil
	})
	s.await("a metadata.version", func() bool {
		resp, _ := s.exchange(call{q: &kmsg.ApiVersionsRequest{Version: 3, ClientSoftwareName: "a", ClientSoftwareVersion: "1"}})
		s.tail()
		return resp != nil && len(resp.(*kmsg.ApiVersionsResponse).FinalizedFeatures) > 0 && s.m.Version() > 0
	})
	s.awaitRegistration()
	return s, nil
}

func (s *Side) awaitRegistration() {
	s.await("the controller's registration", func() bool {
		s.tail()
		return s.m.Version() < metadata.RegistersControllers || s.m.Controllers[1] != nil && (!s.profile.Follower || s.m.Controllers[2] != nil)
	})
}

// Close closes the connection and the log.
func (s *Side) Close() {
	s.hangUp()
	s.log.Close()
}

// failure is the panic that ends an episode when a controller cannot be used.
type failure struct{ error }

func fail(format string, args ...any) { panic(failure{fmt.Errorf(format, args...)}) }

func recoverError(err *error) {
	switch r := recover().(type) {
	case nil:
	case failure:
		*err = r.error
	default:
		panic(r)
	}
}

func (s *Side) await(what string, ok func() bool) {
	for wait, deadline := 100*time.Microsecond, time.Now().Add(waitTimeout); !ok(); wait = min(2*wait, 50*time.Millisecond) {
		if time.Now().After(deadline) {
			fail("%s: timed out waiting for %s", s.addr, what)
		}
		time.Sleep(wait)
	}
}

// call is a request and its sender.
type call struct {
	q kmsg.Request
	// user is set if the request is sent in an Envelope, for a client at host.
	user, host string
	byToken    bool // the client logged in with a delegation token
	clientID   string
	// placed is set if the controller chooses replicas at random.
	placed bool
	// intended names the entry in docs/divergence.md that allows the outcomes to differ.
	intended string
}

// frame encodes a request with the call's client id.
func (c call) frame(q kmsg.Request) []byte {
	return kmsg.NewRequestFormatter(kmsg.FormatterClientID(c.clientID)).AppendRequest(nil, q, 1)
}

// request returns the request, in an Envelope if it has a user.
func (c call) request() kmsg.Request {
	if c.user == "" {
		return c.q
	}
	const length = 4
	return &kmsg.EnvelopeRequest{
		RequestData:       c.frame(c.q)[length:],
		RequestPrincipal:  (&kmsg.DefaultPrincipalData{Type: "User", Name: c.user, TokenAuthenticated: c.byToken}).AppendTo(nil),
		ClientHostAddress: netip.MustParseAddr(c.host).AsSlice(),
	}
}

// exchange sends a request. The response is that of the Envelope if the Envelope has an error.
func (s *Side) exchange(c call) (kmsg.Response, error) {
	q := c.request()
	frame, err := s.roundTrip(c.frame(q))
	if err != nil {
		s.hangUp()
		return nil, err
	}
	resp, err := decode(q, frame)
	if outer, ok := resp.(*kmsg.EnvelopeResponse); ok && c.user != "" && outer.ErrorCode == 0 {
		return decode(c.q, outer.ResponseData)
	}
	return resp, err
}

func (s *Side) roundTrip(request []byte) (frame []byte, err error) {
	if s.conn == nil {
		if s.conn, err = net.DialTimeout("tcp", s.addr, waitTimeout); err != nil {
			return nil, err
		}
		s.in = bufio.NewReader(s.conn)
	}
	s.conn.SetDeadline(time.Now().Add(waitTimeout))
	if _, err := s.conn.Write(request); err != nil {
		return nil, err
	}
	var size uint32
	if err := binary.Read(s.in, binary.BigEndian, &size); err != nil {
		return nil, err
	}
	frame = make([]byte, size)
	_, err = io.ReadFull(s.in, frame)
	return frame, err
}

func (s *Side) hangUp() {
	if s.conn != nil {
		s.conn.Close()
		s.conn = nil
	}
}

func decode(q kmsg.Request, frame []byte) (kmsg.Response, error) {
	header := 4
	if q.IsFlexible() && q.Key() != int16(kmsg.ApiVersions) {
		header++
	}
	resp := q.ResponseKind()
	if len(frame) < header {
		return nil, io.ErrUnexpectedEOF
	}
	return resp, resp.ReadFrom(frame[header:])
}

// must sends a request that is not compared.
func (s *Side) must(c call) kmsg.Response {
	resp, err := s.exchange(c)
	if err != nil {
		fail("%s: %T: %w", s.addr, c.q, err)
	}
	s.tail()
	return resp
}

// tail replays newly appended records, and reports whether there were any.
func (s *Side) tail() bool {
	from := s.read
	if _, err := s.unread.ReadFrom(io.NewSectionReader(s.log, s.read, 1<<40)); err != nil {
		fail("%w", err)
	}
	for {
		position := s.batches.Position
		b, err := s.batches.Next()
		if errors.Is(err, records.ErrTorn) { // the batch is still being written
			s.unread.Reset()
			s.batches = records.NewReader(&s.unread)
		}
		if errors.Is(err, records.ErrTorn) || err == io.EOF {
			return s.read > from
		}
		if err == nil && !b.Control {
			err = b.Records(func(e *records.Entry) bool { s.replay(e); return true })
		}
		if err != nil {
			fail("%s: %w", s.log.Name(), err)
		}
		s.read, s.next, s.epochOfLog = s.read+s.batches.Position-position, b.End(), b.Epoch
	}
}

func (s *Side) replay(e *records.Entry) {
	r, _, err := records.Decode(e.Value)
	switch r := r.(type) {
	case *records.BeginTransactionRecord, *records.EndTransactionRecord:
		return
	case *records.TopicRecord:
		s.label(r.TopicID, r.Name)
	case *records.RemoveTopicRecord:
		for p := range s.m.PartitionsOf(r.TopicID) {
			s.episode.deletedOffline = s.episode.deletedOffline || len(p.Isr) == 0
		}
	case *records.RegisterBrokerRecord:
		s.label(r.BrokerEpoch, "epoch")
	case *records.DelegationTokenRecord:
		s.urgent = true
		if s.episode.labels[r.TokenID] == "" {
			s.label(r.TokenID, "token")
			s.episode.tokens = append(s.episode.tokens, r.TokenID)
		}
	case *records.AccessControlEntryRecord, *records.RemoveAccessControlEntryRecord, *records.ClientQuotaRecord, *records.RemoveDelegationTokenRecord:
		s.urgent = true
	case *records.ConfigRecord:
		s.urgent = s.urgent || r.ResourceType == configdef.Broker
		if r.Name == "min.insync.replicas" {
			s.minISRChanges++
		}
	}
	s.stale = true
	if err == nil {
		err = s.m.Replay(r, e.Offset)
	}
	if err != nil {
		fail("%s: offset %d: %w", s.log.Name(), e.Offset, err)
	}
}

// label gives a random value a name that is the same on both sides.
func (s *Side) label(value any, name string) {
	if s.episode.labels == nil {
		s.episode.labels = map[any]string{}
	}
	if s.episode.labels[value] != "" {
		return
	}
	n := 1
	for _, other := range s.episode.labels {
		if len(other) > len(name) && other[:len(name)+1] == name+"#" {
			n++
		}
	}
	s.episode.labels[value] = name + "#" + strconv.Itoa(n)
}

// marker is the client metrics subscription that catchUp writes. It is not compared.
const marker = "marker"

// catchUp waits until all of Kafka's components have seen the whole log. Kafka updates them in order for each group
// of records, so once the first component has seen a second marker, all of them have seen the first.
func (s *Side) catchUp() {
	for range 2 {
		s.marks++
		value := strconv.Itoa(100 + s.marks%1_000_000)
		s.await("a marker to be written", func() bool {
			return errorCodes(s.must(call{q: setConfig(configdef.Metrics, marker, "interval.ms", &value)}))[0] == 0
		})
		s.await("a marker to be applied", func() bool {
			resp := s.must(call{q: &kmsg.DescribeConfigsRequest{Version: 4, Resources: []kmsg.DescribeConfigsRequestResource{
				{ResourceType: kmsg.ConfigResourceType(configdef.Metrics), ResourceName: marker, ConfigNames: []string{"interval.ms"}},
			}}})
			configs := resp.(*kmsg.DescribeConfigsResponse).Resources[0].Configs
			return len(configs) == 1 && *configs[0].Value == value
		})
	}
	s.stale, s.urgent = false, false
}

// observe sends a request and returns its outcome.
func (s *Side) observe(c call) Outcome {
	key := kmsg.Key(c.q.Key())
	reads := key == kmsg.DescribeConfigs || key == kmsg.ApiVersions || key == kmsg.DescribeCluster
	if s.lags && !s.profile.Follower && (s.urgent || s.stale && reads) {
		s.catchUp()
	}
	o := Outcome{API: key.Name(), Intended: c.intended, Request: s.describeCall(c), Response: "the connection is closed"}
	before, offline := s.minISRChanges, false
	for p := range s.m.Partitions() {
		offline = offline || p.Leader < 0 && len(p.EligibleLeaderReplicas)+len(p.LastKnownElr) > 0
	}
	earlier := s.m.Copy()
	if b := s.awaited(c); b != nil && b.InControlledShutdown && !b.Fenced { // every heartbeat advances the shutdown
		o.Intended = movesWait
	}
	resp, err := s.exchangeWithHeartbeats(c)
	if errors.Is(err, os.ErrDeadlineExceeded) {
		fail("%s: no response to %s", s.addr, o.Request)
	}
	if s.tail() {
		o.Changes = s.changes(c.placed)
	}
	if offline && (key == kmsg.AlterConfigs || key == kmsg.IncrementalAlterConfigs) && s.minISRChanges > before {
		o.Intended = keepsOffline
	}
	for p := range s.m.Partitions() {
		if was := earlier.Partition(p.TopicID, p.PartitionID); was != nil && was.PartitionEpoch != p.PartitionEpoch {
			o.Intended = cmp.Or(o.Intended, correctedChange(earlier, s.m, was, p))
		}
		if s.lags && slices.ContainsFunc(p.EligibleLeaderReplicas, func(id int32) bool { return !slices.Contains(p.Replicas, id) }) {
			o.Intended = onlyReplicas
		}
		if s.lags && p.Leader >= 0 && len(p.LastKnownElr) > 0 {
			o.Intended = clearsLastLeader
		}
	}
	if err == nil {
		o.Response, o.Codes = s.describeResponse(resp), errorCodes(resp)
	}
	if o.threw() && !s.profile.Follower { // Kafka's controller resigns after an unexpected exception
		s.awaitActive()
	}
	return o
}

func (s *Side) awaitActive() {
	s.await("an active controller", func() bool {
		return errorCodes(s.must(call{q: &kmsg.UnregisterBrokerRequest{BrokerID: 1000}}))[0] == kerr.BrokerIDNotRegistered.Code
	})
}
