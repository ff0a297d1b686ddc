package quorate;

import java.time.Instant;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.util.Arrays;
import java.util.Locale;
import org.apache.kafka.common.utils.internals.LogContext;
import org.slf4j.Logger;
import org.slf4j.helpers.MessageFormatter;
import org.slf4j.helpers.NOPLogger;

/** Reports a replica's log lines of all levels, in Kafka's default layout and virtual time. */
final class Logs extends LogContext {
  private static final DateTimeFormatter TIME =
      DateTimeFormatter.ofPattern("yyyy-MM-dd HH:mm:ss,SSS", Locale.ROOT).withZone(ZoneOffset.UTC);

  private final boolean enabled;
  private final Clock clock;
  private final Report report;

  Logs(Settings settings, Clock clock, Report report) {
    super("[RaftManager id=" + settings.number("id") + "] ");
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
    String time = TIME.format(Instant.ofEpochMilli(clock.milliseconds()));
    String message = MessageFormatter.arrayFormat((String) call[0], values).getMessage();
    report.logLine(
        "[" + time + "] " + level + " " + logPrefix() + message + " (" + source.getName() + ")\n");
  }
}
