package core

import (
	"testing"

	"github.com/stretchr/testify/require"
)

// requestsOf returns each kind of request from or about a replica, for a leader in epoch 1 with a committed log.
func requestsOf(v Voter, end Offset) (all [][]Input) {
	changes := []InputKind{InputRemoveVoter, InputUpdateVoter, InputUpgradeKRaftVersion, InputTransferLeadership}
	for _, kind := range changes {
		all = append(all, []Input{{Kind: kind, Client: 7, Voter: v, VoterSet: []Voter{v}, Peer: v.Key.ID, Epoch: 1}})
	}
	request := func(m Message) Input {
		m.From, m.Offset, m.LastEpoch, m.Preferred = v.Key, end, 1, []ReplicaKey{v.Key}
		return Input{Kind: InputRequest, Conn: 99, Message: &m}
	}
	all = append(all, []Input{
		request(Message{Kind: Fetch, Epoch: 1, To: NoKey}),
		{Kind: InputAddVoter, Client: 8, Voter: v},
		{Kind: InputVoterChecked, Client: 8, Voter: v},
	})
	for kind := Vote; kind <= FetchSnapshot; kind++ {
		for _, epoch := range []Epoch{1, 2} {
			all = append(all, []Input{request(Message{Kind: kind, Epoch: epoch, To: NoKey})})
		}
	}
	return append(all, []Input{request(Message{Kind: Vote, Epoch: 1, To: v.Key, PreVote: true})})
}

// An entry without a directory id matches any directory, so a request may name it by another key. Each request is
// followed by an update of each voter, since it may have changed the set.
func TestRequestsAgainstVotersWithoutDirectoryIDs(t *testing.T) {
	for lacking := range 1 << 3 {
		var set, senders []Voter
		for id := ReplicaID(1); id <= 4; id++ {
			own, none := testVoter(id, 1), testVoter(id, 1)
			none.Key.Directory = DirectoryID{}
			senders = append(senders, own, none, testVoter(id, 2))
			if lacking>>(id-1)&1 == 1 {
				own = none
			}
			set = append(set, own)
		}
		lead := func() *rig {
			g := newRig(t, DiskState{VoterSets: []VoterSet{{ZeroCheckpoint, set[:3]}}}, func(c *Config) {
				c.Voters, c.Directory, c.Info = nil, testVoter(1, 1).Key.Directory, "host1"
			}).lead()
			g.commit(testVoter(2, 1))
			return g
		}
		s := lead().state()
		require.Equal(t, s.LogEnd, s.HighWatermark)
		for _, v := range senders {
			for _, inputs := range requestsOf(v, s.LogEnd) {
				g := lead()
				require.NotPanics(t, func() {
					for _, in := range inputs {
						g.step(in)
					}
					for id := ReplicaID(1); id <= 4 && g.state().Role == Leader; id++ {
						g.commit(testVoter(2, 1))
						g.commit(testVoter(3, 1))
						g.change(InputUpdateVoter, testVoter(id, 1))
					}
					g.tick(g.now + 5000)
				}, "voters %v, inputs %+v", set[:3], inputs)
			}
		}
	}
}
