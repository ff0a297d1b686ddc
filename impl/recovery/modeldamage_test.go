package recovery

import (
	"fmt"
	"slices"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/quorate/quorate/checker"
	"github.com/quorate/quorate/checker/contract"
	"github.com/quorate/quorate/impl/core"
	"github.com/quorate/quorate/impl/log"
	spec "github.com/quorate/quorate/spec/designs/recovery"
)

// damagedPair is what the disks of a damaged voter and of another show.
type damagedPair struct {
	own, other    spec.Node // own has its former log
	hole          uint8
	knowsEnd, cut bool
}

// repairsOfTheModel returns the results that spec/designs/recovery allows for a repair of voter A from the copy of B.
func repairsOfTheModel(rules *spec.Rules) map[damagedPair][]string {
	const copiesOfAAndB, allCopies = 0b0011, 0b1111
	model := spec.NewWithDamage(&spec.Model{Elections: 2, Damages: 1}, rules)
	repair := contract.ActionID(slices.Index(model.Info().Actions, "Repair"))
	var queue []spec.DamageState
	seen, allowed := map[spec.DamageState]bool{}, map[damagedPair][]string{}
	add := func(s *spec.DamageState) {
		onlyA := s.Damages == 0 || s.Damage[0].Had.End > 0 && !s.Damage[0].Foreign
		if !seen[*s] && s.Result.End == 0 && onlyA {
			seen[*s], queue = true, append(queue, *s)
		}
	}
	var pair damagedPair // of the state that is being expanded
	var isAsDamaged bool
	out := checker.Collect(func(step checker.Successor[spec.DamageState]) {
		if step.Instance.Action != repair {
			add(step.State)
		} else if step.Instance.Args&allCopies == copiesOfAAndB && isAsDamaged {
			allowed[pair] = append(allowed[pair], resultOf(step.State))
		}
	})
	model.Init(out)
	for i := 0; i < len(queue); i++ {
		s := queue[i]
		own, damage := s.Nodes[0], s.Damage[0]
		isAsDamaged = own.Log.End == damage.Hole && (damage.Bound.End != spec.Beyond || damage.Bound.Epoch == own.Epoch)
		own.Log = damage.Had
		pair = damagedPair{onDisk(own), onDisk(s.Nodes[1]), damage.Hole, damage.Bound.End != spec.Beyond, own.Phase == spec.Up}
		model.Next(&s, out)
	}
	return allowed
}

// waits is the result of a repair that refuses, or leaves a floor.
const waits = "waits"

// resultOf returns the topics that scriptOf gives voter A, or waits.
func resultOf(s *spec.DamageState) (topics string) {
	l, bound, epoch := s.Nodes[0].Log, s.Damage[0].Bound, uint8(0)
	for at, r := range l.Records[:l.End] {
		epoch = r.Epoch()
		topics += fmt.Sprintf("t%d-%d", epoch, at)
	}
	if epoch < bound.Epoch || epoch == bound.Epoch && l.End < bound.End {
		return waits
	}
	return topics
}

// repair damages real files, and repairs them by hand.
func (p damagedPair) repair(t *testing.T) string {
	d := cluster(t, scriptOf(p.own), scriptOf(p.other))
	markStopped(t, d)
	if !p.knowsEnd {
		markCrashed(t, d)
		remove(log.PointFile)(t, d)
	}
	flipRecord(fmt.Sprintf("t%d-%d", p.own.Log.Records[p.hole].Epoch(), p.hole))(t, d)
	if p.cut {
		mustCut(t, d)
	}
	cfg := configOf(d, 1, 1, 2, 3)
	if err := recoverWith(Options{})(cfg); err != nil {
		require.ErrorContains(t, err, "no copy covers them all")
	} else if found := mustStart(t, cfg); found.disk.Floor == (core.Position{}) {
		return found.topics
	}
	return waits
}

// A repair by hand ends as spec/designs/recovery allows, before and after a cut. The same comparison rejects a rule without floors.
func TestRepairsOfTheModel(t *testing.T) {
	allowed, mistaken := repairsOfTheModel(new(spec.Rules)), repairsOfTheModel(&spec.Rules{NoFloorByHand: true})
	restored, rejected := 0, 0
	for pair, results := range allowed {
		got := pair.repair(t)
		if got != waits { // the files may prove less than the model's records
			require.Contains(t, results, got, "%+v", pair)
			restored++
		}
		if !slices.Contains(mistaken[pair], got) {
			rejected++
		}
	}
	require.Positive(t, restored)
	require.Positive(t, rejected)
	t.Logf("%d repairs, of which %d need no floor", len(allowed), restored)
}
