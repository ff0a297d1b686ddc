package node

import (
	"bufio"
	"context"
	"net"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/impl/wire"
	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// topicService is a service that creates every requested topic on behalf of the caller.
type topicService struct{ guarded, deposed bool }

func (*topicService) APIs() map[wire.API]wire.Versions {
	return map[wire.API]wire.Versions{wire.Envelope: {OK: true}, 3: {Max: 13, OK: true}, 19: {Min: 2, Max: 7, OK: true}}
}

func (m *topicService) Guarded() bool { return m.guarded }

func (*topicService) Authorize(who Caller, _ kmsg.Request) (int16, string) {
	if who.Principal != "User:alice" {
		return kerr.ClusterAuthorizationFailed.Code, "only alice"
	}
	return 0, ""
}

func (m *topicService) Handle(ctx context.Context, q kmsg.Request) kmsg.Response {
	code := int16(0)
	if m.deposed {
		code = kerr.NotController.Code
	}
	return wire.Failed(q, code, CallerOf(ctx).Principal)
}

// A forwarded request runs as the original client, if that client is authorized. If the node is not the leader, the
// broker gets the error.
func TestEnvelope(t *testing.T) {
	service := new(topicService)
	n, err := Start(Config{ID: 1, Dir: t.TempDir(), Voters: []Voter{{ID: 1, Addr: "127.0.0.1:9"}}, Service: service})
	require.NoError(t, err)
	defer n.Close()
	require.Eventually(t, func() bool { return n.State().HighWatermark == 1 }, time.Minute, time.Millisecond)
	conn, err := net.Dial("tcp", n.Addr().String())
	require.NoError(t, err)
	defer conn.Close()
	reader := bufio.NewReader(conn)
	forward := func(user string, q kmsg.Request) (kmsg.Response, int16) {
		header := wire.Header{Correlation: 7, ClientID: "admin"}
		q.SetVersion(q.MaxVersion())
		principal := kmsg.DefaultPrincipalData{Type: "User", Name: user}
		e := kmsg.NewPtrEnvelopeRequest()
		e.RequestData = n.codec.AppendBodyRequest(nil, header, q)[4:]
		e.RequestPrincipal, e.ClientHostAddress = principal.AppendTo(nil), []byte{127, 0, 0, 1}
		_, err := conn.Write(n.codec.AppendBodyRequest(nil, header, e))
		require.NoError(t, err)
		frame, err := wire.ReadFrame(reader, wire.MaxResponse, nil)
		require.NoError(t, err)
		outer, err := n.codec.ReadBody(frame, header, e)
		require.NoError(t, err)
		r := outer.(*kmsg.EnvelopeResponse)
		if r.ErrorCode != 0 {
			return nil, r.ErrorCode
		}
		inner, err := n.codec.ReadBody(r.ResponseData, header, q)
		require.NoError(t, err)
		return inner, 0
	}
	create := kmsg.NewPtrCreateTopicsRequest()
	create.Topics = []kmsg.CreateTopicsRequestTopic{kmsg.NewCreateTopicsRequestTopic()}
	resultFor := func(user string) (code int16, message string) {
		r, code := forward(user, create)
		require.Zero(t, code)
		topic := r.(*kmsg.CreateTopicsResponse).Topics[0]
		return topic.ErrorCode, *topic.ErrorMessage
	}
	code, message := resultFor("ANONYMOUS")
	require.Zero(t, code)
	require.Equal(t, Anonymous, message)
	code, message = resultFor("alice")
	require.Zero(t, code, "logging in takes no rights away")
	require.Equal(t, "User:alice", message)
	service.guarded = true
	code, message = resultFor("ANONYMOUS")
	require.Equal(t, kerr.ClusterAuthorizationFailed.Code, code)
	require.Contains(t, message, "has ACLs")
	_, code = forward("alice", kmsg.NewPtrMetadataRequest())
	require.Equal(t, kerr.ClusterAuthorizationFailed.Code, code, "its response has no place for an error")
	service.guarded = false

	describe := kmsg.NewPtrDescribeQuorumRequest()
	describe.Topics = []kmsg.DescribeQuorumRequestTopic{{Topic: "__cluster_metadata", Partitions: []kmsg.DescribeQuorumRequestTopicPartition{{}}}}
	r, code := forward("ANONYMOUS", describe)
	require.Zero(t, code)
	require.EqualValues(t, 1, r.(*kmsg.DescribeQuorumResponse).Topics[0].Partitions[0].LeaderID)
	_, code = forward("ANONYMOUS", kmsg.NewPtrVoteRequest())
	require.Equal(t, kerr.InvalidRequest.Code, code, "no client votes")
	_, code = forward("ANONYMOUS", kmsg.NewPtrCreateACLsRequest())
	require.Equal(t, kerr.UnsupportedVersion.Code, code)
	service.deposed = true
	_, code = forward("ANONYMOUS", create)
	require.Equal(t, kerr.NotController.Code, code)
	service.deposed = false

	// An Envelope may be as large as Kafka allows. Other requests of that size are rejected immediately.
	create.Topics[0].Topic = strings.Repeat("x", 30_000)
	for len(create.Topics) < 60 {
		create.Topics = append(create.Topics, create.Topics[0])
	}
	r, code = forward("ANONYMOUS", create)
	require.Zero(t, code)
	require.Len(t, r.(*kmsg.CreateTopicsResponse).Topics, 60)
	_, err = conn.Write(n.codec.AppendBodyRequest(nil, wire.Header{}, create)[:100])
	require.NoError(t, err)
	conn.SetReadDeadline(time.Now().Add(5 * time.Second))
	_, err = reader.ReadByte()
	require.NotErrorIs(t, err, os.ErrDeadlineExceeded)
	require.Error(t, err)
}

// With super users configured, the service authorizes all other callers, and sees that they are not super users.
func TestForwardedWithSuperUsers(t *testing.T) {
	s := &Node{cfg: Config{Service: new(topicService), SuperUsers: []string{"User:admin"}}}
	for user, want := range map[string]struct{ served, authorised bool }{"User:admin": {true, true}, "User:alice": {true, false}, Anonymous: {}} {
		who := Caller{Principal: user}
		code, _ := s.authorizeForwarded(&who, new(kmsg.CreateTopicsRequest))
		require.Equal(t, want.served, code == 0, user)
		require.Equal(t, want.authorised, who.Authorised, user)
	}
}
