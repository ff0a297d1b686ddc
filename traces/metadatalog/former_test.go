package metadatalog

import (
	"testing"

	"github.com/stretchr/testify/assert"

	"github.com/quorate/quorate/kafka/records"
)

// Node 2 registers as a controller of Kafka 4.3, and as a broker of 4.4. Node 1 is the only voter.
func TestFormerControllerThatIsABroker(t *testing.T) {
	upTo := func(level int16) []records.ControllerFeature {
		return []records.ControllerFeature{{Name: metadataVersion, MinSupportedVersion: 7, MaxSupportedVersion: level}}
	}
	kraftd := func(revision int16) []records.ControllerFeature {
		return append(upTo(34), records.ControllerFeature{Name: kraftdFeature, MaxSupportedVersion: revision})
	}
	for name, c := range map[string]struct {
		voter                           []records.ControllerFeature
		brokerFirst, inSnapshot, fenced bool
		blocks, needsNewerKraftd        bool
		awaitsBroker                    bool
	}{
		"migrated":                          {voter: kraftd(2)},
		"migrated, in a snapshot":           {voter: kraftd(2), inSnapshot: true, brokerFirst: true},
		"a controller again":                {voter: kraftd(2), brokerFirst: true, blocks: true},
		"a controller again, in a snapshot": {voter: kraftd(2), inSnapshot: true, blocks: true},
		"fenced":                            {voter: kraftd(2), fenced: true, blocks: true, awaitsBroker: true},
		"fenced, and 0.8 votes":             {voter: kraftd(1), fenced: true, blocks: true, needsNewerKraftd: true},
		"0.8 votes":                         {voter: kraftd(1), blocks: true, needsNewerKraftd: true},
		"Kafka votes":                       {voter: upTo(33), blocks: true},
	} {
		j := newValidator(new(Report), nil)
		j.snapshot = c.inSnapshot
		j.registerController(&records.RegisterControllerRecord{ControllerID: 1, Features: c.voter})
		asController := &records.RegisterControllerRecord{ControllerID: 2, Features: upTo(30)}
		if !c.brokerFirst {
			j.registerController(asController)
		}
		features := []records.BrokerFeature{records.BrokerFeature(upTo(33)[0])}
		j.register(&records.RegisterBrokerRecord{BrokerID: 2, Features: features, Fenced: true}, 0)
		j.brokers[2].fenced = c.fenced
		if c.brokerFirst {
			j.registerController(asController)
		}
		j.listRegistrations([]Voter{{ID: 1}})
		assert.Equal(t, c.blocks, j.report.Registrations[1].BlocksUpgrade, name)
		assert.Equal(t, c.needsNewerKraftd, j.report.Registrations[1].NeedsNewerKraftd, name)
		assert.Equal(t, c.awaitsBroker, j.report.Registrations[1].AwaitsBroker, name)
		assert.False(t, j.report.Registrations[1].NeedsRecovery, name)
	}
}
