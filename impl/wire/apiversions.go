package wire

import (
	"encoding/binary"
	"hash/crc32"
	"regexp"
	"slices"

	"github.com/quorate/quorate/impl/core"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// softwareName matches valid names and versions of client software (KIP-511).
var softwareName = regexp.MustCompile(`^[a-zA-Z0-9](?:[a-zA-Z0-9\-.]*[a-zA-Z0-9])?$`)

// readApiVersionsRequest reads an ApiVersions request, and refuses an invalid client software name or version.
func readApiVersionsRequest(body []byte, version int16, req *Request) (core.ErrorCode, error) {
	r := kmsg.NewApiVersionsRequest()
	r.Version = version
	if err := r.ReadFrom(body); err != nil {
		return 0, err
	}
	if sender := processIn(&r.UnknownTags); sender.Run != 0 {
		req.Sender = &sender
	}
	if version >= 3 && (!softwareName.MatchString(r.ClientSoftwareName) || !softwareName.MatchString(r.ClientSoftwareVersion)) {
		return core.InvalidRequest, nil
	}
	if version >= 5 && (r.ClusterID == nil) != (r.NodeID == -1) { // the client must set both or neither (KIP-1242)
		return core.InvalidRequest, nil
	}
	return core.None, nil
}

// AppendApiVersions appends the frame of an ApiVersions response, with the served APIs, their versions
// and the features. An unsupported version of ApiVersions is answered in version 0, with
// UnsupportedVersion and the supported versions (KIP-511). Any other refusal has only the error.
func (c *Codec) AppendApiVersions(dst []byte, h Header, code core.ErrorCode) []byte {
	r := kmsg.NewApiVersionsResponse()
	r.Version, r.ErrorCode = h.Version, int16(code)
	apis := []API(nil)
	switch code {
	case core.None:
		apis = c.listed()
		c.features(&r)
	case core.UnsupportedVersion:
		r.Version, apis = 0, []API{ApiVersions}
	}
	for _, api := range apis {
		v := c.Supported(api)
		r.ApiKeys = append(r.ApiKeys, kmsg.ApiVersionsResponseApiKey{ApiKey: int16(api), MinVersion: v.Min, MaxVersion: v.Max})
	}
	dst, start := beginFrame(dst)
	dst = appendResponseHeader(dst, h)
	return endFrame(dst, r.AppendTo(dst), start)
}

// features fills in the features of a response of version 3 or later.
func (c *Codec) features(r *kmsg.ApiVersionsResponse) {
	if r.Version < 3 {
		return
	}
	for _, f := range append([]Feature{c.kraftVersion()}, c.Features...) {
		// Before version 4 a minimum of 0 was not allowed (KAFKA-17011).
		if f.Min > 0 || r.Version >= 4 {
			r.SupportedFeatures = append(r.SupportedFeatures, kmsg.ApiVersionsResponseSupportedFeature{Name: f.Name, MinVersion: f.Min, MaxVersion: f.Max})
		}
	}
	finalized, offset := c.Features, int64(0)
	if c.FinalizedFeatures != nil {
		finalized, offset = c.FinalizedFeatures()
	}
	if c.Node != nil {
		r.UnknownTags.Set(nodeTag, binary.BigEndian.AppendUint32(nil, uint32(*c.Node)))
		c.Process().setIn(&r.UnknownTags)
		if cluster := c.Cluster(); cluster != "" {
			r.UnknownTags.Set(clusterTag, []byte(clusterChecksum(cluster)))
		}
	}
	if offset < 0 {
		return // the epoch is -1 by default, and the list is empty
	}
	for _, f := range append([]Feature{c.kraftVersion()}, finalized...) {
		if f.Finalized > 0 {
			for i := range r.SupportedFeatures { // a level in use is supported, even if it is no longer offered
				if s := &r.SupportedFeatures[i]; s.Name == f.Name {
					s.MaxVersion = max(s.MaxVersion, f.Finalized)
				}
			}
			r.FinalizedFeaturesEpoch = offset
			r.FinalizedFeatures = append(r.FinalizedFeatures, kmsg.ApiVersionsResponseFinalizedFeature{
				Name: f.Name, MinVersionLevel: f.Finalized, MaxVersionLevel: f.Finalized,
			})
		}
	}
}

// nodeTag is a tagged field of ApiVersions responses that Kafka does not have, and ignores: the id of
// the node, an int32. It identifies a bootstrap server before the caller sends it anything that a trace
// must name.
const nodeTag = 0x71756f // "quo"

// clusterTag is another such field: a checksum of the node's cluster id, once it has one. The response precedes the login,
// so it must not show the id itself.
const clusterTag = 0x717571

// clusterChecksum returns the four bytes of clusterTag.
func clusterChecksum(id string) string {
	return string(binary.BigEndian.AppendUint32(nil, crc32.ChecksumIEEE([]byte(id))))
}

// AppendApiVersionsRequest appends the frame of an ApiVersions request, the first on
// every connection.
func (c *Codec) AppendApiVersionsRequest(dst []byte, h Header) []byte {
	return c.AppendApiVersionsRequestOf(dst, h, Process{})
}

// AppendApiVersionsRequestOf is [Codec.AppendApiVersionsRequest] for a sender that names its process.
func (c *Codec) AppendApiVersionsRequestOf(dst []byte, h Header, sender Process) []byte {
	r := kmsg.NewApiVersionsRequest()
	sender.setIn(&r.UnknownTags)
	r.Version = h.Version
	r.ClientSoftwareName, r.ClientSoftwareVersion = "quorate", "0"
	h.API = ApiVersions
	dst, start := beginFrame(dst)
	dst = appendRequestHeader(dst, h)
	return endFrame(dst, r.AppendTo(dst), start)
}

// Peer describes a node by its ApiVersions response.
type Peer struct {
	// Versions are the newest ones that both ends understand.
	Versions Negotiated
	// Offered holds the version ranges of all APIs that the node serves.
	Offered map[API]Versions
	// Node is the node's id, or NoReplica if it reports none.
	Node core.ReplicaID
	// KRaftVersion is the kraft.version range that the node supports.
	KRaftVersion Versions
	// DescribesCluster is the result of [DescribesCluster] for the node's response.
	DescribesCluster bool
	// Stage is the highest level of [StageFeature], or 0 if the node does not list it.
	Stage int16
	// Process is zero if the node names none.
	Process Process

	cluster string // the value of clusterTag, or ""
}

// MayBe reports whether the node can be the one with an id. Kafka reports no id, and a negative one stands for a
// bootstrap server whose id is unknown.
func (p Peer) MayBe(id core.ReplicaID) bool {
	return p.Node == id || p.Node == core.NoReplica || id < 0
}

// MayBelongTo reports whether the node can belong to a cluster, whose id may be unknown. Kafka and releases up to 0.10 report
// no cluster.
func (p Peer) MayBelongTo(cluster string) bool {
	return p.cluster == "" || cluster == "" || p.cluster == clusterChecksum(cluster)
}

// StageFeature is listed by a node that has no cluster yet, or may have none.
const StageFeature = "quorate.format.stage"

// DescribesCluster reports whether a controller can serve DescribeCluster now. A Quorate controller always can. A
// Kafka controller refuses the request, and logs a stack trace, until it has read a metadata.version with KIP-919
// from the log (ControllerApis.handleDescribeCluster).
func DescribesCluster(r *kmsg.ApiVersionsResponse) bool {
	const kip919 = 15 // 3.7-IV0
	return nodeOf(r) != core.NoReplica || slices.ContainsFunc(r.FinalizedFeatures, func(f kmsg.ApiVersionsResponseFinalizedFeature) bool {
		return f.Name == "metadata.version" && f.MaxVersionLevel >= kip919
	})
}

// ReadApiVersions is like ReadPeer, but returns only the versions.
func (c *Codec) ReadApiVersions(frame []byte, h Header) (Negotiated, core.ErrorCode, error) {
	p, code, err := c.ReadPeer(frame, h)
	return p.Versions, code, err
}

// ReadPeer reads the frame of an ApiVersions response. The code is UnsupportedVersion if
// the other end knows only older versions of ApiVersions itself.
func (c *Codec) ReadPeer(frame []byte, h Header) (p Peer, code core.ErrorCode, err error) {
	p.Node = core.NoReplica
	h.API = ApiVersions
	body, err := readResponseHeader(frame, h)
	if err != nil {
		return p, 0, err
	}
	r := kmsg.NewApiVersionsResponse()
	r.Version = h.Version
	if len(body) >= 2 && core.ErrorCode(int16(body[0])<<8|int16(body[1])) == core.UnsupportedVersion {
		return p, core.UnsupportedVersion, nil // the body has version 0
	}
	if err := r.ReadFrom(body); err != nil {
		return p, 0, bodyError(h, err)
	}
	if r.ErrorCode != 0 {
		return p, core.ErrorCode(r.ErrorCode), nil
	}
	n := make(Negotiated, len(r.ApiKeys))
	p.Offered = make(map[API]Versions, len(r.ApiKeys))
	for _, k := range r.ApiKeys {
		p.Offered[API(k.ApiKey)] = Versions{k.MinVersion, k.MaxVersion, true}
		ours := c.Supported(API(k.ApiKey))
		v := min(ours.Max, k.MaxVersion)
		if ours.OK && v >= ours.Min && v >= k.MinVersion {
			n[API(k.ApiKey)] = v
		}
	}
	p.Versions = n
	for _, f := range r.SupportedFeatures {
		if f.Name == "kraft.version" {
			p.KRaftVersion = Versions{f.MinVersion, f.MaxVersion, true}
		} else if f.Name == StageFeature {
			p.Stage = f.MaxVersion
		}
	}
	p.Node, p.DescribesCluster, p.Process = nodeOf(&r), DescribesCluster(&r), processIn(&r.UnknownTags)
	r.UnknownTags.Each(func(tag uint32, value []byte) {
		if tag == clusterTag {
			p.cluster = string(value)
		}
	})
	return p, core.None, nil
}

// nodeOf returns the id in nodeTag, or NoReplica if the tag is missing.
func nodeOf(r *kmsg.ApiVersionsResponse) core.ReplicaID {
	node := core.NoReplica
	r.UnknownTags.Each(func(tag uint32, value []byte) {
		if id := core.ReplicaID(int32(beUint32(value))); tag == nodeTag && len(value) == 4 && id >= 0 {
			node = id
		}
	})
	return node
}

func beUint32(b []byte) uint32 {
	if len(b) < 4 {
		return 0
	}
	return binary.BigEndian.Uint32(b)
}
