package kraftd

import (
	"crypto/tls"
	"errors"
	"fmt"
	"net"
	"os"
	"sync"
	"sync/atomic"
	"time"

	"github.com/quorate/quorate/impl/core"
	"github.com/quorate/quorate/impl/node"
	"github.com/quorate/quorate/impl/sasl"
	"github.com/quorate/quorate/impl/wire"
	"github.com/quorate/quorate/internal/shared/host"
)

// stage is a controller's progress through its first start.
type stage int16

const (
	unreachable stage = iota
	empty
	formatted // formatted by this process, which has not started its replica yet
	running
)

// stageFeature is listed in the ApiVersions responses of an emptyNode. Its highest level is the stage.
const stageFeature = "quorate.format.stage"

// emptyTimeout bounds a connection from or to an emptyNode.
const emptyTimeout = 2 * time.Second

// emptyNode serves the quorum's listener while the node waits to be formatted. It reports its stage, and
// notices replicas that have a log. It never votes.
type emptyNode struct {
	cfg      node.Config
	listener host.Listener
	done     chan struct{} // closed when accept returns
	stage    atomic.Int32
	seen     atomic.Pointer[error]
}

func (o *options) listenEmpty() (*emptyNode, error) {
	l, err := o.host().Listen(o.node.Listen)
	if err != nil {
		return nil, err
	}
	e := &emptyNode{cfg: o.node, listener: l, done: make(chan struct{})}
	e.stage.Store(int32(empty))
	go e.accept()
	return e, nil
}

func (e *emptyNode) accept() {
	defer close(e.done)
	for {
		switch conn, err := e.listener.Accept(); {
		case err == nil:
			go e.serve(conn)
		case errors.Is(err, os.ErrDeadlineExceeded):
			return
		default: // such as too many open files
			time.Sleep(pollEvery)
		}
	}
}

// handOver stops accepting and returns the open listener, so that no client is refused in between.
func (e *emptyNode) handOver() net.Listener {
	e.listener.SetDeadline(time.Now())
	<-e.done
	e.listener.SetDeadline(time.Time{})
	return e.listener
}

// evidence returns an error if a request has shown that the cluster existed before.
func (e *emptyNode) evidence() error {
	if err := e.seen.Load(); err != nil {
		return *err
	}
	return nil
}

func (e *emptyNode) serve(conn net.Conn) {
	defer conn.Close()
	if e.cfg.Admit != nil && !e.cfg.Admit(e.cfg.ListenerName, conn.RemoteAddr()) {
		return
	}
	conn.SetDeadline(time.Now().Add(emptyTimeout))
	codec := &wire.Codec{Node: &e.cfg.ID, PreVote: true, Features: []wire.Feature{{Name: stageFeature, Min: 1, Max: int16(e.stage.Load())}}}
	if e.cfg.TLS != nil {
		config, err := e.cfg.TLS.Server()
		if err != nil {
			return
		}
		conn = tls.Server(conn, config)
	}
	if e.cfg.SASL != nil {
		codec.Extra = sasl.APIs()
		if _, err := e.cfg.SASL.Accept(conn, codec); err != nil {
			return
		}
	}
	for {
		var req wire.Request
		frame, err := wire.ReadFrame(conn, wire.MaxMessage, nil)
		if err != nil || codec.ReadRequest(frame, &req) != nil {
			return
		}
		switch m := &req.Message; {
		case req.API == wire.ApiVersions:
			frame = codec.AppendApiVersions(nil, req.Header, req.Refused)
		case req.API == wire.DescribeCluster:
			frame = codec.AppendDescribeCluster(nil, &req, core.NoReplica)
		case req.API == wire.DescribeQuorum:
			frame = codec.AppendDescribeQuorum(nil, &req, &wire.Quorum{
				Error: core.NotLeaderOrFollower, Leader: core.NoReplica, HighWatermark: core.UnknownOffset,
				Message: "its directory is empty, and it is waiting for the other controllers before formatting",
			})
		case m.Kind != 0 && (m.Kind != core.Fetch || m.Offset > 0):
			err := fmt.Errorf("node %d at %s has been part of a cluster before", m.From.ID, conn.RemoteAddr())
			e.seen.CompareAndSwap(nil, &err)
			return
		default:
			return
		}
		if _, err := conn.Write(frame); err != nil {
			return
		}
	}
}

// peerState is the state that another controller reported.
type peerState struct {
	addr  string
	stage stage
	id    int32
	err   error // why the controller is unreachable
}

// survey queries all addresses for their stages.
func (e *emptyNode) survey(addrs []string) []peerState {
	dialer := dialerOf(&e.cfg)
	peers := make([]peerState, len(addrs))
	var wg sync.WaitGroup
	for i, addr := range addrs {
		wg.Go(func() {
			p := &peers[i]
			conn, err := dialer.Dial(addr, time.Now().Add(emptyTimeout))
			if p.addr, p.err = addr, err; err != nil {
				return
			}
			conn.Close()
			p.stage, p.id = running, int32(conn.Peer.Node)
			for _, f := range conn.Features {
				if f.Name == stageFeature {
					p.stage = stage(f.MaxVersion)
				}
			}
		})
	}
	wg.Wait()
	return peers
}
