package controllers

// This file checks requests that a controller must refuse: reads at an isolated node, bad settings, and an unstable
// metadata.version.

import (
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/quorate/quorate/impl/image"
	"github.com/quorate/quorate/impl/metadata"
	"github.com/quorate/quorate/internal/simulation/simcluster"
)

// askIsolated cuts a voter off from the other nodes, and sends it a request that writes nothing. It may believe that it
// leads, but cannot prove that, so it must not answer from its state.
func (k *Program) askIsolated(r simcluster.Random, n *simcluster.Node) {
	validate := RaiseFeature("group.version", 0, k.c.Unit)
	validate.ValidateOnly, validate.FeatureUpdates[0].UpgradeType = true, 2
	q := simcluster.Pick[kmsg.Request](r, validate, new(kmsg.ListPartitionReassignmentsRequest), ReadRegisters(registerName(0)))
	k.c.Await(n) // so that it knows of the other voters
	simcluster.Isolate(n, requestUnits*k.c.Unit)
	if _, err := k.Send(n.Addr(), q); err == nil {
		k.c.Failf("rejected", "node %d has answered %s, although it could reach no other voter", n.ID, kmsg.NameForKey(q.Key()))
	}
}

// badSettings are those that every broker would fail to apply. A cluster without brokers may store them.
var badSettings = []struct{ name, value string }{
	{"num.io.threads", "1234"}, // a broker at most doubles its threads in one step
	{"log.cleanup.policy", "delete,compact,delete"},
	{"log.retention.ms", "0"},
	{"log.segment.bytes", "1 GB"},
}

// misconfigure requests one of the bad settings. The mirror checks the outcome.
func (k *Program) misconfigure(r simcluster.Random, _ *simcluster.Node) {
	s := simcluster.Pick(r, badSettings...)
	k.ask(SetConfig(kmsg.ConfigResourceTypeBroker, "", s.name, s.value))
}

// badSetting returns the name of a bad setting in the metadata, or "".
func badSetting(m *image.Image) string {
	for _, s := range badSettings {
		if value, _ := m.Config(int8(kmsg.ConfigResourceTypeBroker), "", s.name); value == s.value {
			return s.name
		}
	}
	return ""
}

// upgradeMetadata raises metadata.version to a level that is not ready for production, which needs a setting.
func (k *Program) upgradeMetadata(simcluster.Random, *simcluster.Node) {
	err := k.upgrade(metadata.VersionFeature, int16(metadata.ClusterIDVersion))
	k.c.Logf("the upgrade returns %v", err)
	if err == nil && !k.unstable {
		k.c.Failf("rejected", "the controllers have accepted an unstable metadata.version")
	}
}
