package core

import (
	"math"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestReads(t *testing.T) {
	g := newRig(t, DiskState{}, nil).lead()
	epoch := g.state().Epoch
	ok := Message{Epoch: epoch, Leader: 2}
	ok.Leader = 1
	before := &Op{Peer: 2, Correlation: g.r.peers[1].correlation, Message: Message{Kind: BeginQuorumEpoch}}
	g.step(Input{Kind: InputRead, Client: 1})
	require.Empty(t, g.out.Ops, "no record of the epoch is committed yet (K-Q01)")
	g.flush()
	g.ask(2, Message{Kind: Fetch, Epoch: epoch, Offset: 1, LastEpoch: epoch})
	require.Contains(t, g.actions(), actStartRead)
	require.Equal(t, Offset(1), g.r.reads.offset)
	// A response to a request sent before the round began does not confirm the read (K-Q02).
	g.answer(before, ok)
	require.Equal(t, []string{actHandleBeginQuorumEpochResponse, actSendBeginQuorumEpoch}, g.actions())
	require.Nil(t, g.has(OpComplete))
	o := g.request(2, BeginQuorumEpoch)
	require.Equal(t, int64(1), o.Message.Read)
	// A new read waits for the next round, even though the current round is still open.
	g.step(Input{Kind: InputRead, Client: 2})
	// Errors confirm nothing.
	g.answer(o, Message{Epoch: epoch, Leader: 1, Error: InvalidVoterKey})
	require.Nil(t, g.has(OpComplete))
	g.tick(g.now + 20)
	o = g.request(2, BeginQuorumEpoch)
	require.NotNil(t, o, "asked again")
	g.answer(o, ok)
	require.Equal(t, []string{actHandleBeginQuorumEpochResponse, actServeRead, actStartRead, actSendBeginQuorumEpoch}, g.actions())
	require.Equal(t, int64(1), g.out.Ops[0].Event.Recv.Read, "known by the correlation")
	done := g.has(OpComplete)
	require.Equal(t, ClientID(1), done.Client)
	require.Equal(t, Result{Offset: 1}, done.Result)
	g.answer(g.request(2, BeginQuorumEpoch), ok)
	require.Equal(t, ClientID(2), g.has(OpComplete).Client)

	// One voter counts once, however often it answers.
	g = newRig(t, file(4, -1, 1), func(c *Config) { c.Voters = voters(1, 2, 3, 4, 5) })
	o = g.request(3, Vote)
	g.answer(g.request(2, Vote), Message{Epoch: 4, Leader: -1, Granted: true})
	g.answer(o, Message{Epoch: 4, Leader: -1, Granted: true})
	g.flush()
	g.r.resetConnections()
	g.ask(2, Message{Kind: Fetch, Epoch: 4, Offset: 1, LastEpoch: 4})
	g.ask(3, Message{Kind: Fetch, Epoch: 4, Offset: 1, LastEpoch: 4})
	g.step(Input{Kind: InputRead, Client: 1})
	for range 3 {
		p := &g.r.peers[1]
		g.answer(&Op{Peer: 2, Correlation: p.correlation, Message: Message{Kind: BeginQuorumEpoch}}, Message{Epoch: 4, Leader: 1})
		require.Nil(t, g.has(OpComplete))
		g.tick(g.now + 1000)
	}

	f := newRig(t, DiskState{}, nil).follow(4)
	f.step(Input{Kind: InputRead, Client: 1})
	require.Equal(t, Result{Error: NotLeaderOrFollower}, f.has(OpComplete).Result)
}

func TestClientAppends(t *testing.T) {
	g := newRig(t, DiskState{}, func(c *Config) {
		c.Voters = voters(1)
		c.AppendLinger, c.MaxBatchRecords, c.MaxBatchBytes, c.MaxPendingAppends = 10, 4, 8, 4
	})
	g.flush()
	put := func(id ClientID, sizes ...int) *Op {
		in := Input{Kind: InputAppend, Client: id}
		for _, n := range sizes {
			in.Records = append(in.Records, make([]byte, n))
		}
		g.step(in)
		return g.has(OpComplete)
	}
	require.Equal(t, InvalidRequest, put(1).Result.Error)
	require.Equal(t, MessageTooLarge, put(1, 1, 1, 1, 1, 1).Result.Error)
	require.Equal(t, MessageTooLarge, put(1, 9).Result.Error)
	// Appends within the linger time share a batch and a flush.
	require.Nil(t, put(1, 1))
	require.Equal(t, g.now+10, g.out.Wake)
	g.now += 4
	require.Nil(t, put(2, 1, 1))
	require.Empty(t, g.out.Ops)
	g.tick(g.now + 6)
	require.Equal(t, []OpKind{OpAppendData, OpEvent, OpFlush}, g.kinds())
	o := g.has(OpAppendData)
	require.Equal(t, []Offset{1, 4}, []Offset{o.Base, o.End})
	require.Len(t, o.Records, 3)
	g.flush()
	require.Equal(t, Result{Offset: 1}, g.out.Ops[1].Result)
	require.Equal(t, Result{Offset: 2}, g.out.Ops[2].Result)
	// A full batch does not linger; an append is never split (KAFKA-14204).
	put(3, 1, 1)
	put(4, 1, 1, 1)
	require.Equal(t, []OpKind{OpAppendData, OpEvent, OpAppendData, OpEvent, OpFlush}, g.kinds())
	require.Len(t, g.out.Ops[0].Records, 2)
	require.Len(t, g.out.Ops[2].Records, 3)
	put(5, 1)
	put(6, 1)
	require.Equal(t, Result{Error: ThrottlingQuotaExceeded, Reason: "the limit of 4 uncommitted writes is reached: retry later"}, put(7, 1).Result)
}

func TestConfigAndDiskAreChecked(t *testing.T) {
	var out Effects
	for _, c := range []struct {
		cfg  Config
		disk DiskState
	}{
		{Config{ElectionTimeout: -1}, DiskState{}},
		{Config{MaxBatchBytes: -1}, DiskState{}},
		{Config{ID: -2}, DiskState{}},
		{Config{Voters: voters(1, 1)}, DiskState{}},
		{Config{Voters: voters(-1)}, DiskState{}},
		{Config{}, DiskState{HasElection: true, LogStart: 1, LogEnd: 2, Epochs: []EpochStart{{1, 1}}}},
		{Config{}, DiskState{HasElection: true, LogEnd: 2}},
		{Config{}, logOf(-1, EpochStart{1, 0})},
		{Config{}, logOf(2, EpochStart{0, 0})},
		{Config{}, logOf(2, EpochStart{1, 1})},
		{Config{}, logOf(2, EpochStart{1, 0}, EpochStart{1, 1})},
		{Config{}, logOf(2, EpochStart{1, 0}, EpochStart{2, 2})},
		{Config{ID: -1}, file(1, -1, 3)},
		{Config{}, file(-1, -1, -1)},
		{Config{}, file(math.MaxInt32, -1, -1)},
		{Config{}, DiskState{
			HasElection: true, Election: Election{Epoch: 1, Leader: NoReplica, Voted: NoKey},
			LogEnd: 2, Epochs: []EpochStart{{math.MaxInt32, 0}},
		}},
	} {
		_, err := New(c.cfg, c.disk, 0, &out)
		require.Error(t, err, "%+v", c)
	}
	_, err := New(Config{}, logOf(2, EpochStart{1, 0}, EpochStart{2, 1}), 0, &out)
	require.NoError(t, err)
	_, err = New(Config{}, DiskState{LogEnd: 2, Epochs: []EpochStart{{1, 0}}}, 0, &out)
	require.EqualError(t, err, "core: quorum-state is missing, but the log ends at 2: the vote and the epoch are lost")
}

// A leader is busy until its batch is committed. After a batch of several records, it stays busy until the
// caught-up voters fetch again or one tick passes.
func TestBusy(t *testing.T) {
	g := newRig(t, DiskState{}, nil)
	require.False(t, g.r.Busy() || g.r.Stuck())
	g.lead()
	epoch := g.state().Epoch
	fetch := func(from ReplicaID, offset Offset) {
		g.ask(from, Message{Kind: Fetch, Epoch: epoch, Offset: offset, LastEpoch: epoch, HighWatermark: UnknownOffset})
	}
	put := func(n int) { g.step(Input{Kind: InputAppend, Client: 1, Records: make([][]byte, n)}) }
	g.flush()
	require.True(t, g.r.Busy(), "nothing is committed yet")
	fetch(3, 1)
	require.False(t, g.r.Busy())
	put(1)
	require.True(t, g.r.Busy(), "one record is not committed")
	g.tick(g.now + Patience - 1)
	require.False(t, g.r.Stuck())
	g.tick(g.now + 1)
	require.True(t, g.r.Stuck(), "nothing was committed for so long")
	g.flush()
	fetch(3, 2)
	fetch(2, 2)
	require.False(t, g.r.Busy() || g.r.Stuck())
	for _, passes := range []bool{false, true} {
		base := g.state().LogEnd
		put(2)
		g.flush()
		fetch(3, base+2)
		require.Equal(t, base+2, g.state().HighWatermark)
		require.True(t, g.r.Busy(), "2 has yet to fetch")
		if passes {
			g.tick(g.now + 1)
		} else {
			fetch(2, base+2)
		}
		require.False(t, g.r.Busy())
	}
}

// Queued appends are packed into as few batches as the limits allow, and a full batch is written immediately.
func TestBatchesAreLimited(t *testing.T) {
	for _, c := range []struct{ records, bytes int }{{4, 100}, {100, 8}} {
		g := newRig(t, DiskState{}, func(cfg *Config) {
			cfg.Voters, cfg.AppendLinger, cfg.MaxBatchRecords, cfg.MaxBatchBytes = voters(1), 10, c.records, c.bytes
		})
		g.flush()
		for _, put := range []struct {
			records int
			written []int
		}{{2, nil}, {2, []int{4}}, {2, nil}, {1, nil}, {2, []int{3, 2}}} {
			in := Input{Kind: InputAppend, Client: 1}
			for range put.records {
				in.Records = append(in.Records, []byte{1, 2})
			}
			var written []int
			for _, o := range g.step(in) {
				if o.Kind == OpAppendData {
					written = append(written, len(o.Records))
				}
			}
			require.Equal(t, put.written, written, "%+v", c)
		}
	}
}

// Each append completes exactly once, however many are pending.
func TestManyAppends(t *testing.T) {
	g := newRig(t, DiskState{}, func(c *Config) { c.MaxBatchRecords, c.AppendLinger = 100, 10 }).lead()
	g.flush()
	done := map[ClientID]int{}
	count := func() {
		for _, o := range g.out.Ops {
			if o.Kind == OpComplete {
				require.Equal(t, Result{Offset: Offset(o.Client)}, o.Result)
				done[o.Client]++
			}
		}
	}
	const all = 2000
	for i := range ClientID(all) {
		g.step(Input{Kind: InputAppend, Client: i + 1, Records: [][]byte{{1}}})
	}
	g.flush()
	epoch := g.state().Epoch
	for end := Offset(1); end <= all+1; end += 100 {
		g.ask(2, Message{Kind: Fetch, Epoch: epoch, Offset: end, LastEpoch: epoch, HighWatermark: UnknownOffset})
		count()
		require.Len(t, done, int(end)-1)
	}
	for client, n := range done {
		require.Equal(t, 1, n, "client %d", client)
	}
}
