package quorate;

import java.time.Instant;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.util.Arrays;
import java.util.Locale;
import org.apache.kafka.common.utils.internals.LogContext;
import org.apache.kafka.server.common.OffsetAndEpoch;
import org.apache.kafka.snapshot.Snapshots;
import org.slf4j.Logger;
import org.slf4j.helpers.MessageFormatter;
import org.slf4j.helpers.NOPLogger;

/** Reports a replica's log lines of all levels, in Kafka's default layout and virtual time. */
final class Logs extends LogContext {
  private static final DateTimeFormatter TIME =
      DateTimeFormatter.ofPattern("yyyy-MM-dd HH:mm:ss,SSS", Locale.ROOT).withZone(ZoneOffset.UTC);

  private final int nodeId;
  private final boolean enabled;
  private final Clock clock;
  private final Report report;

  Logs(Settings settings, Clock clock, Report report) {
    super("[RaftManager id=" + settings.number("id") + "] ");
    this.nodeId = settings.number("id");
    this.enabled = settings.flag("logs");
    this.clock = clock;
    this.report = report;
  }

  @Override
  public Logger logger(Class<?> source) {
    if (!enabled) {
      return NOPLogger.NOP_LOGGER;
    }
    return Releases.proxy(
        Logger.class,
        (proxy, method, arguments) -> {
          if (method.getName().startsWith("is")) {
            return true;
          }
          write(method.getName().toUpperCase(Locale.ROOT), source, arguments);
          return null;
        });
  }

  private void write(String level, Class<?> source, Object[] call) {
    Object[] values =
        call.length == 2 && call[1] instanceof Object[] array
            ? array
            : Arrays.copyOfRange(call, 1, call.length);
    String message = MessageFormatter.arrayFormat((String) call[0], values).getMessage();
    write(level, logPrefix() + message, source.getName());
  }

  private void write(String level, String message, String source) {
    String time = TIME.format(Instant.ofEpochMilli(clock.milliseconds()));
    report.logLine("[" + time + "] " + level + " " + message + " (" + source + ")\n");
  }

  /** Writes the line with which a controller's state machine begins to take snapshots. */
  void machineStarts() {
    String message =
        "InitializeNewPublishers: initializing SnapshotGenerator with a snapshot at offset 0";
    writeAs("loader", "MetadataLoader", message);
  }

  /** Writes the line that precedes each snapshot of a controller's state machine. */
  void machineTakesSnapshot(OffsetAndEpoch id) {
    if (enabled) {
      String name = "snapshot " + Snapshots.filenameFromSnapshotId(id);
      String message = "Creating new KRaft snapshot file " + name + " because the script says so.";
      writeAs("publisher", "SnapshotGenerator", message);
    }
  }

  /** Writes the line that follows each snapshot of a controller's state machine. */
  void machineWroteSnapshot(OffsetAndEpoch id) {
    if (enabled) {
      String name = "snapshot " + Snapshots.filenameFromSnapshotId(id);
      writeAs("publisher", "SnapshotEmitter", "Successfully wrote " + name);
    }
  }

  private void writeAs(String subpackage, String type, String message) {
    if (enabled) {
      String source = "org.apache.kafka.image." + subpackage + "." + type;
      write("INFO", "[" + type + " id=" + nodeId + "] " + message, source);
    }
  }
}
