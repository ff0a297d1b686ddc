package creation

import "github.com/quorate/quorate/checker/module"

var mutations = []module.Mutated[Rules]{
	module.Bug("creates-without-silent-node", "a node that does not answer counts as empty", "",
		"The founder loses its disk, cannot reach the node that holds the cluster, and creates another.",
		"creation-losses", "NoForgottenVote", 2, func(r *Rules) { r.SkipsSilent = true }),
	module.Bug("cluster-moves-unseen", "one round of empty answers suffices", "",
		"B answers that it is empty, and then copies the cluster from C. C loses its disk before it is asked.",
		"creation-losses", "NoForgottenVote", 8, func(r *Rules) { r.IgnoresFounders = true }),
	module.Bug("founders-not-compared", "a founder does not check that the others have the same founders", "",
		"A lists B, which does not list A. Each has the lowest id in its own list, and creates a cluster.",
		"creation-lists", "OneCluster", 5, func(r *Rules) { r.IgnoresFounders = true }),
	module.Bug("founders-share-id", "two nodes may have the same id", "",
		"Both have the lowest id, and each creates a cluster.",
		"creation-lists", "OneCluster", 9, func(r *Rules) { r.IgnoresDuplicateIDs = true }),
	module.Bug("static-voter-joins", "an empty static voter formats itself beside a running one", "Kafka's container image",
		"A voter loses its disk, and returns without its vote.",
		"creation-static", "NoForgottenVote", 16, func(r *Rules) { r.StaticJoins = true }),
}
