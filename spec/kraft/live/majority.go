package live

import "github.com/quorate/quorate/spec/kraft"

// hasMajority reports whether every voter set that may come into force has a majority without the absent replicas.
// Progress is claimed only then, so each condition here is a [kraft.Exemption].
func (s *Settling) hasMajority(absent kraft.Set) bool {
	excuses := s.sys.Model().Excuses
	if !excuses(kraft.ExemptMinority) {
		return true
	}
	if excuses(kraft.ExemptFloor) {
		absent |= s.withFloor()
	}
	if excuses(kraft.ExemptNewerNonVoter) {
		absent |= s.newerNonVoters(absent)
	}
	committed, inForce := kraft.Offset(0), kraft.Unknown // inForce is the offset of the last committed voter set
	for i := range s.Replicas {
		if r := &s.Replicas[i]; r.HighWatermark > committed {
			committed = r.HighWatermark
			_, inForce = r.Log.VotersBelow(committed)
		}
	}
	if s.withFloor().Len() == len(s.Replicas) && excuses(kraft.ExemptFloor) {
		return false
	}
	for i := range s.Replicas {
		if s.Replicas[i].HasFloor() && excuses(kraft.ExemptFloor) {
			continue // it trusts no voter set
		}
		log := &s.Replicas[i].Log
		for end := log.End(); ; {
			voters, at := log.VotersBelow(end)
			if at < 0 {
				voters = s.ctx[i].Voters
			}
			isCommitted := at < committed
			exemption := kraft.ExemptUncommittedVoters
			if isCommitted {
				exemption = kraft.ExemptFormerVoters
			}
			needed := at == inForce || excuses(exemption)
			if needed && s.withDirectory(voters&^absent, log, end) <= voters.Len()/2 {
				return false
			}
			if end = at; isCommitted {
				break
			}
		}
	}
	return true
}

// withFloor returns the replicas that have a floor.
func (s *Settling) withFloor() (set kraft.Set) {
	for i := range s.Replicas {
		if r := &s.Replicas[i]; r.HasFloor() {
			set = set.With(r.ID)
		}
	}
	return set
}

// withDirectory counts the voters that have the directory by which the log below end names them.
func (s *Settling) withDirectory(voters kraft.Set, log *kraft.Log, end kraft.Offset) (n int) {
	if !s.sys.Model().Excuses(kraft.ExemptLostDisk) {
		return voters.Len()
	}
	for i := range s.Replicas {
		if s.ctx[i].Quorum().Counts(&s.Replicas[i], voters, log, end) {
			n++
		}
	}
	return n
}

// newerNonVoters returns the replicas that [kraft.ExemptNewerNonVoter] describes.
func (s *Settling) newerNonVoters(absent kraft.Set) (newer kraft.Set) {
	var latest kraft.Epoch
	for i := range s.Replicas {
		if r := &s.Replicas[i]; !absent.Has(r.ID) && s.ctx[i].IsVoter(r) {
			latest = max(latest, r.Log.LastEpoch())
		}
	}
	for i := range s.Replicas {
		if r := &s.Replicas[i]; r.Log.LastEpoch() > latest && !s.ctx[i].IsVoter(r) {
			newer = newer.With(r.ID)
		}
	}
	return newer
}
