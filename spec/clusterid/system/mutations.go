package system

import (
	"cmp"

	"github.com/quorate/quorate/checker/module"
	"github.com/quorate/quorate/spec/clusterid"
)

// Mutation is a named bug that overrides one rule.
type Mutation = module.Mutated[clusterid.Rules]

var mutation = module.Bug[clusterid.Rules]

// Mutations lists the mutations of this module.
var Mutations = []Mutation{
	mutation("memory-first", "the id is used before it is written", "",
		"The node registers with A, loses power, and has no id on disk. If restarted with B's endpoints, it would join B.",
		"cluster-id-discovery", "PersistFirst", 10, func(r *clusterid.Rules) {
			r.Persisted = func(*clusterid.Rules, *clusterid.Node) bool { return true }
		}),
	mutation("memory-first-joins-other", "the id is used before it is written, and the node moves", "",
		"As in memory-first: the second cluster admits a node that the first cluster has already admitted, on the same disks.",
		"cluster-id-wrong", "RightID", 11, func(r *clusterid.Rules) {
			r.Persisted = func(_ *clusterid.Rules, n *clusterid.Node) bool {
				return n.Target == clusterid.NoID || n.Meta[clusterid.MetadataDir].Usable()
			}
			r.ScansFirst, r.Discards = false, false
		}),
	mutation("memory-after-one", "the id is used once one directory has it", "",
		"After a crash, only the other directory may be left.",
		"cluster-id-discovery", "PersistFirst", 14, func(r *clusterid.Rules) {
			r.Persisted = func(r *clusterid.Rules, n *clusterid.Node) bool {
				for d := range clusterid.MaxDirs {
					if n.Written(r, d) && n.Disk[d] == n.Meta[d] {
						return true
					}
				}
				return false
			}
		}),
	mutation("directory-not-flushed", "meta.properties is renamed and its directory not flushed", "",
		"The node uses the id and registers. A power loss then undoes the rename.",
		"cluster-id-discovery", "PersistFirst", 14, func(r *clusterid.Rules) {
			r.Persisted = func(r *clusterid.Rules, n *clusterid.Node) bool {
				for d := range clusterid.MaxDirs {
					if n.Online(d) && !n.Written(r, d) {
						return false
					}
				}
				return true
			}
		}),
	mutation("id-uncommitted", "the id is taken from the log, whether or not it is committed", "",
		"The leader is lost, and the record with it.",
		"cluster-id-discovery", "CommittedOnly", 12, func(r *clusterid.Rules) {
			r.Seen = func(n *clusterid.Node, l *clusterid.Log, _ uint8, _ clusterid.ID) clusterid.ID {
				return n.Image(l, l.End()).Stable().ID
			}
			r.MayRead = func(clusterid.Batch) bool { return true }
		}),
	mutation("id-uncommitted-r2", "an uncommitted id is taken in revision 2, where the next leader draws another id", "",
		"The node has an id on disk that no cluster has, and its own cluster refuses it forever.",
		"cluster-id-r2", "RightID", 31, func(r *clusterid.Rules) {
			r.Seen = func(n *clusterid.Node, l *clusterid.Log, _ uint8, _ clusterid.ID) clusterid.ID {
				return n.Image(l, l.End()).Stable().ID
			}
		}),
	mutation("id-in-transaction", "the id is taken from an open transaction", "",
		"The record is committed but its transaction is not, and the next leader aborts the transaction.",
		"cluster-id-discovery", "CommittedOnly", 12, func(r *clusterid.Rules) {
			r.Seen = func(n *clusterid.Node, l *clusterid.Log, hw uint8, _ clusterid.ID) clusterid.ID {
				return n.Image(l, hw).ID
			}
			r.Found = func(s *clusterid.Scan, _ clusterid.ID) clusterid.ID { return s.Image.ID }
		}),
	mutation("id-from-local-log", "a start takes an id that it finds in the local log", "docs/findings.md",
		"The high watermark is not stored, so a starting node cannot know whether the record was committed. The record may belong to an aborted transaction.",
		"cluster-id-discovery", "CommittedOnly", 16, func(r *clusterid.Rules) {
			r.LocalID = func(n *clusterid.Node) clusterid.ID { return n.Image(&n.Log, n.Log.End()).ID }
			r.ScansFirst, r.Discards = false, false
		}),
	mutation("connection-keeps-null", "a request carries the id that its connection was built with", "",
		"The connection was opened before the node knew its id, so its requests still carry no id, and any cluster answers them.",
		"cluster-id-discovery", "NoForget", 26, func(r *clusterid.Rules) {
			r.RequestID = func(n *clusterid.Node) clusterid.ID { return n.Conn }
			r.ReplicateWithoutID()
		}),
	mutation("snapshot-unchecked", "Fetch is checked for the id and FetchSnapshot is not", "",
		"B's log starts after its first records, so a node of A receives a snapshot of B.",
		"cluster-id-wrong", "Reject", 4, func(r *clusterid.Rules) {
			clean := r.Accepts
			r.Accepts = func(own, asked clusterid.ID, snapshot bool) bool { return snapshot || clean(own, asked, false) }
		}),
	mutation("fetch-unchecked", "FetchSnapshot is checked for the id and Fetch is not", "",
		"A node of A copies the log of B.",
		"cluster-id-wrong", "RightID", 3, func(r *clusterid.Rules) {
			clean := r.Accepts
			r.Accepts = func(own, asked clusterid.ID, snapshot bool) bool { return !snapshot || clean(own, asked, true) }
		}),
	mutation("id-from-response", "the id is taken from the leader's own claim", "",
		"The cluster's metadata.version does not support ids, or the cluster has not written its id yet, so the id may never be committed.",
		"cluster-id-discovery", "CommittedOnly", 7, func(r *clusterid.Rules) {
			r.Seen = func(n *clusterid.Node, l *clusterid.Log, hw uint8, leader clusterid.ID) clusterid.ID { return leader }
			r.Found = func(_ *clusterid.Scan, claimed clusterid.ID) clusterid.ID { return claimed }
		}),
	mutation("log-kept-over-clusters", "a node without id keeps its log when it turns to another leader", "",
		"The node's endpoints belong to two clusters. Their first records have the same offsets and epochs, which is all that a fetch compares, so the node appends B's records after A's.",
		"cluster-id-booting-both", "NoCrossing", 11, func(r *clusterid.Rules) { r.ScansFirst, r.Discards = false, false }),
	mutation("voter-formats-itself", "a bootstrap controller without meta.properties formats itself", "",
		"A static voter has lost its disk, starts as if it were new, and votes again in an epoch in which it has voted.",
		"cluster-id-disks", "BootstrapNeedsFormat", 3, func(r *clusterid.Rules) {
			r.IsBootstrap = func(*clusterid.Node) bool { return false }
		}),
	mutation("voter-formats-itself-votes", "a static voter without meta.properties formats itself, and votes", "",
		"It has lost its disk, and with it the vote that it gave in the same epoch.",
		"cluster-id-disks", "VoteMemory", 6, func(r *clusterid.Rules) {
			r.IsBootstrap = func(*clusterid.Node) bool { return false }
		}),
	mutation("zero-decides", "only a node with a zero checkpoint counts as a bootstrap controller", "",
		"Retention has removed it long ago. The static voter loses its disk, counts as an observer, formats itself and votes.",
		"cluster-id-disks", "VoteMemory", 6, func(r *clusterid.Rules) {
			r.IsBootstrap = func(n *clusterid.Node) bool { return n.Zero == clusterid.Yes }
		}),
	mutation("new-directory-without-id", "a new directory is formatted without an id although another directory has one", "",
		"The new directory would adopt the next id that the node sees.",
		"cluster-id-disks", "PersistFirst", 5, func(r *clusterid.Rules) {
			r.WriteID = func(n *clusterid.Node, d int) clusterid.ID {
				if n.Meta[d].ID == clusterid.NoID && n.Meta[1-d].ID != clusterid.NoID {
					return clusterid.NoID
				}
				return n.Target
			}
		}),
	mutation("first-directory-wins", "if directories have different ids, the metadata directory's id wins", "",
		"A disk of another cluster is in the machine, and the node runs with both.",
		"cluster-id-start", "DirectoriesAgree", 2, func(r *clusterid.Rules) {
			r.Agree = func(ids [clusterid.MaxDirs]clusterid.ID) (clusterid.ID, bool) { return cmp.Or(ids[:]...), true }
			r.WriteID = func(n *clusterid.Node, d int) clusterid.ID {
				if n.Meta[d].ID != clusterid.NoID {
					return n.Meta[d].ID
				}
				return n.Target
			}
		}),
	mutation("v1-without-id-is-new", "version 1 without a cluster id counts as a node that has to learn its id", "",
		"The file is damaged, and its node joins whatever cluster it finds.",
		"cluster-id-start", "StartTable", 1, func(r *clusterid.Rules) {
			r.Treats = func(m clusterid.Meta) clusterid.Meta {
				if m.Form == clusterid.WithoutID {
					return clusterid.Meta{Form: clusterid.ByNode}
				}
				return m
			}
		}),
	mutation("joins-before-known", "auto-join asks before the node knows its id", "",
		"An observer becomes voter, and may lead, without an id.",
		"cluster-id-voters", "RegisteredAfterKnown", 8, func(r *clusterid.Rules) {
			r.ReplicateWithoutID()
			r.MayJoin = func(*clusterid.Node) bool { return true }
		}),
	mutation("stands-before-known", "a voter stands before it knows its id", "",
		"An operator has added an observer that has not learned its id yet.",
		"cluster-id-voters", "LeaderHasID", 10, func(r *clusterid.Rules) {
			r.ReplicateWithoutID()
			r.MayStand = func(*clusterid.Node) bool { return true }
		}),
	mutation("upgrade-draws-id", "an upgrade of metadata.version draws a new id", "",
		"Every node that was formatted with the old one is refused.",
		"cluster-id-upgrade", "UpgradeKeeps", 1, func(r *clusterid.Rules) {
			r.UpgradeID = func(int) clusterid.ID { return clusterid.Drawn1 }
		}),
	mutation("upgrade-in-two-batches", "an upgrade writes the id in a separate batch after the metadata.version", "",
		"The leader fails between the two batches: the version is committed, but the id is never written.",
		"cluster-id-upgrade", "IDGate", 2, func(r *clusterid.Rules) { r.UpgradeAtomic = false }),
	mutation("id-below-version", "an id is written at a metadata.version that does not support ids", "",
		"Software of that version cannot read the log.",
		"cluster-id-low", "IDGate", 6, func(r *clusterid.Rules) { r.WritesOldID = true }),
	mutation("id-rewritten", "every leader writes the id of its own meta.properties", "",
		"One of the controllers was formatted with another id.",
		"cluster-id-discovery", "OneClusterID", 9, func(r *clusterid.Rules) {
			r.Rewrites = func(k *clusterid.Cluster, own clusterid.ID) clusterid.ID {
				if k.Epoch%2 == 0 {
					return clusterid.OfB // this leader's meta.properties differs
				}
				return own
			}
		}),
	mutation("empty-registration", "a registration without id is accepted", "",
		"The node is registered before it knows which cluster it has joined.",
		"cluster-id-discovery", "RegisteredAfterKnown", 8, func(r *clusterid.Rules) {
			r.ReplicateWithoutID()
			r.MayRegister = func(*clusterid.Node) bool { return true }
			r.AcceptsRegistration = func(own, asked clusterid.ID) bool { return asked == own || asked == clusterid.NoID }
		}),
	mutation("no-deadline", "a node that learns no id waits for ever", "",
		"The cluster's metadata.version predates ids, so the node never gets an id and reports no error.",
		"cluster-id-low", "EndedWithoutID", 0, func(r *clusterid.Rules) { r.HasDeadline = false }),
	mutation("mismatch-ends", "INCONSISTENT_CLUSTER_ID stops any node that receives it", "a proposal for Kafka that was not merged",
		"One misconfigured peer stops every voter that sends it a request.",
		"cluster-id-voters", "RunningSurvives", 3, func(r *clusterid.Rules) { r.MismatchEnds = true }),
	mutation("adoption-draws-directory", "meta.properties is rewritten with a new directory id", "",
		"The directory id is the key of a voter, and of replicas on a broker.",
		"cluster-id-discovery", "DirectoryIDStable", 14, func(r *clusterid.Rules) {
			r.DirID = func(n *clusterid.Node, d int) uint8 { return n.Meta[d].Dir + 1 }
		}),
	mutation("drawn-id-used-at-once", "a leader that generates an id uses it before it is committed", "",
		"It is lost with its record; the next leader commits another one. The first leader's disks hold an id that no cluster has.",
		"cluster-id-r2", "RightID", 29, func(r *clusterid.Rules) { r.DrawsEarly = true }),
	mutation("two-drawn", "every leader writes a newly generated id", "",
		"The cluster has two ids, one after the other.",
		"cluster-id-r2", "OneClusterID", 19, func(r *clusterid.Rules) {
			r.Rewrites = func(k *clusterid.Cluster, _ clusterid.ID) clusterid.ID {
				return clusterid.Drawn1 + clusterid.ID(min(k.Drawn, 2))
			}
		}),
	mutation("snapshot-without-id", "a snapshot is written without the id", "",
		"The log start moves past the bootstrap, so a node that joins later never learns its id.",
		"cluster-id-snapshot", "SnapshotCarriesID", 1, func(r *clusterid.Rules) {
			r.SnapshotID = func(clusterid.Image) clusterid.ID { return clusterid.NoID }
		}),
	mutation("mismatch-wipes", "a node that is refused removes its meta.properties", "",
		"It was pointed at another cluster by mistake, and joins it with the disks of its own.",
		"cluster-id-wrong", "SingleID", 12, func(r *clusterid.Rules) { r.MismatchWipes = true }),
	mutation("zero-unchecked", "the id in the zero checkpoint is not compared", "",
		"meta.properties was reformatted with another id: the controller reports Y but commits X.",
		"cluster-id-operator", "ZeroMatches", 3, func(r *clusterid.Rules) { r.ChecksZero = false }),
	mutation("no-lock", "directories are not locked before they are formatted", "",
		"Two processes format the same directories, each with a directory id of its own.",
		"cluster-id-discovery", "DirectoryIDStable", 3, func(r *clusterid.Rules) { r.Locks = false }),
}
