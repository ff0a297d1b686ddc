package brokers

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/quorate/quorate/impl/configdef"
	"github.com/quorate/quorate/impl/image"
	"github.com/quorate/quorate/impl/metadata"
	"github.com/quorate/quorate/kafka/records"
)

// Env holds the inputs of a decision other than the metadata and the request.
type Env struct {
	ClusterID string
	// KRaftVersion is the level of kraft.version, which is not in the metadata records.
	KRaftVersion int16
	// Next is the offset of the first record that the decision writes.
	Next     int64
	Now      time.Time
	Sessions *Sessions
	Random   *rand.Rand
	Defaults Defaults
	// Rights are the permissions of the requesting client, and Client identifies that client.
	Rights *Rights
	Client Client
	// Settings are nil if the controller has no configuration file.
	Settings *Settings
}

// Client identifies the sender of a request.
type Client struct {
	Principal string // such as User:alice
	ID        string // client.id
	// MayUseTokens is set if the client may create, renew and expire delegation tokens.
	MayUseTokens bool
}

// Settings are the parts of a controller's configuration that [Defaults] lacks.
type Settings struct {
	Node int32
	// Static holds the keys for which [configdef.Inherited] is true.
	Static map[string]string
	Tokens TokenSettings
	// QuotaWindow is the period over which a client may accumulate unused controller_mutation_rate. Zero means 11
	// seconds.
	QuotaWindow time.Duration
}

func (e *Env) configuration() Settings {
	if e.Settings == nil {
		return Settings{Node: -1}
	}
	return *e.Settings
}

// Defaults are the controller's settings, which apply where the metadata has none.
type Defaults struct {
	NumPartitions         int32 // num.partitions
	ReplicationFactor     int16 // default.replication.factor
	MinInsyncReplicas     int   // min.insync.replicas
	UncleanLeaderElection bool  // unclean.leader.election.enable
	KeepTopics            bool  // delete.topic.enable=false
	KeepLeaders           bool  // auto.leader.rebalance.enable=false
}

// Levels of metadata.version (MetadataVersion).
const (
	keepsEpoch metadata.Version = 12 // 3.6-IV0: a smaller ISR does not raise the leader epoch
	hasTokens  metadata.Version = 14 // 3.6-IV2: delegation tokens
	hasDirs    metadata.Version = 17 // 3.7-IV2: directories of replicas
	hasBlocks  metadata.Version = 32 // 4.4-IV1: the host of an ACL may be a block of addresses
)

// draft holds the records of a decision, and the metadata with those records applied. A second change to a
// partition therefore builds on the first (KAFKA-13173).
type draft struct {
	*Env
	m       *image.Image
	records [][]byte
	applied int // how many of the records are applied to m
	encoder image.Encoder
	decoder records.Decoder
	changed records.PartitionChangeRecord // the most recent partition change
	read    records.PartitionRecord       // the result of partition
	visited image.PartitionSet

	cluster settings // cached for a topic without configuration or partitions
	topic   settings // cached for the topic that was used last
}

// settings are the topic and cluster settings that affect elections.
type settings struct {
	id records.UUID
	// minISR is not capped at a number of replicas, as it is in brokers: an ISR of all replicas leaves none for the ELR anyway.
	// Kafka 4.4 caps it for all partitions at that of the first (KAFKA-21266).
	minISR  int
	unclean bool
	elr     bool // eligible leader replicas are enabled
	version metadata.Version
}

func (d *draft) write(all ...records.Record) {
	if d.records == nil {
		d.encoder.Version = d.m.Version()
	}
	if n := len(d.records); n+len(all) > cap(d.records) {
		d.records = slices.Grow(d.records, n+len(all)) // append would grow a long list in small steps
	}
	for _, r := range all {
		d.records = append(d.records, d.encoder.Encode(r))
	}
}

// image returns the metadata with the draft's records applied.
func (d *draft) image() *image.Image {
	if d.applied == 0 && len(d.records) > 0 {
		d.m = d.m.Copy()
	}
	for ; d.applied < len(d.records); d.applied++ {
		r, _, err := d.decoder.Decode(d.records[d.applied])
		if err == nil {
			err = d.m.Replay(r, d.Next+int64(d.applied))
		}
		if err != nil {
			panic(fmt.Sprintf("brokers: a decision produced an invalid record: %v", err))
		}
		d.cluster, d.topic = settings{}, settings{}
	}
	return d.m
}

// partition returns a partition with the draft's changes, or nil. It applies the draft's records only if they may
// affect the partition, so all of the draft's partition changes must start here. The result is valid until the next
// call.
func (d *draft) partition(topic records.UUID, number int32) *records.PartitionRecord {
	if d.visited == nil {
		d.visited = image.PartitionSet{}
	}
	id := image.PartitionID{Topic: topic, Number: number}
	if d.visited.Has(id) {
		d.image()
	}
	d.visited.Add(id)
	p := d.m.Partition(topic, number)
	if p == nil {
		return nil
	}
	d.read = *p // saves an allocation
	return &d.read
}

// settings returns the settings of a topic.
func (d *draft) settings(topic records.UUID) *settings {
	s := &d.topic
	if s.id == topic && s.minISR > 0 {
		return s
	}
	if d.cluster.minISR == 0 { // the topic overrides the controller, and that the cluster (ConfigurationControlManager.getTopicConfig)
		d.cluster = settings{
			minISR: max(1, d.Defaults.MinInsyncReplicas), unclean: d.Defaults.UncleanLeaderElection,
			elr: d.m.Features[metadata.ELRFeature] > 0, version: d.m.Version(),
		}
		d.override(&d.cluster, configdef.Broker, "")
		d.override(&d.cluster, configdef.Broker, strconv.Itoa(int(d.configuration().Node)))
	}
	*s = d.cluster
	s.id = topic
	if t := d.m.TopicOf(topic); t != nil {
		d.override(s, configdef.Topic, t.Name)
	}
	return s
}

// override applies the configuration of a resource. A value that is empty or invalid restores the default.
func (d *draft) override(s *settings, kind int8, resource string) {
	for name, value := range d.m.Configs(kind, resource) {
		switch name {
		case "min.insync.replicas":
			s.minISR = max(1, d.Defaults.MinInsyncReplicas)
			if n, ok := configdef.ParseInt(strings.TrimSpace(value), 32); ok {
				s.minISR = max(1, int(n))
			}
		case "unclean.leader.election.enable":
			value = strings.TrimSpace(value)
			s.unclean = strings.EqualFold(value, "true") || value == "" && d.Defaults.UncleanLeaderElection
		}
	}
}
