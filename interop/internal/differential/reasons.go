package differential

// Reasons for intended differences. Each is quoted from docs/divergence.md.
const (
	kafkaThrows      = "A malformed request gets a specific error"
	leaderOnly       = "Only the leader answers"
	describesNodes   = "DescribeConfigs returns only what is set for a broker"
	brokerValues     = "A broker's configuration must have valid values"
	missingResources = "Settings of missing resources"
	storesTrimmed    = "Spaces around `min.insync.replicas` and the integers of groups and client metrics are not stored"
	noLoggers        = "There are no log4j loggers"
	rarePatterns     = "A few rare constructs of Java's regular expressions"
	inOrder          = "Changes in one request apply in order"
	foreignDirectory = "A replica cannot be assigned to a directory that its broker never registered"
	unregistered     = "An unregistered broker is not an eligible leader"
	onlyReplicas     = "Only replicas are eligible leaders, and a reverted reassignment ends"
	cancelUnclean    = "Cancelling a reassignment while only new replicas are in sync"
	stoppedBroker    = "A broker that began a controlled shutdown completes it"
	newerLevels      = "`kraftd` supports two more levels of `metadata.version`"
	repeatedEntity   = "Quotas of an entity that a request names twice are not changed"
	oldDowngrade     = "Version 0 of UpdateFeatures can downgrade"
	oneChange        = "A replica that is assigned to a failed directory goes offline in one record"
	appendsToLists   = "APPEND and SUBTRACT work on the lists of groups and client metrics"
	staleIndex       = "A directory can fail after an offline topic was deleted"
	firstPartition   = "New partitions get as many replicas as partition 0"
	describesCluster = "DescribeCluster lists the voters"
	negativeID       = "A broker with a negative id or an unnamed listener cannot register"
	emptyPassword    = "A SCRAM credential needs a password"
)
