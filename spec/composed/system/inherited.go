package system

import (
	"slices"

	"github.com/quorate/quorate/checker/contract"
	"github.com/quorate/quorate/spec/composed"
	"github.com/quorate/quorate/spec/kraft/runner"
)

// AllProperties lists those of KRaft and those of a process, in the order of their bits.
var AllProperties = withInherited(composed.Properties()...)

// appended lists the numbers of KRaft's other safety properties, which come last here. No model here enables a KIP.
var appended = func() (numbers []int) {
	omitted := runner.PropertiesOfKIPs.Or(contract.PropSet{First: 1<<composed.NumInherited - 1})
	for i, p := range runner.AllProperties {
		if p.Kind != contract.Sometimes && !omitted.Has(i) {
			numbers = append(numbers, i)
		}
	}
	return numbers
}()

// withInherited returns the properties of this package between those of KRaft.
func withInherited(own ...contract.Property) []contract.Property {
	all := slices.Concat(runner.AllProperties[:composed.NumInherited], own)
	for _, i := range appended {
		all = append(all, runner.AllProperties[i])
	}
	if len(all) > 64 {
		panic("composed: more than 64 properties need contract.MoreSystem")
	}
	return runner.Inherited(all...)
}

// inherit converts a set of KRaft's safety properties to the bits of this package.
func inherit(set contract.PropSet) contract.Props {
	numProperties := len(AllProperties)
	bits := set.First & (1<<composed.NumInherited - 1)
	for at, i := range appended {
		if set.Has(i) {
			bits |= 1 << (numProperties - len(appended) + at)
		}
	}
	return bits
}
