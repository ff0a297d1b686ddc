package metrics

import (
	"math"
	"strings"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/quorate/quorate/impl/core"
	"github.com/quorate/quorate/impl/node"
)

// again maps metrics to their aliases. The JMX exporter renames the group raft-metrics to raft_metrics by default,
// and to raftmetrics under the rules that most dashboards assume.
var again = map[*prometheus.Desc]*prometheus.Desc{}

// kafka describes a metric of Kafka's group raft-metrics.
func kafka(name, help string, labels ...string) *prometheus.Desc {
	name = strings.ReplaceAll(name, "-", "_")
	d := prometheus.NewDesc("kafka_server_raft_metrics_"+name, help, labels, nil)
	if len(labels) > 0 {
		labels = []string{name}
	}
	again[d] = prometheus.NewDesc("kafka_server_raftmetrics_"+name, help, labels, nil)
	return d
}

// channel describes a counter of Kafka's group raft-channel-metrics.
func channel(name, help string) *prometheus.Desc {
	d := prometheus.NewDesc("kafka_server_raft_channel_metrics_"+name+"_total", help, nil, nil)
	again[d] = prometheus.NewDesc("kafka_server_raftchannelmetrics_"+name+"_total", help, nil, nil)
	return d
}

// controllerOf describes a KafkaController metric under its JMX exporter name. serverOf does the same for Kafka's
// other server metrics.
func controllerOf(name, help string, labels ...string) *prometheus.Desc {
	return prometheus.NewDesc("kafka_controller_kafkacontroller_"+strings.ToLower(name), help, labels, nil)
}

func serverOf(kind, name, help string, labels ...string) *prometheus.Desc {
	return prometheus.NewDesc("kafka_server_"+strings.ToLower(kind+"_"+name), help, labels, nil)
}

func quorateDesc(name, help string) *prometheus.Desc {
	return prometheus.NewDesc("quorate_"+name, help, nil, nil)
}

var (
	currentState     = kafka("current-state", "1 for the state that the replica is in: leader, candidate, prospective, prospective-voted, follower, unattached, unattached-voted or observer.", "state")
	currentLeader    = kafka("current-leader", "Id of the leader; -1 if none is known.")
	currentVote      = kafka("current-vote", "Id of the replica that this replica voted for; -1 if none.")
	currentDirectory = kafka("current-vote-directory-id", "1 for the directory id that this replica voted for.", "directory_id")
	currentEpoch     = kafka("current-epoch", "Epoch of the quorum.")
	highWatermark    = kafka("high-watermark", "High watermark, exclusive; -1 if it is not known.")
	logEndOffset     = kafka("log-end-offset", "End offset of the log, exclusive.")
	logEndEpoch      = kafka("log-end-epoch", "Epoch of the last record of the log.")
	unknownVoters    = kafka("number-unknown-voter-connections", "Voters whose address is not known: always 0, since the voter set is static.")
	numberOfVoters   = kafka("number-of-voters", "Size of the voter set.")
	commitAvg        = kafka("commit-latency-avg", "Average time in milliseconds from append to commit on the leader; NaN if no records were committed.")
	commitMax        = kafka("commit-latency-max", "Longest time in milliseconds from append to commit on the leader; NaN if no records were committed.")
	electionAvg      = kafka("election-latency-avg", "Average time in milliseconds from when this replica starts an election until it knows a leader; NaN if there was no election.")
	electionMax      = kafka("election-latency-max", "Longest time in milliseconds from when this replica starts an election until it knows a leader; NaN if there was no election.")
	appendRate       = kafka("append-records-rate", "Records appended as leader, per second.")
	fetchRate        = kafka("fetch-records-rate", "Records fetched from the leader, per second.")
	pollIdle         = kafka("poll-idle-ratio-avg", "Fraction of time that the replica's event loop is idle.")

	channelRequests  = channel("request", "KRaft requests that this replica has sent.")
	channelResponses = channel("response", "Responses to those requests.")
	channelSent      = channel("outgoing_byte", "Bytes of those requests.")
	channelReceived  = channel("incoming_byte", "Bytes of those responses.")

	observerCount     = kafka("number-of-observers", "Replicas that fetch from this leader and are not voters.")
	uncommittedVoters = kafka("uncommitted-voter-change", "1 on the leader while a voter change is uncommitted.")

	activeControllers = controllerOf("ActiveControllerCount", "1 at the leader, 0 elsewhere.")
	lastApplied       = controllerOf("LastAppliedRecordOffset", "Offset of the last record that was applied to the state machine; -1 if there was none.")
	lastCommitted     = controllerOf("LastCommittedRecordOffset", "Offset of the last record that is known to be committed; -1 if there is none.")
	lastTimestamp     = controllerOf("LastAppliedRecordTimestamp", "Timestamp of the last record that was applied, in milliseconds since 1970; -1 if there was none.")
	lastLag           = controllerOf("LastAppliedRecordLagMs", "Age of the last record that was applied, in milliseconds; 0 at the leader.")
	newControllers    = controllerOf("NewActiveControllersCount", "Leader changes that this node has seen since the start.")
	metadataErrors    = controllerOf("MetadataErrorCount", "Errors in log records: always 0, since such an error stops the node.")
	ignoredVoters     = controllerOf("IgnoredStaticVoters", "1 if controller.quorum.voters is set and has no effect, as the voters are in the log.")
	fencedBrokers     = controllerOf("FencedBrokerCount", "Brokers that are registered and fenced.")
	activeBrokers     = controllerOf("ActiveBrokerCount", "Brokers that are registered and not fenced.")
	topicCount        = controllerOf("GlobalTopicCount", "Topics.")
	partitionCount    = controllerOf("GlobalPartitionCount", "Partitions of all topics.")
	offlinePartitions = controllerOf("OfflinePartitionsCount", "Partitions without a leader.")
	imbalanced        = controllerOf("PreferredReplicaImbalanceCount", "Partitions whose leader is not the preferred replica.")

	currentVersion    = serverOf("MetadataLoader", "CurrentMetadataVersion", "Level of metadata.version; 0 if there is none yet.")
	currentController = serverOf("MetadataLoader", "CurrentControllerId", "Id of the leader; -1 if none is known.")
	finalizedLevel    = serverOf("MetadataLoader", "FinalizedLevel", "Level of a feature.", "featurename")
	snapshotsLoaded   = serverOf("MetadataLoader", "HandleLoadSnapshotCount", "Snapshots that were loaded since the start.")
	snapshotBytes     = serverOf("SnapshotEmitter", "LatestSnapshotGeneratedBytes", "Size of the last snapshot that was taken, or else loaded; 0 if there was none.")
	snapshotAge       = serverOf("SnapshotEmitter", "LatestSnapshotGeneratedAgeMs", "Milliseconds since the last snapshot was taken, or else since the start.")

	appendTotal   = quorateDesc("append_records_total", "Records appended as leader since the start.")
	fetchTotal    = quorateDesc("fetch_records_total", "Records fetched from a leader since the start.")
	electionTotal = quorateDesc("elections_total", "Elections that this replica started and that ended with a leader, since the start.")
	flushedOffset = quorateDesc("log_flushed_offset", "Offset below which the log is durable.")
	startOffset   = quorateDesc("log_start_offset", "Offset at which the log starts.")
	appliedOffset = quorateDesc("applied_offset", "Offset below which records were applied to the state machine.")
	incarnation   = quorateDesc("incarnation", "Number of times that the replica has started.")
	notVoting     = quorateDesc("not_voting", "1 while this controller is meant to be a voter, but is not one.")
	impaired      = prometheus.NewDesc("quorate_impaired", "1 while the node has a fault with the labeled cause.", []string{"cause"}, nil)
	comparedTotal = quorateDesc("state_comparisons_total", "Comparisons of the running replica's state with a peer's.")
	repairsTotal  = quorateDesc("repairs_total", "Repairs of the log or a snapshot, or of any file at startup.")
	restoredTotal = quorateDesc("restored_files_total", "Small files that the running replica has restored.")
	checksTotal   = quorateDesc("file_checks_total", "Background checks in which the running replica found its log and snapshots intact.")

	connections      = quorateDesc("connections", "Open inbound connections.")
	voterConnections = quorateDesc("voter_connections", "Open inbound connections from voters.")
	requests         = quorateDesc("requests_in_progress", "Inbound requests awaiting a response, mostly parked fetches.")
	traceGaps        = quorateDesc("trace_gaps_total", "Gaps in the recording, because its disk was full or slow.")
	unsentBytes      = quorateDesc("unsent_bytes", "Bytes of responses that have not been sent yet.")
	refusedTotal     = prometheus.NewDesc("quorate_refused_total", "Connections and requests that were refused since the start.", []string{"reason"}, nil)
	stalled          = prometheus.NewDesc("quorate_catch_up_stalled", "1 while this follower cannot catch up for the labeled reason.", []string{"reason"}, nil)
	setbacksTotal    = prometheus.NewDesc("quorate_catch_up_setbacks_total", "Failed transfers from the leader since the start.", []string{"reason"}, nil)
)

// Describe implements [prometheus.Collector].
func (t *Tracker) Describe(c chan<- *prometheus.Desc) {
	t.requests.durations.Describe(c)
	t.requests.errors.Describe(c)
	for _, d := range again {
		c <- d
	}
	for _, d := range []*prometheus.Desc{
		currentState, currentLeader, currentVote, currentDirectory, currentEpoch, highWatermark, logEndOffset, logEndEpoch,
		unknownVoters, numberOfVoters, commitAvg, commitMax, electionAvg, electionMax, appendRate, fetchRate, pollIdle,
		observerCount, uncommittedVoters, activeControllers, lastApplied, lastCommitted, lastTimestamp, lastLag, newControllers, metadataErrors, ignoredVoters,
		fencedBrokers, activeBrokers, topicCount, partitionCount, offlinePartitions, imbalanced, currentVersion, currentController, finalizedLevel, snapshotsLoaded, snapshotBytes, snapshotAge,
		stoppingBrokers, brokerState, brokerSilence, operationsStarted, uncleanElections, electionsFromELR, t.waited.Desc(), t.took.Desc(),
		appendTotal, fetchTotal, electionTotal, flushedOffset, startOffset, appliedOffset, incarnation, notVoting,
		channelRequests, channelResponses, channelSent, channelReceived, certificateExpiry,
		impaired, comparedTotal, repairsTotal, restoredTotal, checksTotal,
		connections, voterConnections, requests, unsentBytes, traceGaps, refusedTotal, stalled, setbacksTotal,
	} {
		c <- d
	}
}

// Collect implements [prometheus.Collector].
func (t *Tracker) Collect(c chan<- prometheus.Metric) {
	t.collectController(c)
	t.collectCertificates(c)
	t.requests.durations.Collect(c)
	t.requests.errors.Collect(c)
	w, watched := t.askNetwork()
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.stepped || t.notVoting {
		c <- prometheus.MustNewConstMetric(notVoting, prometheus.GaugeValue, one(t.notVoting))
	}
	if t.stepped || t.absence.Text != "" {
		t.collectRepairs(c, &w)
	}
	if !t.stepped {
		return
	}
	now, s := t.now(), t.state
	gauge := func(d *prometheus.Desc, v float64, labels ...string) {
		c <- prometheus.MustNewConstMetric(d, prometheus.GaugeValue, v, labels...)
		if d := again[d]; d != nil {
			c <- prometheus.MustNewConstMetric(d, prometheus.GaugeValue, v, labels...)
		}
	}
	count := func(d *prometheus.Desc, v uint64) {
		c <- prometheus.MustNewConstMetric(d, prometheus.CounterValue, float64(v))
		if d := again[d]; d != nil {
			c <- prometheus.MustNewConstMetric(d, prometheus.CounterValue, float64(v))
		}
	}
	latency := func(avg, max *prometheus.Desc, w *window) {
		total := w.total(now)
		if total.n == 0 {
			total = sample{1, math.NaN(), math.NaN()}
		}
		gauge(avg, total.sum/float64(total.n))
		gauge(max, total.max)
	}
	gauge(currentState, 1, t.stateName())
	gauge(currentLeader, float64(s.Leader))
	vote := t.vote()
	gauge(currentVote, float64(vote.ID))
	if vote.Directory != (core.DirectoryID{}) {
		gauge(currentDirectory, 1, vote.Directory.String())
	}
	gauge(currentEpoch, float64(s.Epoch))
	gauge(highWatermark, float64(s.HighWatermark))
	gauge(logEndOffset, float64(s.LogEnd))
	gauge(logEndEpoch, float64(s.LastEpoch))
	gauge(unknownVoters, 0)
	gauge(numberOfVoters, float64(t.voters))
	latency(commitAvg, commitMax, &t.commit)
	latency(electionAvg, electionMax, &t.election)
	gauge(appendRate, t.appends.rate(now))
	gauge(fetchRate, t.fetches.rate(now))
	idle, busy := t.idle.total(now).sum, t.busy.total(now).sum
	idle += max(0, now.Sub(t.ended).Seconds()) // the next step has not begun
	gauge(pollIdle, idle/max(idle+busy, 1e-9))

	gauge(activeControllers, one(s.Role == core.Leader && !w.LeaseExpired))
	if s.Role == core.Leader {
		gauge(uncommittedVoters, one(s.VoterSet != nil && s.VoterSet.Dynamic() && s.VoterSet.Offset >= s.HighWatermark))
	}
	gauge(lastApplied, float64(s.Applied-1))
	gauge(lastCommitted, float64(max(s.HighWatermark, 0)-1))
	gauge(newControllers, float64(t.controllers))
	gauge(metadataErrors, 0)
	gauge(ignoredVoters, one(t.static && s.VoterSet != nil && s.VoterSet.Dynamic()))
	gauge(currentController, float64(s.Leader))

	count(appendTotal, t.appended)
	count(fetchTotal, t.fetched)
	count(electionTotal, t.elections)
	gauge(flushedOffset, float64(s.Flushed))
	gauge(startOffset, float64(s.LogStart))
	gauge(appliedOffset, float64(s.Applied))
	gauge(incarnation, float64(s.Incarnation))
	if !watched {
		return
	}
	taken, timestamp, lag := w.Applied.Taken, float64(w.Applied.Timestamp), 0.0
	if taken.IsZero() {
		taken = t.began
	}
	if timestamp == 0 {
		timestamp = -1
	} else if s.Role != core.Leader {
		lag = float64(max(now.UnixMilli()-w.Applied.Timestamp, 0))
	}
	gauge(lastTimestamp, timestamp)
	gauge(lastLag, lag)
	if w.Observers >= 0 && s.Role == core.Leader {
		gauge(observerCount, float64(w.Observers))
	}
	gauge(snapshotsLoaded, float64(w.Applied.Loaded))
	gauge(snapshotBytes, float64(w.Applied.SnapshotBytes))
	gauge(snapshotAge, float64(now.Sub(taken).Milliseconds()))
	gauge(connections, float64(w.Connections))
	gauge(voterConnections, float64(w.VoterConnections))
	gauge(requests, float64(w.Requests))
	gauge(unsentBytes, float64(w.Unsent))
	count(channelRequests, w.SentRequests)
	count(channelResponses, w.ReceivedResponses)
	count(channelSent, w.SentBytes)
	count(channelReceived, w.ReceivedBytes)
	c <- prometheus.MustNewConstMetric(traceGaps, prometheus.CounterValue, float64(w.TraceGaps))
	for r, n := range w.Refused {
		c <- prometheus.MustNewConstMetric(refusedTotal, prometheus.CounterValue, float64(n), node.Refusal(r).String())
	}
	for i, n := range w.Stalls.Total {
		reason := node.Stall(i)
		gauge(stalled, one(w.Stalls.Text != "" && w.Stalls.Reason == reason), reason.String())
		c <- prometheus.MustNewConstMetric(setbacksTotal, prometheus.CounterValue, float64(n), reason.String())
	}
}

func one(is bool) float64 {
	if is {
		return 1
	}
	return 0
}

// camel converts a feature name to the form in Kafka's metrics: group.version becomes groupVersion.
func camel(feature string) string {
	words := strings.Split(feature, ".")
	for i, w := range words[1:] {
		if w != "" {
			words[i+1] = strings.ToUpper(w[:1]) + w[1:]
		}
	}
	return strings.Join(words, "")
}

// collectRepairs collects the metrics that a node also has during a repair. The caller must hold t.mu.
func (t *Tracker) collectRepairs(c chan<- prometheus.Metric, w *node.Network) {
	for i, cause := range node.ImpairmentCauses {
		is := w.Impaired>>i&1 == 1 || cause == t.absence.Cause && t.absence.Text != ""
		c <- prometheus.MustNewConstMetric(impaired, prometheus.GaugeValue, one(is), cause)
	}
	repairs := t.repairs
	if t.moreRepairs != nil {
		repairs += t.moreRepairs()
	}
	c <- prometheus.MustNewConstMetric(repairsTotal, prometheus.CounterValue, float64(repairs))
	c <- prometheus.MustNewConstMetric(restoredTotal, prometheus.CounterValue, float64(w.Restored))
	c <- prometheus.MustNewConstMetric(checksTotal, prometheus.CounterValue, float64(w.Checks))
	c <- prometheus.MustNewConstMetric(comparedTotal, prometheus.CounterValue, float64(w.Compared))
}
