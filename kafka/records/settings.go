package records

import "slices"

// keptSettings has the sorted keys that each release of Kafka from 4.1 on defines, by the type of their resource. Kafka skips a
// key that it does not define when it replays a record, so its snapshots lack it (KAFKA-19851, DefaultSupportedConfigChecker).
// It keeps all settings of brokers.
var keptSettings = map[int8][]string{
	2: { // topic
		"cleanup.policy", "compression.gzip.level", "compression.lz4.level", "compression.type",
		"compression.zstd.level", "delete.retention.ms", "file.delete.delay.ms", "flush.messages", "flush.ms",
		"follower.replication.throttled.replicas", "index.interval.bytes", "internal.segment.bytes",
		"leader.replication.throttled.replicas", "local.retention.bytes", "local.retention.ms",
		"max.compaction.lag.ms", "max.message.bytes", "message.timestamp.after.max.ms",
		"message.timestamp.before.max.ms", "message.timestamp.type", "min.cleanable.dirty.ratio",
		"min.compaction.lag.ms", "min.insync.replicas", "preallocate", "remote.log.copy.disable",
		"remote.log.delete.on.disable", "remote.storage.enable", "retention.bytes", "retention.ms", "segment.bytes",
		"segment.index.bytes", "segment.jitter.ms", "segment.ms", "unclean.leader.election.enable",
	},
	16: { // metrics
		"interval.ms", "match", "metrics",
	},
	32: { // group
		"consumer.heartbeat.interval.ms", "consumer.session.timeout.ms", "share.auto.offset.reset",
		"share.heartbeat.interval.ms", "share.isolation.level", "share.record.lock.duration.ms",
		"share.session.timeout.ms", "streams.heartbeat.interval.ms", "streams.num.standby.replicas",
		"streams.session.timeout.ms",
	},
}

// mayBeDropped reports whether some release of Kafka skips a setting.
func mayBeDropped(r *ConfigRecord) bool {
	keys, isFiltered := keptSettings[r.ResourceType]
	_, isKept := slices.BinarySearch(keys, r.Name)
	return isFiltered && !isKept
}
