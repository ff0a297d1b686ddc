package brokers

import (
	"strconv"

	"github.com/quorate/quorate/impl/configdef"
	"github.com/quorate/quorate/impl/image"
	"github.com/quorate/quorate/impl/metadata"
)

// RulesOf returns the configuration rules of a cluster. Their Releases are empty if no Kafka broker is
// registered. s may be nil.
func RulesOf(m *image.Image, s *Settings) configdef.Rules {
	dynamic := func(broker string) configdef.Values {
		return func(name string) (string, bool) { return m.Config(configdef.Broker, broker, name) }
	}
	rules := configdef.Rules{Cluster: dynamic("")}
	if s != nil {
		rules.Node, rules.Static = dynamic(strconv.Itoa(int(s.Node))), configdef.ValuesOf(s.Static)
	}
	for _, b := range m.Brokers {
		for _, f := range b.Features {
			// A kraftd with the role broker loads no configurations. It stays fenced, and supports a
			// metadata.version that no Kafka release has.
			if observer := b.Fenced && f.MaxSupportedVersion == int16(metadata.MaxVersion); f.Name == metadata.VersionFeature && !observer {
				rules.Releases |= configdef.ReleaseOf(f.MaxSupportedVersion)
			}
		}
	}
	return rules
}
