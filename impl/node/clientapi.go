package node

import (
	"bufio"
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"time"

	"github.com/quorate/quorate/impl/core"
	"github.com/quorate/quorate/impl/node/internal/server"
	"github.com/quorate/quorate/internal/node/host"
	"github.com/twmb/franz-go/pkg/kerr"
)

// The client protocol is PROVISIONAL, until Kafka's protocol has appends and reads, and may be removed without
// notice. It has no authentication, so its listener (client.listener) should be on loopback.
//
// A request and a response are a line of JSON each, one after the other on a
// connection:
//
//	{"op":"append","value":"aGVsbG8="}  {"offset":7}
//	{"op":"read"}                       {"end":8,"offset":7,"value":"aGVsbG8="}
//	{"op":"values","from":0}            {"values":[{"offset":7,"value":"aGVsbG8="}]}
//	{"op":"state"}                      {"state":{"id":1,"role":"Leader", …}}
//
// Values are base64. The response to a failed append or read has "error" (Kafka's name), "code" (its number),
// "leader" (-1 if unknown) and "unknown", which is true if the append may yet take effect. "values" lists this
// node's committed values, up to a limit; it is not linearizable.

// maxLine bounds a line of the client protocol.
const maxLine = 2 << 20

// Request is a request of the provisional client protocol.
type Request struct {
	Op    string `json:"op"`
	Value []byte `json:"value,omitempty"`
	From  int64  `json:"from,omitempty"`
}

// Response is a response of the provisional client protocol.
type Response struct {
	Offset  int64         `json:"offset"`
	End     int64         `json:"end,omitempty"`
	Value   []byte        `json:"value,omitempty"`
	Values  []ClientValue `json:"values,omitempty"`
	State   *ClientState  `json:"state,omitempty"`
	Error   string        `json:"error,omitempty"`
	Code    int16         `json:"code,omitempty"`
	Unknown bool          `json:"unknown,omitempty"`
	Leader  int32         `json:"leader,omitempty"`
}

// ClientValue is a committed value.
type ClientValue struct {
	Offset int64  `json:"offset"`
	Value  []byte `json:"value"`
}

// ClientState is the state of a node.
type ClientState struct {
	ID            int32  `json:"id"`
	Incarnation   int32  `json:"incarnation"`
	Role          string `json:"role"`
	Epoch         int32  `json:"epoch"`
	Leader        int32  `json:"leader"`
	HighWatermark int64  `json:"highWatermark"`
	LogEnd        int64  `json:"logEnd"`
	Flushed       int64  `json:"flushed"`
	Applied       int64  `json:"applied"`
}

// serveClient answers the requests of a client's connection.
func (n *Node) serveClient(conn net.Conn) {
	defer conn.Close()
	r := bufio.NewReaderSize(conn, 64<<10)
	for {
		conn.SetReadDeadline(time.Now().Add(server.DefaultLimits.Idle))
		line, err := readLine(r)
		if errors.Is(err, errLine) {
			n.server.Refuse(RefusedFrame, conn, err.Error())
			conn.SetWriteDeadline(time.Now().Add(server.DefaultLimits.Write))
			json.NewEncoder(conn).Encode(Response{Error: "MESSAGE_TOO_LARGE: " + err.Error(), Code: int16(core.MessageTooLarge)})
		}
		if err != nil {
			return
		}
		var q Request
		var p Response
		d := json.NewDecoder(bytes.NewReader(line))
		d.DisallowUnknownFields()
		if err := d.Decode(&q); err != nil {
			p = Response{Error: "INVALID_REQUEST: " + err.Error(), Code: int16(core.InvalidRequest)}
		} else if !n.allowsAnonymous() {
			n.server.Refuse(RefusedPrincipal, conn, "the client listener has no authentication, and "+Anonymous+" is not authorized")
			p = Response{Error: "CLUSTER_AUTHORIZATION_FAILED: " + Anonymous + " is not authorized by super.users or ssl.client.auth", Code: kerr.ClusterAuthorizationFailed.Code}
		} else {
			p = n.answer(&q)
		}
		b, err := json.Marshal(&p)
		if err != nil {
			return
		}
		conn.SetWriteDeadline(time.Now().Add(server.DefaultLimits.Write))
		if _, err := conn.Write(append(b, '\n')); err != nil {
			return
		}
	}
}

var errLine = fmt.Errorf("the line exceeds the client protocol's limit of %d bytes", maxLine)

func readLine(r *bufio.Reader) ([]byte, error) {
	var line []byte
	for {
		part, err := r.ReadSlice('\n')
		line = append(line, part...)
		if len(line) > maxLine {
			return nil, errLine
		}
		if !errors.Is(err, bufio.ErrBufferFull) {
			return line, err
		}
	}
}

func (n *Node) answer(q *Request) Response {
	switch q.Op {
	case "append":
		offset, _, err := n.Propose(n.group.Ctx, [][]byte{q.Value})
		return answerOf(Response{Offset: offset}, err)
	case "read":
		end, err := n.Read(n.group.Ctx)
		last := n.values.below(end)
		return answerOf(Response{End: end, Offset: last.Offset, Value: last.Value}, err)
	case "values":
		var p Response
		for _, v := range n.Values(q.From) {
			p.Values = append(p.Values, ClientValue(v))
		}
		return p
	case "state":
		s := n.State()
		return Response{State: &ClientState{
			ID: int32(s.ID), Incarnation: s.Incarnation, Role: s.Role.String(), Epoch: int32(s.Epoch), Leader: int32(s.Leader),
			HighWatermark: int64(s.HighWatermark), LogEnd: int64(s.LogEnd), Flushed: int64(s.Flushed), Applied: s.Applied,
		}}
	}
	return Response{Error: "INVALID_REQUEST: unknown op", Code: int16(core.InvalidRequest)}
}

func answerOf(ok Response, err error) Response {
	var failed *OpError
	if !errors.As(err, &failed) {
		return ok
	}
	return Response{Error: failed.Error(), Code: int16(failed.Code), Unknown: failed.Unknown, Leader: int32(failed.Leader)}
}

// Client uses the provisional client protocol on one connection, one request at a time. It is unusable after a
// transport error.
type Client struct {
	conn net.Conn
	r    *bufio.Reader
}

// DialClient connects to the client listener of a node.
func DialClient(ctx context.Context, addr string) (*Client, error) {
	conn, err := host.OS.Dial(ctx, "tcp", addr)
	if err != nil {
		return nil, err
	}
	return &Client{conn: conn, r: bufio.NewReaderSize(conn, 4<<10)}, nil
}

// Close closes the connection.
func (c *Client) Close() error { return c.conn.Close() }

// Do sends a request and waits for its response, until the context's deadline. After
// an error an append may or may not take effect.
func (c *Client) Do(ctx context.Context, q *Request) (*Response, error) {
	deadline, _ := ctx.Deadline() // the zero time means no deadline
	c.conn.SetDeadline(deadline)
	stop := context.AfterFunc(ctx, func() { c.conn.SetDeadline(time.Now()) })
	defer stop()
	b, err := json.Marshal(q)
	if err != nil {
		return nil, err
	}
	if _, err := c.conn.Write(append(b, '\n')); err != nil {
		return nil, err
	}
	line, err := c.r.ReadBytes('\n')
	if err != nil {
		if errors.Is(err, io.EOF) {
			err = io.ErrUnexpectedEOF
		}
		return nil, err
	}
	p := new(Response)
	if err := json.Unmarshal(line, p); err != nil {
		return nil, err
	}
	return p, nil
}

// Err returns the failure in the response, or nil.
func (p *Response) Err() error {
	if p.Error == "" {
		return nil
	}
	return &OpError{Code: core.ErrorCode(p.Code), Unknown: p.Unknown, Leader: core.ReplicaID(p.Leader), Cause: errors.New(p.Error)}
}
