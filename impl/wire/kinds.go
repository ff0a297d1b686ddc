package wire

import (
	"slices"

	"github.com/quorate/quorate/impl/core"
)

// This file has everything that lists the kinds of the core's messages. It calls their codecs directly, since a table of
// functions would move each message to the heap.

// apis has the API of each kind.
var apis = [...]API{
	0:                     -1,
	core.Vote:             Vote,
	core.BeginQuorumEpoch: BeginQuorumEpoch,
	core.EndQuorumEpoch:   EndQuorumEpoch,
	core.Fetch:            Fetch,
	core.FetchSnapshot:    FetchSnapshot,
}

// kindOf returns the kind of an API's messages, or 0 if the core has none.
func kindOf(api API) core.MessageKind { return core.MessageKind(max(0, slices.Index(apis[:], api))) }

// kindOfRequest returns the kind of a request, or 0 if it is not for the core.
func kindOfRequest(h Header, body []byte) core.MessageKind {
	return kindOf(h.API)
}

func (c *Codec) appendRequestBody(dst []byte, version int16, m *core.Message) []byte {
	switch m.Kind {
	case core.Vote:
		return c.appendVoteRequest(dst, version, m)
	case core.BeginQuorumEpoch:
		return c.appendBeginRequest(dst, version, m)
	case core.EndQuorumEpoch:
		return c.appendEndRequest(dst, version, m)
	case core.Fetch:
		return c.appendFetchRequest(dst, version, m)
	case core.FetchSnapshot:
		return c.appendFetchSnapshotRequest(dst, version, m)
	}
	return dst
}

// readRequestBody returns the error code with which a request must be refused, if any.
func (c *Codec) readRequestBody(body []byte, version int16, req *Request, m *core.Message) (core.ErrorCode, error) {
	switch m.Kind {
	case core.Vote:
		return c.readVoteRequest(body, version, req, m)
	case core.BeginQuorumEpoch:
		return c.readBeginRequest(body, version, req, m)
	case core.EndQuorumEpoch:
		return c.readEndRequest(body, version, req, m)
	case core.Fetch:
		return c.readFetchRequest(body, version, req, m)
	case core.FetchSnapshot:
		return c.readFetchSnapshotRequest(body, version, req, m)
	}
	return 0, malformed("request of API %d", req.API)
}

func (c *Codec) appendResponseBody(dst []byte, h Header, m *core.Message) []byte {
	switch h.API {
	case Vote:
		return c.appendVoteResponse(dst, h.Version, m)
	case BeginQuorumEpoch:
		return c.appendBeginResponse(dst, h.Version, m)
	case EndQuorumEpoch:
		return c.appendEndResponse(dst, h.Version, m)
	case Fetch:
		return c.appendFetchResponse(tagFetch(dst, m), h.Version, m)
	case FetchSnapshot:
		return c.appendFetchSnapshotResponse(dst, h.Version, m)
	}
	return dst
}

// readResponseBody returns the top-level error code.
func (c *Codec) readResponseBody(body []byte, e Expect, m *core.Message) (core.ErrorCode, error) {
	switch e.API {
	case Vote:
		return c.readVoteResponse(body, e.Version, m)
	case BeginQuorumEpoch:
		return c.readBeginResponse(body, e.Version, m)
	case EndQuorumEpoch:
		return c.readEndResponse(body, e.Version, m)
	case Fetch:
		return c.readFetchResponse(body, e, m)
	case FetchSnapshot:
		return c.readFetchSnapshotResponse(body, e, m)
	}
	return 0, malformed("response of API %d", e.API)
}
