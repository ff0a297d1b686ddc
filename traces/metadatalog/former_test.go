package metadatalog

import (
	"testing"

	"github.com/stretchr/testify/assert"

	"github.com/quorate/quorate/kafka/records"
)

// Node 2 was a controller of Kafka 4.3 at offset 10, and is a broker of 4.4.
func TestFormerControllerThatIsABroker(t *testing.T) {
	upTo := func(level int16) []records.ControllerFeature {
		return []records.ControllerFeature{{Name: metadataVersion, MinSupportedVersion: 7, MaxSupportedVersion: level}}
	}
	kraftd := append(upTo(34), records.ControllerFeature{Name: kraftdFeature})
	for name, c := range map[string]struct {
		voter          []records.ControllerFeature
		brokerAt       int64
		fenced, blocks bool
	}{
		"migrated":           {voter: kraftd, brokerAt: 20},
		"in one snapshot":    {voter: kraftd, brokerAt: 10},
		"a controller again": {voter: kraftd, brokerAt: 5, blocks: true},
		"fenced":             {voter: kraftd, brokerAt: 20, fenced: true, blocks: true},
		"Kafka votes":        {voter: upTo(33), brokerAt: 20, blocks: true},
	} {
		j := &validator{cluster: newCluster(), report: new(Report)}
		j.now.Offset = 10
		j.registerController(&records.RegisterControllerRecord{ControllerID: 1, Features: c.voter})
		j.registerController(&records.RegisterControllerRecord{ControllerID: 2, Features: upTo(30)})
		asBroker := Registration{Role: "broker", ID: 2, Max: 33, Offset: c.brokerAt}
		j.brokers[2] = &broker{registered: true, fenced: c.fenced, registration: asBroker}
		j.listRegistrations([]Voter{{ID: 1}})
		assert.Equal(t, c.blocks, j.report.Registrations[1].BlocksUpgrade, name)
	}
}
