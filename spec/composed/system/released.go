package system

import (
	"fmt"

	"github.com/quorate/quorate/checker/module"
	bootstrapsystem "github.com/quorate/quorate/spec/bootstrap/system"
	"github.com/quorate/quorate/spec/composed"
	"github.com/quorate/quorate/spec/kraft/released"
	kraftsystem "github.com/quorate/quorate/spec/kraft/system"
)

// firstWithKIP1170 is the first release whose Formatter writes the bootstrap records to the zero checkpoint.
const firstWithKIP1170 released.Release = 404

// KafkaController returns the controller of a release, for [bootstrapsystem.ModuleWithReleases]. Its arguments are those of
// [kraftsystem.SelectDifferences].
func KafkaController(release, fixed string) (bootstrapsystem.Kafka, error) {
	d, err := kraftsystem.SelectDifferences(release, fixed)
	if err != nil {
		return bootstrapsystem.Kafka{}, err
	}
	if d.Release == 0 && len(d.Controller) == 0 {
		return bootstrapsystem.Kafka{}, fmt.Errorf("%w: %s needs a model with KRaft's replicas", module.ErrNoVariant, release)
	}
	return controllerOf(d), nil
}

func controllerOf(d *kraftsystem.Differences) bootstrapsystem.Kafka {
	k := bootstrapsystem.Kafka{BeforeKIP1170: d.Release != 0 && d.Release < firstWithKIP1170}
	for _, s := range d.Controller {
		k.Bugs = append(k.Bugs, s.ID)
	}
	return k
}

// asReleased gives the replicas and the controllers of a model the rules of a release.
func asReleased(m *Model, r *composed.Rules, release, fixed string) error {
	d, err := kraftsystem.SelectDifferences(release, fixed)
	if err != nil {
		return err
	}
	m = m.without()
	lacks := d.Lacks(&m.Model)
	if m.ClusterID && d.Release != 0 {
		lacks = "cluster-id discovery (KIP-1262); -set no-cluster-id=1 leaves that out"
	}
	if lacks != "" {
		return fmt.Errorf("%w: Kafka %s lacks %s", module.ErrNoVariant, release, lacks)
	}
	d.Apply(&m.Model, r.Spec)
	return bootstrapsystem.AsKafka(r.Bootstrap, controllerOf(d))
}
