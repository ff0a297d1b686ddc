package differential

// This file lists the configurations in which the two controllers are compared.

import "maps"

// ClusterID is the id with which both controllers must be formatted.
const ClusterID = "4L6g3nShT-eMCtK--X86sw"

const tokenSecret = "differential"

// Profile is a configuration of the controller under test, whose node.id is 1.
type Profile struct {
	Name    string
	Release string // the metadata.version
	// Follower is set if the controller needs a second voter, node 2, which leads.
	Follower bool
	// Dynamic is set if the controller is formatted as the only voter of a dynamic quorum.
	Dynamic bool
	// Upgrades is set if an episode raises metadata.version level by level. That cannot be undone, so the profile
	// has one long episode, which cannot be shrunk.
	Upgrades bool
	settings map[string]string
	only     []string // the allowed kinds of step; nil means all
}

var (
	neverElects = map[string]string{"controller.quorum.election.timeout.ms": "600000", "controller.quorum.fetch.timeout.ms": "600000"}
	raftKinds   = []string{"vote", "vote", "beginEpoch", "endEpoch", "fetch", "fetch", "fetchSnapshot", "updateVoter"}
)

// Profiles lists all profiles.
var Profiles = []Profile{
	{Name: "default", Release: "4.4"},
	{Name: "secured", Release: "4.4", settings: map[string]string{
		"authorizer.class.name": "org.apache.kafka.metadata.authorizer.StandardAuthorizer", "super.users": "User:ANONYMOUS",
		"delegation.token.secret.key": tokenSecret, "delegation.token.expiry.time.ms": "36000000",
	}},
	{Name: "tuned", Release: "4.3", settings: map[string]string{
		"remote.log.storage.system.enable": "true", "log.retention.hours": "2", "log.roll.ms": "5000", "log.cleaner.max.compaction.lag.ms": "60000",
		"min.insync.replicas": "2", "num.partitions": "2", "default.replication.factor": "2", "unclean.leader.election.enable": "true",
		"group.consumer.min.session.timeout.ms": "6000", "group.share.max.record.lock.duration.ms": "45000",
		"delegation.token.secret.key": tokenSecret,
	}},
	{Name: "follower", Release: "4.4", Follower: true, settings: neverElects},
	{Name: "4.0", Release: "4.0", settings: map[string]string{
		"authorizer.class.name": "org.apache.kafka.metadata.authorizer.StandardAuthorizer", "super.users": "User:ANONYMOUS",
		"allow.everyone.if.no.acl.found": "true",
	}},
	{Name: "3.9", Release: "3.9"},
	{Name: "3.6", Release: "3.6", settings: map[string]string{"delegation.token.secret.key": tokenSecret}},
	{Name: "3.3", Release: "3.3", settings: map[string]string{"delegation.token.secret.key": tokenSecret}},
	{Name: "upgrade", Release: "3.3", Upgrades: true},
	{Name: "raft", Release: "4.4", only: raftKinds},
	{Name: "raft-follower", Release: "4.4", Follower: true, settings: neverElects, only: raftKinds},
	{Name: "dynamic", Release: "4.4", Dynamic: true, only: append([]string{"quorum", "quorum", "quorum", "updateFeatures"}, raftKinds...)},
	{Name: "undeletable", Release: "4.4", settings: map[string]string{"delete.topic.enable": "false"}, only: []string{"deleteTopics"}},
}

// Episodes returns the number of episodes for the profile, given the default number n.
func (p Profile) Episodes(n uint64) uint64 {
	switch {
	case p.Upgrades:
		return 1
	case p.Follower || p.only != nil: // the metadata never changes in these profiles
		return 1 + n/8
	}
	return n
}

// LeaderSettings holds the configuration of node 2 in a profile with a follower.
var LeaderSettings = map[string]string{
	"controller.quorum.election.timeout.ms": "20", "controller.quorum.fetch.timeout.ms": "600000", "metadata.max.idle.interval.ms": "0",
}

// Settings returns the controller's configuration, which disables all time-dependent behaviour.
func (p Profile) Settings() map[string]string {
	all := map[string]string{
		"broker.session.timeout.ms": "86400000", "broker.heartbeat.interval.ms": "600000", "metadata.max.idle.interval.ms": "0",
		"controller.quorum.append.linger.ms": "0", "leader.imbalance.check.interval.seconds": "86400", "unclean.leader.election.interval.ms": "86400000",
		"controller.quota.window.num": "10", "controller.quota.window.size.seconds": "10000", "metadata.max.retention.bytes": "-1",
		"controller.quorum.election.timeout.ms": "20",
	}
	maps.Copy(all, p.settings)
	return all
}
