//go:build with_tla

package etcdraft

import (
	"bytes"
	"io"
	"log"
	"log/slog"
	"math/rand/v2"
	"slices"
	"strconv"
	"testing"
	"testing/synctest"

	"github.com/stretchr/testify/require"
	"go.etcd.io/raft/v3"
	"go.etcd.io/raft/v3/raftpb"
)

// tracer logs the events from etcd's tracing hooks for modeltest.Conform. The log numbers nodes from 0.
type tracer struct{ *slog.Logger }

func actor(id string) int {
	n, _ := strconv.Atoi(id)
	return n - 1
}

func (l tracer) TraceEvent(e *raft.TracingEvent) {
	// Some hooks run in the middle of a step, so their lines omit the fields that are about to change.
	role := []any{"actor", actor(e.NodeID), "role", e.Role, "term", e.State.Term}
	state := append(role, "vote", actor(e.State.Vote), "commit", e.State.Commit, "last", e.LogSize)
	switch m := e.Message; {
	case e.Name == "BecomeFollower", e.Name == "Replicate":
		l.Info(e.Name, role...)
	case m == nil:
		l.Info(e.Name, state...)
	case actor(m.To) == actor(e.NodeID) && e.Name[0] == 'R':
		l.message("Receive", m)
	case m.Type == "MsgApp":
		l.Info("SendAppend", append(state, "to", actor(m.To), "index", m.Index, "entries", m.EntryLength)...)
	case m.Type == "MsgHeartbeat":
		l.Info("SendHeartbeat", append(state, "b", actor(m.To))...)
	} // The other messages are part of the step that causes them, and are compared when they are received or lost.
}

func (l tracer) message(action string, m *raft.TracingMessage) {
	body := []any{"type", m.Type, "term", m.Term, "index", m.Index, "entries", m.EntryLength, "commit", m.Commit, "reject", m.Reject}
	if m.Type != "MsgAppResp" { // in MsgAppResp this field is a hint, which the model does not specify
		body = append(body, "logTerm", m.LogTerm)
	}
	l.Info(action, "from", actor(m.From), "to", actor(m.To), slog.Group("body", body...))
}

// fault logs a network fault that affects a message.
func (l tracer) fault(action string, m *raftpb.Message) {
	l.message(action, &raft.TracingMessage{
		Type: m.GetType().String(), From: strconv.FormatUint(m.GetFrom(), 10), To: strconv.FormatUint(m.GetTo(), 10), Term: m.GetTerm(),
		Index: m.GetIndex(), LogTerm: m.GetLogTerm(), EntryLength: len(m.GetEntries()), Commit: m.GetCommit(), Reject: m.GetReject(),
	})
}

// storage is a disk whose voters are fixed from the start.
type storage struct {
	*raft.MemoryStorage
	voters []uint64
}

func (s storage) InitialState() (*raftpb.HardState, *raftpb.ConfState, error) {
	state, _, err := s.MemoryStorage.InitialState()
	return state, &raftpb.ConfState{Voters: s.voters}, err
}

// run is a random run of etcd's raft.
type run struct {
	nodes, steps int
	seed         uint64
	// forgetsVote is a bug of the application: it does not store the vote.
	forgetsVote bool
}

// batch is the maximum number of entries in a message.
const batch = 3

// record returns the run's log. The hooks sleep for each message, so it uses a virtual clock.
func (r run) record(t *testing.T) []byte {
	var out bytes.Buffer
	synctest.Test(t, func(t *testing.T) { r.execute(t, tracer{slog.New(slog.NewJSONHandler(&out, nil))}) })
	return out.Bytes()
}

func (r run) execute(t *testing.T, trace tracer) {
	random := rand.New(rand.NewPCG(r.seed, 0))
	nodes, disks := make([]*raft.RawNode, r.nodes), make([]storage, r.nodes)
	start := func(i int) {
		var err error
		nodes[i], err = raft.NewRawNode(&raft.Config{
			ID: uint64(i + 1), ElectionTick: 10, HeartbeatTick: 1, Storage: disks[i], MaxSizePerMsg: 4 * batch, MaxInflightMsgs: 4,
			DisableProposalForwarding: true, Logger: &raft.DefaultLogger{Logger: log.New(io.Discard, "", 0)}, TraceLogger: &restarting{tracer: trace},
		})
		require.NoError(t, err)
	}
	for i := range nodes {
		disks[i] = storage{raft.NewMemoryStorage(), []uint64{1, 2, 3, 4, 5}[:r.nodes]}
		start(i)
	}
	var network []*raftpb.Message
	cutOff := uint64(0)
	for range r.steps {
		i := random.IntN(r.nodes)
		node, leads := nodes[i], func(n *raft.RawNode) bool { return n.BasicStatus().RaftState == raft.StateLeader }
		switch dice := random.IntN(2000); {
		case dice < 2:
			start(i)
		case dice < 4:
			cutOff = uint64(random.IntN(r.nodes + 2))
		case dice < 6 || dice < 30 && !slices.ContainsFunc(nodes, leads):
			require.NoError(t, node.Campaign())
		case dice < 80 && leads(node):
			node.Tick()
		case dice < 160 && leads(node):
			require.NoError(t, node.Propose(nil))
		case dice < 1000 && node.HasReady():
			ready := node.Ready()
			if state := ready.HardState; !raft.IsEmptyHardState(state) {
				if r.forgetsVote {
					state = &raftpb.HardState{Term: state.Term, Commit: state.Commit}
				}
				require.NoError(t, disks[i].SetHardState(state))
			}
			require.NoError(t, disks[i].Append(ready.Entries))
			network = append(network, ready.Messages...)
			node.Advance(ready)
		case len(network) > 0:
			k := random.IntN(min(len(network), 4))
			m := network[k]
			if dice%50 == 0 {
				trace.fault("Duplicate", m)
			} else {
				network = slices.Delete(network, k, k+1)
			}
			if dice%30 == 1 || m.GetFrom() == cutOff || m.GetTo() == cutOff {
				trace.fault("Lose", m)
			} else {
				require.NoError(t, nodes[m.GetTo()-1].Step(m))
			}
		}
	}
}

// restarting reorders the two events of a node's start. etcd emits InitState before the node has read its disk, and
// BecomeFollower, which carries the state, afterwards.
type restarting struct {
	tracer
	started bool
}

func (l *restarting) TraceEvent(e *raft.TracingEvent) {
	switch {
	case l.started:
		l.tracer.TraceEvent(e)
	case e.Name == "BecomeFollower":
		e.Name, l.started = "InitState", true
		l.tracer.TraceEvent(e)
	}
}
