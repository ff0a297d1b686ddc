package config

import (
	"os"
	"regexp"
	"slices"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/quorate/quorate/impl/configdef"
)

// TestEveryDynamicKey sets each of Kafka's broker keys. One that is not reported as ineffective must change the controller's
// configuration, or the default of a topic.
func TestEveryDynamicKey(t *testing.T) {
	c, err := Parse("file", []byte("node.id=1\nprocess.roles=controller\ncontroller.listener.names=C\nlisteners=C://:1\n"+
		"controller.quorum.voters=1@a:1\nlog.dirs=/d"))
	require.NoError(t, err)
	table, err := os.ReadFile("../configdef/kafka.txt")
	require.NoError(t, err)
	keys := regexp.MustCompile(`4\.4\tbroker\t(\S+)`).FindAllStringSubmatch(string(table), -1)
	require.Greater(t, len(keys), 300)
	for _, m := range keys {
		for _, key := range []string{m[1], "listener.name.c." + m[1]} {
			values := map[string]string{key: "7"}
			for _, d := range []Dynamic{{Node: values}, {Cluster: values}} {
				if expected, forBrokers := c.Ineffective(d); len(expected)+len(forBrokers) == 1 {
					continue
				}
				with, _ := c.With(d)
				rules := configdef.Rules{Node: configdef.ValuesOf(d.Node), Cluster: configdef.ValuesOf(d.Cluster)}
				inherits := func(name string) bool {
					return rules.Resolve(configdef.Topic, name, nil).Source != configdef.FromDefault
				}
				assert.True(t, with.MaxConnections == 7 || slices.ContainsFunc(rules.Keys(configdef.Topic, nil), inherits), key)
			}
		}
	}
}
