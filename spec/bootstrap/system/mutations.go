package system

import (
	"github.com/quorate/quorate/checker/module"
	"github.com/quorate/quorate/spec/bootstrap"
)

// Mutation is a named bug that overrides one rule.
type Mutation = module.Mutated[bootstrap.Rules]

var mutation = module.Bug[bootstrap.Rules]

// inOrder returns the rule FormatSteps with other steps.
func inOrder(steps ...bootstrap.Action) func() []bootstrap.Action {
	return func() []bootstrap.Action { return steps }
}

// Mutations lists the mutations in the order of a cluster's life cycle.
var Mutations = []Mutation{
	// Format.
	mutation("meta-before-zero", "format writes meta.properties before the zero checkpoint", "",
		"Power is lost between the two writes. The directory counts as formatted but has no bootstrap records, so the default bootstrap is written.",
		"bootstrap-format", "FormatCommit", 5, func(r *bootstrap.Rules) {
			r.FormatSteps = inOrder(
				bootstrap.WriteMetaTemp, bootstrap.FlushMetaTemp, bootstrap.RenameMeta, bootstrap.FlushMetaDirectory,
				bootstrap.WriteZeroPart, bootstrap.FlushZeroPart, bootstrap.RenameZero, bootstrap.FlushZeroDirectory,
			)
		}),
	mutation("zero-directory-not-flushed", "format renames the zero checkpoint and does not flush its directory", "the flush for meta.properties covers a different directory",
		"The zero checkpoint is in the partition's directory, and meta.properties is in the parent directory. Flushing the parent makes only meta.properties durable.",
		"bootstrap-format", "FormatCommit", 8, func(r *bootstrap.Rules) {
			r.FormatSteps = inOrder(
				bootstrap.WriteZeroPart, bootstrap.FlushZeroPart, bootstrap.RenameZero,
				bootstrap.WriteMetaTemp, bootstrap.FlushMetaTemp, bootstrap.RenameMeta, bootstrap.FlushMetaDirectory,
			)
		}),
	mutation("zero-renamed-unflushed", "format renames the zero checkpoint before its bytes are flushed", "",
		"Power is lost after the rename: the file exists, but its content is lost.",
		"bootstrap-format", "FormatWhole", 4, func(r *bootstrap.Rules) {
			r.FormatSteps = inOrder(
				bootstrap.WriteZeroPart, bootstrap.RenameZero, bootstrap.FlushZeroDirectory,
				bootstrap.WriteMetaTemp, bootstrap.FlushMetaTemp, bootstrap.RenameMeta, bootstrap.FlushMetaDirectory,
			)
		}),
	mutation("meta-renamed-unflushed", "format renames meta.properties before its bytes are flushed", "",
		"Power is lost after the rename: meta.properties exists without its content, and both start and format then fail.",
		"bootstrap-format", "FormatWhole", 8, func(r *bootstrap.Rules) {
			r.FormatSteps = inOrder(
				bootstrap.WriteZeroPart, bootstrap.FlushZeroPart, bootstrap.RenameZero, bootstrap.FlushZeroDirectory,
				bootstrap.WriteMetaTemp, bootstrap.RenameMeta, bootstrap.FlushMetaDirectory,
			)
		}),
	mutation("format-keeps-zero", "a second run of format keeps an existing zero checkpoint", "",
		"The first run was interrupted before it wrote meta.properties. The second run generates a new directory id, which is not among the voters in the old zero checkpoint, so the controller is not a voter in its own quorum.",
		"bootstrap-format", "FormatCommit", 10, func(r *bootstrap.Rules) {
			r.KeepsZero = func(c *bootstrap.Controller) bool { return c.Zero != bootstrap.NoZero }
		}),

	// Start, and the choice of the source.
	mutation("zero-as-committed", "the zero checkpoint is replayed as any other snapshot", "loading before KIP-1170",
		"A treats the records of its zero checkpoint as committed. As leader it finds a metadata.version and writes none, so no other controller ever gets one.",
		"bootstrap-cases", "NoUncommittedReplay", 1, func(r *bootstrap.Rules) {
			r.LoadsAsCommitted = func(*bootstrap.Controller) bool { return true }
		}),
	mutation("legacy-first", "with records in both files bootstrap.checkpoint wins", "",
		"A leftover file overrides the file that format has just written.",
		"bootstrap-cases", "SourceOrder", 8, func(r *bootstrap.Rules) {
			clean := r.SourceOf
			r.SourceOf = func(legacy bootstrap.Content, zero bootstrap.ZeroFile) bootstrap.Content {
				if legacy != bootstrap.NoContent {
					return legacy
				}
				return clean(legacy, zero)
			}
		}),
	mutation("both-sources", "with records in both files both are written", "",
		"The log gets two metadata.versions, and the credentials of both files.",
		"bootstrap-cases", "SourceOrder", 8, func(r *bootstrap.Rules) {
			clean := r.SourceOf
			r.SourceOf = func(legacy bootstrap.Content, zero bootstrap.ZeroFile) bootstrap.Content {
				if legacy != bootstrap.NoContent && zero.Content() != bootstrap.NoContent {
					return bootstrap.Both
				}
				return clean(legacy, zero)
			}
		}),
	mutation("empty-zero-is-a-bootstrap", "a zero checkpoint without metadata records counts as an empty bootstrap", "",
		"In a directory that was formatted before KIP-1170, the records of bootstrap.checkpoint are lost, and the leader serves without a metadata.version.",
		"bootstrap-cases", "ActiveHasVersion", 6, func(r *bootstrap.Rules) {
			clean := r.SourceOf
			r.SourceOf = func(legacy bootstrap.Content, zero bootstrap.ZeroFile) bootstrap.Content {
				if zero == bootstrap.ControlOnly {
					return bootstrap.Empty
				}
				return clean(legacy, zero)
			}
		}),
	mutation("no-warning", "a controller with records in both files logs no warning", "",
		"The two files disagree, and the operator is not warned.",
		"bootstrap-cases", "Warned", 1, func(r *bootstrap.Rules) {
			r.Warns = func(*bootstrap.Controller) bool { return false }
		}),
	mutation("source-kept", "the bootstrap source from before a reformat is kept", "",
		"A loads a zero checkpoint, is formatted again, and then writes the records of the old checkpoint.",
		"bootstrap-reformat", "SourceOrder", 11, func(r *bootstrap.Rules) { r.ForgetsSource = false }),
	mutation("legacy-decoded-at-start", "bootstrap.checkpoint must be usable at start, needed or not", "KAFKA-19192",
		"The log has had its metadata.version for years. New software refuses to start because of a file that has been unused since the first day.",
		"bootstrap-upgrade-one", "NoNeedlessFailure", 12, func(r *bootstrap.Rules) { r.DecodesAtStart = true }),
	mutation("zero-over-snapshot", "the zero checkpoint is loaded despite a newer snapshot, and triggers another bootstrap", "",
		"A directory is formatted again with its log left in place, and the controller appends the new records after the old ones.",
		"bootstrap-reformat", "OneBootstrap", 23, func(r *bootstrap.Rules) {
			r.LoadsZero = func(c *bootstrap.Controller) bool { return c.Zero != bootstrap.NoZero }
			r.MustWrite = func(c *bootstrap.Controller) bool {
				return c.Source == bootstrap.OfOther || c.Image.Stable().Version == bootstrap.NoContent
			}
		}),
	mutation("zero-sent", "a follower at offset 0 is sent the zero checkpoint", "FetchSnapshot of (0, 0)",
		"B treats A's bootstrap records as committed, although a later leader may write different records.",
		"bootstrap-failover", "NoUncommittedReplay", 4, func(r *bootstrap.Rules) {
			r.AnswersZero = func(*bootstrap.Controller) bool { return true }
		}),
	mutation("reported-before-commit", "ApiVersions reports the metadata.version of the zero checkpoint", "",
		"A client sees an uncommitted version as finalized. The next leader may never commit that version.",
		"bootstrap-cases", "ApiUnknown", 1, func(r *bootstrap.Rules) {
			clean := r.Reports
			r.Reports = func(c *bootstrap.Controller) (bootstrap.Content, bool) {
				if v := c.Zero.Content(); v != bootstrap.NoContent && c.Snap == 0 {
					return v, true
				}
				return clean(c)
			}
		}),

	// Activation.
	mutation("control-records-count", "a log with control records only counts as written", "",
		"The first leader's own LeaderChange is in the log, so the leader assumes that the bootstrap is done.",
		"bootstrap-cases", "ActiveHasVersion", 6, func(r *bootstrap.Rules) {
			r.MustWrite = func(c *bootstrap.Controller) bool { return c.Log.End() == 0 }
		}),
	mutation("begin-counts", "a log with the begin of a transaction counts as written", "the tracker of KAFKA-14177",
		"The first leader is lost after BeginTransaction is committed. The next one sees a metadata record, aborts, writes nothing, and serves without a metadata.version.",
		"bootstrap-cases", "ActiveHasVersion", 15, func(r *bootstrap.Rules) {
			r.MustWrite = func(c *bootstrap.Controller) bool {
				for _, rec := range c.Log[:c.Log.End()] {
					if rec.Kind() != bootstrap.LeaderChange && rec.Kind() != bootstrap.LeaderChangeVoters {
						return false
					}
				}
				return c.Snap == 0
			}
		}),
	mutation("version-inside-counts", "a metadata.version inside the open transaction counts as written", "the predicate since KAFKA-18858",
		"The first leader is lost after the metadata.version is committed and before EndTransaction. The next one sees a version, aborts, writes nothing, and has none.",
		"bootstrap-cases", "ActiveHasVersion", 16, func(r *bootstrap.Rules) {
			r.MustWrite = func(c *bootstrap.Controller) bool { return c.Image.Version == bootstrap.NoContent }
		}),
	mutation("no-abort", "a new leader writes its bootstrap without aborting the open transaction", "",
		"A transaction begins within another one.",
		"bootstrap-cases", "TransactionClosed", 15, func(r *bootstrap.Rules) {
			r.MustAbort = func(c *bootstrap.Controller) bool {
				return c.Image.Tx == bootstrap.Yes && c.Image.Stable().Version != bootstrap.NoContent
			}
		}),
	mutation("abort-only", "a new leader aborts the open transaction and writes no bootstrap", "",
		"The cluster serves without a metadata.version until another controller becomes leader.",
		"bootstrap-cases", "ActiveHasVersion", 15, func(r *bootstrap.Rules) {
			clean := r.MustWrite
			r.MustWrite = func(c *bootstrap.Controller) bool { return c.Image.Tx == bootstrap.No && clean(c) }
		}),
	mutation("always-writes", "every leader writes its bootstrap", "",
		"The second leader sets the metadata.version of its own files, years later.",
		"bootstrap-cases", "OneBootstrap", 22, func(r *bootstrap.Rules) {
			r.MustWrite = func(*bootstrap.Controller) bool { return true }
		}),
	mutation("no-transaction", "a bootstrap uses several batches without a transaction, although transactions are available", "",
		"The leader is lost between two batches: half a bootstrap has taken effect.",
		"bootstrap-cases", "AllOrNothing", 8, func(r *bootstrap.Rules) {
			r.Chunks = func(bool) []bootstrap.Kind { return []bootstrap.Kind{bootstrap.Version, bootstrap.Rest} }
		}),
	mutation("not-atomic", "without transactions a bootstrap is split into batches", "",
		"The leader is lost between two batches, and no abort can undo the first.",
		"bootstrap-cases-atomic", "AllOrNothing", 8, func(r *bootstrap.Rules) {
			r.Chunks = func(bool) []bootstrap.Kind { return []bootstrap.Kind{bootstrap.Version, bootstrap.Rest} }
		}),
	mutation("end-not-written", "an empty last chunk stands for the end of the transaction", "",
		"The number of records is a multiple of the chunk size. The leader serves with its transaction still open, so the bootstrap never takes effect and all later records are inside the transaction.",
		"bootstrap-cases", "ActiveHasVersion", 9, func(r *bootstrap.Rules) {
			r.Chunks = func(bool) []bootstrap.Kind {
				return []bootstrap.Kind{bootstrap.Begin, bootstrap.Version, bootstrap.Rest}
			}
		}),
	mutation("writes-before-activation", "clients are served before activation completes", "",
		"An ordinary record precedes the bootstrap in the log.",
		"bootstrap-queue", "FirstData", 8, func(r *bootstrap.Rules) {
			r.MayWrite = func(c *bootstrap.Controller) bool {
				return c.Leading == bootstrap.Yes && c.Log.Last().Epoch() == c.Epoch && c.Phase == bootstrap.Standby
			}
		}),
	mutation("activation-queued-last", "activation is queued after client requests", "",
		"Requests that clients have already sent are written first.",
		"bootstrap-queue", "FirstData", 10, func(r *bootstrap.Rules) {
			r.MayWrite = func(c *bootstrap.Controller) bool { return c.Phase == bootstrap.Claimed || c.Phase == bootstrap.Active }
		}),
	mutation("image-not-reverted", "a deposed leader keeps uncommitted records in memory", "",
		"A writes its bootstrap and loses leadership before the bootstrap is committed. C leads and has not written its own yet. A's state machine has an uncommitted metadata.version.",
		"bootstrap-failover", "NoUncommittedReplay", 13, func(r *bootstrap.Rules) { r.Reverts = false }),
	mutation("voters-not-written", "the first leader of a dynamic quorum does not write the voters", "KAFKA-16532",
		"The voters are in the zero checkpoint alone, which is never replicated.",
		"bootstrap-cases", "VotersBeforeData", 8, func(r *bootstrap.Rules) {
			r.WritesVoters = func(*bootstrap.Controller) bool { return false }
		}),
	mutation("activates-before-commit", "a leader takes over before its LeaderChange is committed", "KIP-595: the listener is told when it has caught up",
		"C leads with A's uncommitted records in its log, has not replayed them, and decides on a state from before them.",
		"bootstrap-failover-atomic", "OneBootstrap", 17, func(r *bootstrap.Rules) {
			r.Leads = func(c *bootstrap.Controller, _ uint8) bool { return c.Log.Last().Epoch() == c.Epoch }
		}),

	// Snapshots and deletion.
	mutation("zero-deleted-when-appended", "the zero checkpoint is deleted once its records are appended", "",
		"The appended records are then truncated, and no copy of them remains.",
		"bootstrap-retention", "ZeroDeletedSafe", 13, func(r *bootstrap.Rules) {
			r.MayDeleteZero = func(c *bootstrap.Controller) bool {
				return c.ImageAt(c.Log.End()).Stable().Version != bootstrap.NoContent
			}
		}),
	mutation("only-snapshot-deleted", "the zero checkpoint is deleted though there is no newer snapshot", "",
		"Retention by age removes the only snapshot.",
		"bootstrap-retention", "ZeroDeletedSafe", 2, func(r *bootstrap.Rules) {
			r.MayDeleteZero = func(*bootstrap.Controller) bool { return true }
		}),
	mutation("legacy-deleted-on-any-record", "bootstrap.checkpoint is deleted once the log is not empty", "",
		"There is a LeaderChange in the log, and no bootstrap yet.",
		"bootstrap-retention", "LegacyDeletedSafe", 5, func(r *bootstrap.Rules) {
			r.MayDeleteLegacy = func(c *bootstrap.Controller) bool { return c.Log.End() > 0 }
		}),
	mutation("legacy-deleted-for-zero", "bootstrap.checkpoint is deleted once a checkpoint is loaded, the zero checkpoint too", "",
		"The only file with metadata records is deleted, because a file without them exists.",
		"bootstrap-retention", "LegacyDeletedSafe", 2, func(r *bootstrap.Rules) {
			r.MayDeleteLegacy = func(c *bootstrap.Controller) bool { return c.Zero != bootstrap.NoZero || c.Snap > 0 }
		}),
	mutation("snapshot-in-transaction", "a snapshot may be taken inside a transaction", "",
		"The snapshot has half of the bootstrap but not the transaction markers, so records that are aborted later have already taken effect in it.",
		"bootstrap-retention-one", "SnapshotStable", 11, func(r *bootstrap.Rules) {
			r.MaySnapshot = func(m bootstrap.Image) bool { return m.Version != bootstrap.NoContent }
		}),
	mutation("snapshot-without-version", "a snapshot may be taken of a log without a metadata.version", "docs/findings.md",
		"The LeaderChange is committed, the leader is lost before it writes its bootstrap. A snapshot at offset 1 holds nothing, and is newer than the zero checkpoint, which is then neither loaded nor kept.",
		"bootstrap-retention-one", "ZeroDeletedSafe", 8, func(r *bootstrap.Rules) {
			r.MaySnapshot = func(m bootstrap.Image) bool { return m.Tx == bootstrap.No }
		}),

	// These mutations violate no property.
	{
		ID: "zero-loaded-with-snapshot", Title: "the zero checkpoint is handed over though there is a newer snapshot", Model: "bootstrap-reformat",
		Harmless: "it only replaces an unused source: the snapshot has a metadata.version, so no bootstrap is written. A failure needs a second bug (zero-over-snapshot)", Override: func(r *bootstrap.Rules) {
			r.LoadsZero = func(c *bootstrap.Controller) bool { return c.Zero != bootstrap.NoZero }
		}},
	{
		ID: "version-counts-when-atomic", Title: "begin, or a version inside a transaction, counts, and there are no transactions", Model: "bootstrap-cases-atomic",
		Harmless: "a single batch commits atomically, so no state has only part of it; both hazards need a transaction that spans batches", Override: func(r *bootstrap.Rules) {
			r.MustWrite = func(c *bootstrap.Controller) bool { return c.Image.Version == bootstrap.NoContent }
		}},
}
