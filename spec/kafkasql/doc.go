// Package kafkasql specifies checkpoints of a journal-backed SQL store. Every write is appended to one totally
// ordered log, and each instance applies the log to a private database. A checkpoint is an image of a database with
// the offset up to which it has applied the journal. An instance can then start by restoring the image and
// replaying the tail, and the covered part of the journal can be trimmed.
//
// Three protocols share one state type. A uses two topics and a lock. B uses one topic, a shared object store and
// no lock. In T, the recommended one, locks save work but safety never depends on them. Their different decisions
// are in rules.go; shared actions have one name. README.md has the design and the limits of the models. The
// shipped variant, C, is in package kafkasqlc.
//
// Read [State] first, then instance.go and checkpoint.go. lock.go has A's coordination topic, and environment.go
// the clients, cleanup and faults.
//
// The actions, by actor:
//
//   - clients: Append, RetryAppend; Apply answers them
//   - an instance that starts: Start, Choose, FetchImage, RejectImage, Install, ReplayAll,
//     GiveUp, Apply, BecomeReady, OutOfRange, NoticeRewind
//   - an instance that makes a checkpoint: BeginCapture, FinishCapture, UploadChunk,
//     VerifyUpload, AbandonAttempt, AppendCommit
//   - only in variant A: SendRequest, ConfirmRequest, SendLock, ObserveCoord, LeaseExpires,
//     NoteOffsets, WriteDataChunk, SendCommit
//   - cleanup: TrimJournal, CollectGarbage
//   - the environment: Crash, Pause, Resume, DamageObject, LoseDisk, RewindJournal,
//     RecreateJournal, RetentionByTime, ClockJump, ChangeVersion
//
// A restart is the action Start, and a kill is Crash. As in Kafka, an offset refers to the next record: an image of
// offset 3 has applied records 0, 1 and 2.
package kafkasql
