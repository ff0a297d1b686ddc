package quorate;

import java.io.File;
import java.io.IOException;
import java.lang.reflect.Method;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.SimpleRecord;
import org.apache.kafka.raft.ElectionState;
import org.apache.kafka.raft.FileQuorumStateStore;
import org.apache.kafka.raft.Isolation;
import org.apache.kafka.raft.LogFetchInfo;
import org.apache.kafka.raft.LogOffsetMetadata;
import org.apache.kafka.raft.RaftLog;
import org.apache.kafka.server.common.KRaftVersion;
import org.apache.kafka.server.common.OffsetAndEpoch;

/** Starts Kafka's storage on the directory that a crash has left, uses it, and checks what it holds. */
final class Recovery {
  static final String DAMAGED_LOG = "crash damages the log";
  static final String NO_START = "no start after a crash";
  private static final String LOST_RECORDS = "crash loses records";
  private static final String LOST_ELECTION = "crash loses the election state";
  private static final String DAMAGED_SNAPSHOT = "crash damages a snapshot";

  private static final Method READ = Releases.method(RaftLog.class, "read");
  private static final int SHOWN_FRAMES = 6;

  /** The election states that may be stored, and the least ends of the log and the latest snapshot. */
  record Promise(List<String> elections, long logEnd, long snapshotEnd) {}

  /** A broken promise. The text continues "the node", and the trace is empty or begins a new line. */
  record Failure(String kind, String text, String trace) {}

  private final File directory;
  private final Settings settings;
  private final Clock clock = new Clock();
  private RaftLog log;
  private Failure failure;

  /** The kind of failure that an exception would be. */
  private String stage = NO_START;

  Recovery(File directory, Settings settings, long now) {
    this.directory = directory;
    this.settings = settings;
    clock.advanceTo(now);
  }

  static String describe(Optional<ElectionState> stored) {
    if (stored.isEmpty()) {
      return "no quorum-state";
    }
    ElectionState state = stored.get();
    int voted = state.hasVoted() ? state.votedKey().id() : -1;
    return "leaderEpoch=" + state.epoch() + " leaderId=" + state.leaderIdOrSentinel() + " votedId=" + voted;
  }

  /** Returns the first broken promise, or null. A loss of records takes precedence over other damage. */
  Failure check(Promise promise) throws IOException {
    var disk = new Disk(directory);
    disk.mount();
    try {
      log = Releases.openLog(directory, clock, settings.number("id"), settings.number("segment.ms"));
      checkElection(promise);
      stage = DAMAGED_SNAPSHOT;
      OffsetAndEpoch snapshot = checkSnapshots(promise);
      stage = DAMAGED_LOG;
      if (failure == null) {
        checkLog(promise, snapshot);
      }
    } catch (Releases.Unsupported e) {
      throw e;
    } catch (RuntimeException | AssertionError e) {
      if (failure == null) {
        failure = new Failure(stage, "throws " + e.toString().replace(directory + File.separator, ""), trace(e));
      }
    } finally {
      disk.release();
    }
    return failure;
  }

  private static String trace(Throwable e) {
    String frames = kafkaFrames(e);
    return frames.isEmpty() ? "" : "\nThe exception is thrown" + frames; // an ApiException has none
  }

  /** Returns the innermost frames of Kafka's code, each of which begins a new line. */
  static String kafkaFrames(Throwable e) {
    return Stream.of(e.getStackTrace())
        .filter(frame -> frame.getClassName().contains("kafka."))
        .limit(SHOWN_FRAMES)
        .map(frame -> "\n  at " + frame)
        .collect(Collectors.joining());
  }

  private void require(boolean holds, String kind, String format, Object... values) {
    if (!holds && failure == null) {
      failure = new Failure(kind, format.formatted(values), "");
    }
  }

  /** Reads the election state, and writes it again, as every start does. */
  private void checkElection(Promise promise) {
    var store = new FileQuorumStateStore(new File(directory, Storage.STATE_FILE));
    Optional<ElectionState> stored = store.readElectionState();
    String found = describe(stored);
    String expected = String.join(" or ", promise.elections());
    require(promise.elections().contains(found), LOST_ELECTION, "finds %s instead of %s", found, expected);
    if (stored.isPresent()) {
      store.writeElectionState(stored.get(), KRaftVersion.KRAFT_VERSION_0);
      String again = describe(store.readElectionState());
      require(again.equals(found), LOST_ELECTION, "writes %s but then reads %s", found, again);
    }
  }

  /** Checks that the snapshots are whole, and returns the latest. */
  private OffsetAndEpoch checkSnapshots(Promise promise) {
    OffsetAndEpoch latest = log.latestSnapshotId().orElse(new OffsetAndEpoch(0, 0));
    long needed = Math.max(promise.snapshotEnd(), log.startOffset());
    require(latest.offset() >= needed, DAMAGED_SNAPSHOT, "lacks the snapshot that ends at offset %d", needed);
    log.earliestSnapshotId().filter(id -> !id.equals(latest)).ifPresent(this::checkSnapshot);
    log.latestSnapshotId().ifPresent(this::checkSnapshot);
    return latest;
  }

  private void checkSnapshot(OffsetAndEpoch id) {
    var reader = log.readSnapshot(id);
    if (reader.isEmpty()) {
      require(false, DAMAGED_SNAPSHOT, "lists a snapshot at offset %d that has no file", id.offset());
      return;
    }
    long read = 0;
    boolean endsWithFooter = false;
    for (var batch : reader.get().records().batches()) {
      batch.ensureValid();
      endsWithFooter = read > 0 && batch.isControlBatch();
      read += batch.sizeInBytes();
    }
    boolean whole = endsWithFooter && read == reader.get().sizeInBytes();
    require(whole, DAMAGED_SNAPSHOT, "uses an incomplete snapshot that ends at offset %d", id.offset());
  }

  /** Appends a record, reads the log to its end, and cleans it. */
  private void checkLog(Promise promise, OffsetAndEpoch snapshot) {
    long start = log.startOffset();
    long end = log.endOffset().offset();
    int lastEpoch = log.lastFetchedEpoch();
    require(
        end >= snapshot.offset(), LOST_RECORDS,
        "has a log that ends at offset %d, below its snapshot's %d", end, snapshot.offset());
    int nextEpoch = Math.max(lastEpoch, snapshot.epoch()) + 1;
    var record = new SimpleRecord(clock.milliseconds(), new byte[1]);
    log.appendAsLeader(MemoryRecords.withRecords(end, Compression.NONE, nextEpoch, record), nextEpoch);

    long whole = Math.min(readFrom(snapshot.offset(), end, new TreeMap<>()), end);
    require(
        whole >= promise.logEnd(), LOST_RECORDS,
        "has only the records below offset %d of the %d that it had stored", whole, promise.logEnd());
    var epochEnds = new TreeMap<Integer, Long>();
    long readable = readFrom(start, end + 1, epochEnds);
    require(
        readable > end, DAMAGED_LOG,
        "cannot read offset %d, although its log is from %d to %d", readable, start, end);
    epochEnds.remove(nextEpoch);
    checkEpochs(lastEpoch, epochEnds, snapshot);
    log.updateHighWatermark(new LogOffsetMetadata(end));
    log.maybeClean();
  }

  /** Compares the log's claims and the snapshot with the epochs that its records have. */
  private void checkEpochs(int lastEpoch, TreeMap<Integer, Long> epochEnds, OffsetAndEpoch snapshot) {
    int ofRecords = epochEnds.isEmpty() ? snapshot.epoch() : epochEnds.lastKey();
    require(lastEpoch == ofRecords, DAMAGED_LOG, "claims the last epoch %d instead of %d", lastEpoch, ofRecords);
    // A log may start below its earliest snapshot again, but fetches of that part get a snapshot.
    long earliest = log.earliestSnapshotId().map(OffsetAndEpoch::offset).orElse(0L);
    for (var epoch : epochEnds.entrySet()) {
      long claimed = log.endOffsetForEpoch(epoch.getKey()).offset();
      require(
          claimed == epoch.getValue() || epoch.getValue() < earliest, DAMAGED_LOG,
          "claims that epoch %d ends at offset %d instead of %d", epoch.getKey(), claimed, epoch.getValue());
    }
    boolean holdsSnapshotEnd = epochEnds.getOrDefault(snapshot.epoch(), 0L) >= snapshot.offset();
    require(
        snapshot.offset() == log.startOffset() || holdsSnapshotEnd, DAMAGED_LOG,
        "keeps records that its snapshot at offset %d has replaced", snapshot.offset());
  }

  /** Reads up to an end, a gap or a damaged batch, and returns that offset. It notes each epoch's end. */
  private long readFrom(long start, long end, TreeMap<Integer, Long> epochEnds) {
    long next = start;
    for (long before = -1; before < next && next < end; ) {
      before = next;
      Object[] arguments = {next, Isolation.UNCOMMITTED, Integer.MAX_VALUE}; // the limit is new in 4.3
      try {
        var info = (LogFetchInfo) Releases.call(READ, log, Arrays.copyOf(arguments, READ.getParameterCount()));
        for (var batch : info.records.batches()) {
          if (batch.baseOffset() != next || !batch.isValid()) {
            return next;
          }
          next = batch.nextOffset();
          epochEnds.put(batch.partitionLeaderEpoch(), next);
        }
      } catch (KafkaException damaged) {
        return next;
      }
    }
    return next;
  }
}
