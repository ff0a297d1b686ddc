package proofs

import (
	"fmt"

	"github.com/quorate/quorate/checker/contract"
	"github.com/quorate/quorate/spec/kraft"
)

// This file holds the lemmas about logs, votes and offsets alone. They are tested on every case of
// a small size.

func valueLemma(name, doc string, c func(try func(holds bool, format string, a ...any) bool)) contract.Lemma {
	return contract.Lemma{
		Facts: []contract.Fact{{Name: name, Doc: doc}},
		Cases: func(f func(contract.ActionID, uint64, func() string) bool) {
			c(func(holds bool, format string, a ...any) bool {
				failed := uint64(0)
				if !holds {
					failed = 1
				}
				return f(0, failed, func() string { return fmt.Sprintf(format, a...) })
			})
		},
	}
}

// rulesOf returns a context with the rules and guards of a variant.
func rulesOf(v kraft.Variant) *kraft.Ctx {
	sys := kraft.NewSystem(&roomy, v)
	sys.Software(&sys.Ctx, kraft.ReplicaA)
	return &sys.Ctx
}

// majorityLemma checks that two majorities of one voter set share a voter, for every size of set.
func majorityLemma(v kraft.Variant) contract.Lemma {
	return valueLemma("MajoritiesMeet", "two majorities of the same voters, of up to eight, have a voter in common",
		func(try func(bool, string, ...any) bool) {
			rules := rulesOf(v).Rules
			for n := 1; n <= kraft.MaxReplicas; n++ {
				for a := range int(kraft.All(n)) + 1 {
					for b := a; b <= int(kraft.All(n)); b++ {
						x, y := kraft.Set(a), kraft.Set(b)
						if x.Len() < rules.Majority(n) || y.Len() < rules.Majority(n) {
							continue
						}
						if !try(x&y != 0, "with %d voters, the majorities %s and %s do not overlap", n, x, y) {
							return
						}
					}
				}
			}
		})
}

// historyEpochs is the number of epochs in the histories that the lemmas use.
const historyEpochs = 4

// everyHistory calls f with every history of historyEpochs epochs. Each epoch may lack a leader, or
// start at any offset of an earlier epoch's log and add up to two records.
func everyHistory(f func(h *ProofState) bool) {
	var s ProofState
	var from func(e kraft.Epoch) bool
	from = func(e kraft.Epoch) bool {
		if e > historyEpochs {
			return f(&s)
		}
		s.Led[e], s.Logs[e], s.Begin[e] = 0, kraft.Log{}, 0
		if !from(e + 1) {
			return false
		}
		c := kraft.ID(e)
		for parent := range e {
			for at := s.Logs[parent].End(); at >= 0; at-- {
				past := s.Logs[parent].Slice(0, at)
				if parent > 0 && past.LastEpoch() != parent {
					continue // the log is also a prefix of an earlier epoch's log
				}
				for n := range int64(3) {
					s.Led[e], s.Begin[e], s.Logs[e] = kraft.SetOf(c), at, past
					s.Logs[e].Append(kraft.Run{Count: n, Epoch: e, Origin: c, Kind: kraft.Data})
					if !from(e + 1) {
						return false
					}
				}
			}
		}
		s.Led[e], s.Logs[e], s.Begin[e] = 0, kraft.Log{}, 0
		return true
	}
	from(1)
}

// everyGrounded lists the distinct prefixes of all epochs' logs.
func (s *ProofState) everyGrounded() []kraft.Log {
	logs := []kraft.Log{{}}
	for e := range kraft.Epoch(proofEpochs) {
		for at := s.Begin[e] + 1; at <= s.Logs[e].End(); at++ {
			logs = append(logs, s.Logs[e].Slice(0, at))
		}
	}
	return logs
}

func matchingLemma(kraft.Variant) contract.Lemma {
	return valueLemma("GroundedLogsMatch", "any two prefixes of epochs' logs match",
		func(try func(bool, string, ...any) bool) {
			everyHistory(func(h *ProofState) bool {
				logs := h.everyGrounded()
				for i := range logs {
					for j := range i {
						if !try(kraft.Matches(&logs[i], &logs[j]), "%s and %s", logs[i].String(), logs[j].String()) {
							return false
						}
					}
				}
				return true
			})
		})
}

// fetches tries every fetch of a follower from a leader of a later epoch, or of the
// epoch of its last record.
func fetches(f func(follower, leader *kraft.Log, e kraft.Epoch) bool) {
	everyHistory(func(h *ProofState) bool {
		logs := h.everyGrounded()
		for e := kraft.Epoch(1); e <= historyEpochs; e++ {
			if !h.led(e) {
				continue
			}
			for at := h.Begin[e]; at <= h.Logs[e].End(); at++ {
				leader := h.Logs[e].Slice(0, at)
				for i := range logs {
					last := logs[i].LastEpoch()
					if last > e || last == e && logs[i].End() > at {
						continue
					}
					if !f(&logs[i], &leader, e) {
						return false
					}
				}
			}
		}
		return true
	})
}

// fetchOf returns the response of a leader with log leader to a fetch from a replica with log follower.
func fetchOf(c *kraft.Ctx, follower, leader *kraft.Log, e kraft.Epoch) (kraft.Msg, bool) {
	l := kraft.NewReplica(2, 0)
	l.Role, l.Election, l.Log = kraft.Leader, kraft.Election{Epoch: e, Leader: 2}, *leader
	r := kraft.NewReplica(1, 0)
	r.Election.Epoch, r.Log = e, *follower
	asks := kraft.Msg{Kind: kraft.Fetch, Src: 1, Dst: 2, Epoch: e}
	asks.Offset, asks.LastEpoch = c.Rules.FetchFrom(&r)
	var out kraft.Outbox
	rest := kraft.Args{Count: int64(leader.End() - follower.End())}
	if !c.Take(kraft.ActionHandleFetchRequest, &l, &asks, rest, &out) && !c.Take(kraft.ActionHandleFetchRequest, &l, &asks, kraft.Args{}, &out) {
		return kraft.Msg{}, false
	}
	return out.Messages()[0], true
}

func fetchLemma(v kraft.Variant) contract.Lemma {
	return valueLemma("TakenFetchAgrees", "a leader accepts a fetch if and only if the fetcher's log is a prefix of its own, and responds with the rest",
		func(try func(bool, string, ...any) bool) {
			c := rulesOf(v)
			fetches(func(follower, leader *kraft.Log, e kraft.Epoch) bool {
				m, answered := fetchOf(c, follower, leader, e)
				begins := kraft.CommonPrefix(follower, leader) == follower.End()
				holds := answered && m.Diverging != begins
				if holds && begins {
					next := leader.Slice(follower.End(), leader.End())
					holds = m.Records.SameAs(&next)
				}
				return try(holds, "%s fetches from %s: %s", follower.String(), leader.String(), m.String())
			})
		})
}

func truncationLemma(v kraft.Variant) contract.Lemma {
	return valueLemma("TruncationKeepsAgreement", "a diverged follower truncates at least one record, and none that its leader has",
		func(try func(bool, string, ...any) bool) {
			c := rulesOf(v)
			fetches(func(follower, leader *kraft.Log, e kraft.Epoch) bool {
				m, answered := fetchOf(c, follower, leader, e)
				if !answered || !m.Diverging {
					return true
				}
				r := kraft.NewReplica(1, 0)
				r.Log = *follower
				to := c.Rules.TruncationPoint(&r, &m)
				return try(kraft.CommonPrefix(follower, leader) <= to && to < follower.End(),
					"%s fetches from %s, and is cut to %d", follower.String(), leader.String(), to)
			})
		})
}

func grantLemma(v kraft.Variant) contract.Lemma {
	return valueLemma("GrantedHasMore", "a replica that is granted a vote has a later last epoch than the voter, or the voter's log is a prefix of its own",
		func(try func(bool, string, ...any) bool) {
			c := rulesOf(v)
			everyHistory(func(h *ProofState) bool {
				logs := h.everyGrounded()
				for i := range logs {
					for j := range logs {
						voter := kraft.NewReplica(1, 0)
						voter.Log, voter.Election.Epoch = logs[i], historyEpochs+1
						voter.Stored = voter.Election
						mine, asker := &logs[i], &logs[j]
						asks := kraft.Msg{Kind: kraft.Vote, Src: 2, Dst: 1, Epoch: historyEpochs + 1, Offset: asker.End(), LastEpoch: asker.LastEpoch()}
						var out kraft.Outbox
						if !c.Take(kraft.ActionHandleVoteRequest, &voter, &asks, kraft.Args{}, &out) || !out.Messages()[0].Granted {
							continue
						}
						holds := asker.LastEpoch() > mine.LastEpoch() || kraft.CommonPrefix(mine, asker) == mine.End()
						if !try(holds, "the voter has %s, the candidate %s", mine.String(), asker.String()) {
							return false
						}
					}
				}
				return true
			})
		})
}

func watermarkLemma(v kraft.Variant) contract.Lemma {
	return valueLemma("HighWatermarkIsMajoritys", "a leader moves its high watermark to the largest offset that a majority has and that follows a record of its epoch, and never back",
		func(try func(bool, string, ...any) bool) {
			c := rulesOf(v)
			for n := 1; n <= 4; n++ {
				c.Voters = kraft.All(n)
				for code := range pow(5, n-1) * 4 * 5 * 4 {
					r := kraft.NewReplica(1, 0)
					r.Role, r.Election = kraft.Leader, kraft.Election{Epoch: 2, Leader: 1}
					x := code
					take := func(k int) kraft.Offset { d := x % k; x /= k; return kraft.Offset(d) }
					r.EpochStart = take(4)
					r.Log.Append(kraft.Run{Count: 4, Epoch: 2, Origin: 1})
					r.Disk = r.Log.Slice(0, take(5))
					r.HighWatermark = take(4) - 1
					for i := range r.End {
						r.End[i] = kraft.Unknown
						if i > 0 && i < n {
							r.End[i] = take(5) - 1
						}
					}
					have := func(o kraft.Offset) bool {
						by := kraft.Set(0)
						for i := range n {
							if end := r.End[i]; i == 0 && r.Disk.End() >= o || i > 0 && end >= o {
								by = by.With(kraft.ID(i + 1))
							}
						}
						return isMajority(by, c.Voters)
					}
					want := r.HighWatermark
					for o := r.Log.End(); o > max(r.EpochStart, r.HighWatermark); o-- {
						if have(o) {
							want = o
							break
						}
					}
					old := r.HighWatermark
					c.AdvanceHighWatermark(&r)
					if !try(r.HighWatermark == want, "of %d voters: epoch starts at %d, flushed %d, ends %v: high watermark %d -> %d",
						n, r.EpochStart, r.Disk.End(), r.End[1:n], old, r.HighWatermark) {
						return
					}
				}
			}
		})
}

func pow(b, e int) int {
	p := 1
	for ; e > 0; e-- {
		p *= b
	}
	return p
}
