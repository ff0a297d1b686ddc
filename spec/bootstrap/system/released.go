package system

import (
	"fmt"

	"github.com/quorate/quorate/checker/module"
	"github.com/quorate/quorate/spec/bootstrap"
)

// Kafka describes how the controller of a Kafka release differs from the specification.
type Kafka struct {
	// BeforeKIP1170 is set if its format writes the bootstrap records to bootstrap.checkpoint.
	BeforeKIP1170 bool
	// Bugs has the ids of the mutations that it has.
	Bugs []string
}

// unknownOfKafka holds the guarantees about rules that were not compared with Kafka's. They get no verdict for a release.
const unknownOfKafka = bootstrap.Warned | bootstrap.NoFalseWarning | bootstrap.ApiUnknown | bootstrap.LegacyDeletedSafe

// ModuleWithReleases returns [Module] with variants for Kafka's releases. find is given those two fields of a
// [module.Variant]. It is a parameter because the list of differences is in package kraft.
func ModuleWithReleases(find func(release, fixed string) (Kafka, error)) *module.Module {
	with := listing
	with.Release = func(m *Model, r *bootstrap.Rules, release, fixed string) error {
		k, err := find(release, fixed)
		if err != nil {
			return err
		}
		if formats := m.Runs > 0 || m.Reformats > 0; formats && k.BeforeKIP1170 {
			return fmt.Errorf("%w: Kafka %s lacks the format of KIP-1170", module.ErrNoVariant, release)
		}
		return AsKafka(r, k)
	}
	return module.Of(&with)
}

// AsKafka changes the rules to those of a release.
func AsKafka(r *bootstrap.Rules, k Kafka) error {
	for _, id := range k.Bugs {
		bug, ok := module.Named(Mutations, func(mu *Mutation) bool { return mu.ID == id })
		if !ok {
			return fmt.Errorf("bootstrap has no mutation %q", id)
		}
		bug.Override(r)
	}
	r.IsOfKafka, r.FormatsLegacy = true, k.BeforeKIP1170
	return nil
}

// Formatted returns a model's initial files as these rules would have written them.
func Formatted(r *bootstrap.Rules, f Files) Files {
	if r.FormatsLegacy && f.Zero.Content() != bootstrap.NoContent {
		return Files{Legacy: bootstrap.OfLegacy, Zero: bootstrap.ControlOnly}
	}
	return f
}
