package quorate;

import java.io.File;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import org.apache.kafka.raft.ElectionState;
import org.apache.kafka.raft.RaftLog;

/**
 * Tries crashes just before a process's operations on files. It copies the directory as the crash
 * would leave it, and notes what the calls that have returned promise. Recovery later starts Kafka's
 * storage on the copy. The process itself continues, so one run can try many crashes.
 */
final class Crashes {
  private static final String START = "the start";
  private static final String OTHER = "other work";

  /** Every process does these often, so their operations are sampled less. */
  private static final Set<String> ROUTINE =
      Set.of(START, "appendAsLeader", "appendAsFollower", "flush", "initializeLeaderEpoch", "writeElectionState");

  // The kinds of failure that peer.go names.
  private static final String GAP = "crash leaves a gap between segments";
  private static final String TORN_SEGMENT = "no start with a torn segment before one without an index";

  /** A directory after a crash, with what it must hold. */
  private static final class Crash {
    Image image;
    String moment;
    Throwable stack;

    /** Is set if a released Kafka can leave a gap between two segments in this way. */
    boolean mayHaveGap;

    long logEnd;
    long snapshotEnd;
    int firstElection;
    int lastElection;
  }

  private final Settings settings;
  private final Clock clock;
  private final Disk disk;
  private final Report report;
  private final int percent;
  private final Random random;

  /** Counts the operations of each kind in each activity. */
  private final Map<String, Map<String, int[]>> counts = new HashMap<>();

  private final List<Crash> pending = new ArrayList<>();
  private String activity = START;

  private RaftLog log;
  private long writtenEnd = Long.MAX_VALUE; // until the log is open
  private long flushedEnd = Long.MAX_VALUE;

  /** The election state that was read at the start, and each one whose write has begun. */
  private final List<String> elections = new ArrayList<>();

  private int storedElection;

  Crashes(Settings settings, Clock clock, Disk disk, Report report) {
    this.settings = settings;
    this.clock = clock;
    this.disk = disk;
    this.report = report;
    this.percent = settings.number("crash.points");
    this.random = new Random(~Long.parseLong(settings.text("seed")));
  }

  void opened(RaftLog openedLog) {
    log = openedLog;
    activity = OTHER;
    truncated();
  }

  /** Notes the beginning of a call of the log, or of the store of the election state. */
  void enter(String method, Object[] arguments) {
    activity = method;
    if (method.equals("writeElectionState")) {
      elections.add(Recovery.describe(Optional.of((ElectionState) arguments[0])));
    }
  }

  /** Notes the promise of a call that has returned. */
  void leave(String method, Object result) {
    activity = OTHER;
    if (method.startsWith("append")) {
      writtenEnd = log.endOffset().offset();
    } else if (method.startsWith("truncate")) {
      truncated();
    } else if (method.equals("flush")) {
      flushedEnd = writtenEnd;
    } else if (method.equals("writeElectionState")) {
      storedElection = elections.size() - 1;
    } else if (method.equals("readElectionState") && elections.isEmpty()) {
      elections.add(Recovery.describe(((Optional<?>) result).map(ElectionState.class::cast)));
    }
  }

  /** Releases the records that a truncation has removed, also for the crashes during it. */
  private void truncated() {
    writtenEnd = log.endOffset().offset();
    flushedEnd = Math.min(flushedEnd, writtenEnd);
    pending.forEach(crash -> crash.logEnd = Math.min(crash.logEnd, writtenEnd));
  }

  /** Chooses the Nth operation of a kind with a chance that falls with N, so that all kinds count. */
  void before(String operation) {
    if (percent == 0) {
      return;
    }
    var kinds = counts.computeIfAbsent(activity, any -> new HashMap<>());
    int nth = ++kinds.computeIfAbsent(operation, any -> new int[1])[0];
    boolean truncates = activity.startsWith("truncate"); // few runs do
    double weight = truncates ? 4 : ROUTINE.contains(activity) ? 0.125 : 1;
    if (random.nextDouble() >= weight * percent / 100 / nth) {
      return;
    }
    String moment = " before " + operation + (activity.equals(OTHER) ? "" : ", during " + activity);
    var stack = new Throwable();
    Image written = disk.written();
    boolean gapIsKnown = !written.hasGap() || truncates || activity.equals(START);
    add(written, "a kill" + moment, stack, writtenEnd, gapIsKnown);
    for (Image image : List.of(disk.forced(written), disk.named(written, null), disk.named(written, random))) {
      add(image, "a power failure" + moment, stack, flushedEnd, gapIsKnown);
    }
  }

  private void add(Image image, String moment, Throwable stack, long logEnd, boolean mayHaveGap) {
    var crash = new Crash();
    crash.image = image;
    crash.moment = moment;
    crash.stack = stack;
    crash.mayHaveGap = mayHaveGap;
    crash.logEnd = logEnd;
    crash.snapshotEnd = log == null ? 0 : log.latestSnapshotId().map(id -> id.offset()).orElse(0L);
    crash.firstElection = storedElection;
    crash.lastElection = Math.max(elections.size() - 1, 0);
    if (pending.stream().noneMatch(earlier -> implies(earlier, crash))) {
      pending.add(crash);
    }
  }

  /** Returns whether a later crash passes if an earlier one does. */
  private static boolean implies(Crash earlier, Crash later) {
    return earlier.logEnd >= later.logEnd
        && earlier.snapshotEnd == later.snapshotEnd
        && earlier.firstElection == later.firstElection
        && earlier.image.equals(later.image);
  }

  /** Starts Kafka's storage after each crash since the last call, and reports the results. */
  void check() throws IOException {
    for (Crash crash : pending) {
      var original = new File(settings.text("directory"));
      var copy = new File(new File(original.getParentFile(), "crash"), original.getName());
      crash.image.writeTo(copy);
      var allowed = elections.subList(crash.firstElection, crash.lastElection + 1);
      var promise = new Recovery.Promise(allowed, crash.logEnd, crash.snapshotEnd);
      Recovery.Failure failure = new Recovery(copy, settings, clock.milliseconds()).check(promise);
      disk.mount();
      if (failure == null) {
        report.recovery("", "");
        continue;
      }
      String text =
          "starts after %s, and %s\nThe crash comes%s\nand leaves these files:\n%s"
              .formatted(crash.moment, failure.text(), Recovery.kafkaFrames(crash.stack), crash.image);
      report.recovery(kindOf(failure, crash), text + failure.trace());
    }
    pending.clear();
  }

  /** Gives a failure a kind of its own if the files are those that a known bug needs. */
  private static String kindOf(Recovery.Failure failure, Crash crash) {
    if (failure.kind().equals(Recovery.DAMAGED_LOG) && crash.mayHaveGap && crash.image.hasGap()) {
      return GAP;
    }
    boolean noStart = failure.kind().equals(Recovery.NO_START) && failure.text().contains("CorruptRecordException");
    return noStart && crash.image.lacksIndexAfterTornSegment() ? TORN_SEGMENT : failure.kind();
  }
}
