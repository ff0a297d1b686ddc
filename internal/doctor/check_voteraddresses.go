package doctor

// This file checks that the voters can be reached at their addresses in the voter set.

import (
	"fmt"
	"net"
	"slices"

	"github.com/quorate/quorate/internal/kafkalogs/diagnosis"
)

var _ = register(check{
	order: 35, name: "voter-addresses", statement: "each running voter is reached at its address in the voter set",
	required: true, run: (*checker).voterAddresses,
})

// unreachedVoter is a voter that follows the leader, and the failed attempt to reach its address in the voter set.
type unreachedVoter struct {
	replicaState
	attempt *Response
}

// voterAttempts returns the voters that the probe has reached at those addresses, and those that it has not.
func voterAttempts(all []Response, leader *Response) (reached []int32, unreached []unreachedVoter) {
	for _, v := range leader.quorum.CurrentVoters {
		address := leader.voters[v.ReplicaID]
		i := slices.IndexFunc(all, func(r Response) bool { return r.broker == nil && r.Address == address })
		switch {
		case i < 0:
		case all[i].answered:
			reached = append(reached, v.ReplicaID)
		case all[i].unreached && fetches(leader.quorum, v):
			unreached = append(unreached, unreachedVoter{v, &all[i]})
		}
	}
	return reached, unreached
}

// voterAddresses checks the addresses that the next election needs. Until then, a wrong one does no harm: followers
// make the connections, and keep them.
func (c *checker) voterAddresses() {
	leader := leaderOf(c.live)
	if leader == nil {
		return
	}
	reached, unreached := voterAttempts(c.live, leader)
	for _, v := range unreached {
		id, address := v.ReplicaID, v.attempt.Address
		detail := fmt.Sprintf("voter %d cannot be reached at its address in the voter set, %s", id, address)
		switch {
		case id != c.leader && silence(leader.quorum, v.replicaState) > findLeaderWithin/2:
			c.unknown(detail+", and may just have stopped", later, id)
		case len(reached) == 0 && !v.attempt.silent: // the names or routes may exist only in the voters' network
			c.unknown(detail+", from this machine", "a run of the doctor in the voters' network", id)
		default:
			f := c.failsBecause(diagnosis.Unreachable, one(id), detail+", although it runs", v.attempt.evidence())
			f.Advice = "The next election needs that address. Correct the node's advertised.listeners, or " +
				"controller.quorum.voters in a static quorum, and restart one node at a time. " +
				"If the address is right, check the firewall."
			if host, port, err := net.SplitHostPort(address); err == nil {
				f.Fill("HOST", host)
				f.Fill("PORT", port)
			}
		}
	}
	if len(reached) > 0 {
		c.holds("%s, from this machine", diagnosis.Nodes(reached...))
	}
}
