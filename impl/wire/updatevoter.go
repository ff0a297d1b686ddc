package wire

import (
	"slices"
	"strings"

	"github.com/quorate/quorate/impl/core"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// These requests change the voter set (KIP-853). UpdateRaftVoter gives the leader a voter's endpoints and supported
// versions. A Kafka voter sends it to each leader, even with a static voter set (kraft.version 0), and Kafka's
// leader keeps the data in memory for a later upgrade. This implementation keeps nothing: an upgrade takes the
// directory ids from fetches, and queries the voters for their versions.
const (
	AddRaftVoter    API = 80
	RemoveRaftVoter API = 81
	UpdateRaftVoter API = 82
)

// Inconsistent reports whether a cluster id, which may be nil, belongs to another cluster.
func (c *Codec) Inconsistent(id *string) bool { return c.inconsistent(id) }

// ListenerName returns the name of the quorum's listener.
func (c *Codec) ListenerName() string { return c.listener() }

// AppendUpdateRaftVoter appends the frame of an UpdateRaftVoter response for a static voter set
// (KafkaRaftClient.handleUpdateVoterRequest). It takes the state of the responding replica, which need not be the
// leader.
func (c *Codec) AppendUpdateRaftVoter(dst []byte, req *Request, s core.State) []byte {
	return c.AppendUpdatedVoter(dst, req, s, c.CheckStaticUpdate(req.Body.(*kmsg.UpdateRaftVoterRequest), s))
}

// AppendUpdatedVoter appends the frame of an UpdateRaftVoter response, with an error or none.
func (c *Codec) AppendUpdatedVoter(dst []byte, req *Request, s core.State, code core.ErrorCode) []byte {
	r := kmsg.NewPtrUpdateRaftVoterResponse()
	r.ErrorCode = int16(code)
	if r.ErrorCode != int16(InconsistentClusterID) {
		r.CurrentLeader.LeaderID, r.CurrentLeader.LeaderEpoch = int32(s.Leader), int32(s.Epoch)
		e, known := c.leaderEndpoint(s.Leader)
		if !known && s.Role != core.Leader { // Kafka exits if it is to follow a leader without an address
			r.CurrentLeader.LeaderID = int32(core.NoReplica)
		}
		r.CurrentLeader.Host, r.CurrentLeader.Port = e.Host, int32(e.Port)
	}
	return c.AppendBody(dst, req.Header, r)
}

// CheckStaticUpdate validates an UpdateRaftVoter request for a static voter set, with Kafka's checks, in Kafka's order.
func (c *Codec) CheckStaticUpdate(q *kmsg.UpdateRaftVoterRequest, s core.State) core.ErrorCode {
	_, voter := c.endpointsByID()[core.ReplicaID(q.VoterID)]
	supported := q.KRaftVersionFeature
	switch {
	case c.inconsistent(q.ClusterID):
		return InconsistentClusterID
	case core.Epoch(q.CurrentLeaderEpoch) < s.Epoch:
		return core.FencedLeaderEpoch
	case core.Epoch(q.CurrentLeaderEpoch) > s.Epoch:
		return core.UnknownLeaderEpoch
	case s.Role != core.Leader:
		return core.NotLeaderOrFollower
	case q.VoterID < 0 || q.VoterDirectoryID == [16]byte{}:
		return core.InvalidRequest
	case !slices.ContainsFunc(q.Listeners, func(l kmsg.UpdateRaftVoterRequestListener) bool { return strings.EqualFold(l.Name, c.listener()) }):
		return core.InvalidRequest
	case supported.MinSupportedVersion < 0 || supported.MaxSupportedVersion < supported.MinSupportedVersion:
		return core.InvalidRequest
	case s.HighWatermark == core.UnknownOffset:
		return core.RequestTimedOut
	case supported.MinSupportedVersion > c.KRaftVersion():
		return core.InvalidRequest
	case !voter:
		return core.VoterNotFound
	}
	return core.None
}
