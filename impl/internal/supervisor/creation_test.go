package supervisor_test

import (
	"bytes"
	"log/slog"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/quorate/quorate/impl/core"
	"github.com/quorate/quorate/impl/fs"
	"github.com/quorate/quorate/impl/node"
)

// Misconfigured empty nodes never create two clusters, and say what is wrong. These are the counterexamples of spec/designs/creation.
func TestMisconfiguredCreation(t *testing.T) {
	const a, b, c = "a.test", "b.test", "c.test"
	for name, test := range map[string]struct {
		change   func(all []*member)
		founders int
		// kraftd and embedded are what some node of that program says. An empty text skips the program.
		kraftd, embedded string
	}{
		"no mistake":           {func([]*member) {}, 1, "is Leader", "new leader"},
		"static, no mistake":   {func(all []*member) { static(all) }, 3, "is Leader", ""},
		"the same id":          {func(all []*member) { all[1].id = 0 }, 0, "also has id 0", "also has id 0"},
		"another cluster id":   {func(all []*member) { all[2].cluster = "two" }, 0, "give all nodes the same", ""},
		"static, another list": {func(all []*member) { static(all)[2].list = []string{b, c} }, 0, "must list and reach the same nodes", ""},
		"static, the wrong id": {func(all []*member) { static(all)[2].id, all[2].list = 1, []string{a, b} }, 0, "instead of voter 2", ""},
		"two have the lowest id of their lists": {
			func(all []*member) {
				all[0].list, all[1].list, all[2].list = []string{a, c}, []string{b, c}, []string{b, c}
			}, 1, "is Leader", "",
		},
		"embedded, another list": {func(all []*member) { all[1].list = []string{b, c} }, 0, "", "need the same list"},
	} {
		for program, says := range map[string]string{"kraftd": test.kraftd, "embedded": test.embedded} {
			if says == "" {
				continue
			}
			t.Run(program+"/"+name, func(t *testing.T) {
				simulate(t, func(t *testing.T, w *world) {
					test.change(w.members)
					form(t, w, programs[program])
					founders, said := 0, ""
					for _, m := range w.members {
						said += m.output()
						if isFounder(m) {
							founders++
						}
					}
					assert.Equal(t, test.founders, founders)
					assert.Contains(t, said, says)
				})
			})
		}
	}
}

func static(all []*member) []*member {
	for _, m := range all {
		m.static = true
	}
	return all
}

// isFounder reports whether a member was formatted as a voter.
func isFounder(m *member) bool {
	if m.static {
		return fs.Exists(m.computer.Disk(), dataDir+"/meta.properties")
	}
	zero, _ := fs.ReadFile(m.computer.Disk(), dataDir+"/__cluster_metadata-0/00000000000000000000-0000000000.checkpoint")
	return bytes.Contains(zero, []byte(m.name))
}

// A broker that has a log shows that the cluster is not new, although all controllers are empty.
func TestBrokerOfAnEarlierCluster(t *testing.T) {
	simulate(t, func(t *testing.T, w *world) {
		form(t, w, startKraftd)
		broker, err := node.Start(node.Config{
			ID: 9, Directory: core.DirectoryID{9}, Dir: dataDir, Host: w.client, Listen: "client.test:1", ClusterID: "one",
			Bootstrap: w.members[0].addrs(), ListenerName: "C", Login: admin, Logger: slog.New(slog.DiscardHandler),
		})
		require.NoError(t, err)
		defer broker.Kill()
		time.Sleep(5 * time.Second)
		require.Positive(t, broker.State().LogEnd)
		stopAll(w)
		for _, m := range w.members {
			require.NoError(t, fs.RemoveAll(m.computer.Disk(), dataDir))
		}
		form(t, w, startKraftd)
		assert.False(t, isFounder(w.members[0]))
		assert.Contains(t, w.members[0].output(), "node 9 at")
	})
}
