package quorate;

import java.io.File;
import java.io.IOException;
import java.lang.reflect.Method;
import java.nio.ByteBuffer;
import java.util.Optional;
import org.apache.kafka.common.memory.MemoryPool;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.raft.DynamicVoters;
import org.apache.kafka.raft.ElectionState;
import org.apache.kafka.raft.FileQuorumStateStore;
import org.apache.kafka.raft.QuorumStateStore;
import org.apache.kafka.raft.RaftLog;
import org.apache.kafka.server.common.KRaftVersion;
import org.apache.kafka.server.common.OffsetAndEpoch;
import org.apache.kafka.snapshot.FileRawSnapshotWriter;
import org.apache.kafka.snapshot.RecordsSnapshotWriter;
import org.apache.kafka.snapshot.Snapshots;

/** Kafka's own log and quorum-state file, with wrappers that report the durable writes. */
final class Storage {
  /** Returns small buffers, which grow on demand. Kafka's pool allocates 8 MiB for each batch. */
  static final MemoryPool POOL =
      Releases.proxy(
          MemoryPool.class,
          (proxy, method, arguments) ->
              method.getName().equals("tryAllocate") ? ByteBuffer.allocate(1024) : null);

  static final String STATE_FILE = "quorum-state";

  private final File directory;
  private final Disk disk;
  private final Report report;
  private final RaftLog log;
  private final Crashes crashes;
  private boolean failNextFlush;
  private Optional<OffsetAndEpoch> checkedSnapshot = Optional.empty();

  Storage(Settings settings, Clock clock, Disk disk, StateMachine<?> machine, Report report) {
    this.disk = disk;
    this.directory = new File(settings.text("directory"));
    this.report = report;
    if (directory.mkdirs() && settings.flag("zero.checkpoint")) {
      writeZeroCheckpoint(settings.text("initial.voters"), clock, machine);
    }
    crashes = new Crashes(settings, clock, disk, report);
    disk.adoptFiles();
    disk.announceTo(crashes::before);
    log = Releases.openLog(directory, clock, settings.number("id"), settings.number("segment.ms"));
    disk.adoptFiles();
    crashes.opened(log);
  }

  /** Writes the snapshot at offset 0, as kafka-storage format does. */
  private <T> void writeZeroCheckpoint(String voters, Clock clock, StateMachine<T> machine) {
    var builder =
        new RecordsSnapshotWriter.Builder()
            .setTime(clock)
            .setMemoryPool(POOL)
            .setLastContainedLogTimestamp(clock.milliseconds())
            .setRawSnapshotWriter(
                FileRawSnapshotWriter.create(directory.toPath(), Snapshots.BOOTSTRAP_SNAPSHOT_ID))
            .setKraftVersion(KRaftVersion.KRAFT_VERSION_0);
    if (!voters.isEmpty()) {
      var set = DynamicVoters.parse(voters).toVoterSet(Settings.LISTENER.value());
      builder.setKraftVersion(KRaftVersion.KRAFT_VERSION_1).setVoterSet(Optional.of(set));
    }
    try (var writer = builder.build(machine.serde())) {
      if (!machine.zeroRecords().isEmpty()) {
        writer.append(machine.zeroRecords());
      }
      writer.freeze();
    }
  }

  RaftLog log() {
    return log;
  }

  void clean() {
    crashes.enter("maybeClean", null);
    try {
      log.maybeClean();
    } finally {
      crashes.leave("maybeClean", null);
    }
  }

  void failNextFlush() {
    failNextFlush = true;
  }

  RaftLog reportingLog() {
    return Releases.proxy(RaftLog.class, (proxy, method, arguments) -> callLog(method, arguments));
  }

  private Object callLog(Method method, Object[] arguments) {
    String name = method.getName();
    if (failNextFlush && name.equals("flush")) {
      disk.losePower();
      throw new Replica.PowerFailure();
    }
    crashes.enter(name, arguments);
    Object result = Releases.call(method, log, arguments);
    crashes.leave(name, result);
    if (name.equals("appendAsLeader")) {
      report.append(((MemoryRecords) arguments[0]).buffer());
    } else if (name.startsWith("truncate")) {
      disk.truncated();
    }
    if (disk.logBecameDurable()) {
      report.flush();
    }
    return result;
  }

  QuorumStateStore reportingStore() {
    var file = new File(directory, STATE_FILE);
    var store = new FileQuorumStateStore(file);
    return Releases.proxy(
        QuorumStateStore.class,
        (proxy, method, arguments) -> {
          crashes.enter(method.getName(), arguments);
          Object result = Releases.call(method, store, arguments);
          crashes.leave(method.getName(), result);
          if (method.getName().equals("writeElectionState") && disk.isDurable(file)) {
            report.persist((ElectionState) arguments[0]);
          }
          return result;
        });
  }

  /** Checks that a new snapshot is durable, since the log below it may now be deleted. */
  void checkSnapshot() {
    Optional<OffsetAndEpoch> latest = log.latestSnapshotId();
    if (latest.isEmpty() || latest.equals(checkedSnapshot)) {
      return;
    }
    checkedSnapshot = latest;
    File file = Snapshots.snapshotPath(directory.toPath(), latest.get()).toFile();
    if (!disk.isDurable(file)) {
      report.breach(
          "snapshot is not durable",
          "relies on " + file.getName() + " without having forced both it and its directory");
    }
  }

  void checkCrashes() throws IOException {
    crashes.check();
  }
}
