package quorate;

import java.io.BufferedInputStream;
import java.io.DataInputStream;
import java.io.EOFException;
import java.io.FileDescriptor;
import java.io.FileInputStream;
import java.io.FileOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.io.StringReader;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.HashMap;
import java.util.Map;
import java.util.Properties;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.utils.internals.AppInfoParser;

/**
 * Runs replicas of Kafka's Raft client for another process, which owns the network and the clock.
 *
 * <p>Each call on standard input gets one report on standard output. protocol.go has the format.
 */
public final class Host {
  private enum Call {
    START,
    POLL,
    REQUEST,
    RESPONSE,
    FAILURE,
    APPEND,
    RESIGN,
    SHUTDOWN,
    SNAPSHOT,
    BEGIN_SNAPSHOT,
    TRY_SNAPSHOT,
    CLEAN,
    UPGRADE,
    FAIL_FLUSH,
    STALL,
    KILL
  }

  private static final Call[] CALLS = Call.values();

  private final Map<Integer, Replica<?>> replicas = new HashMap<>();
  private final Report report = new Report();

  private Host() {}

  public static void main(String[] args) throws IOException {
    Releases.fixIterationOrder();
    System.setOut(System.err);
    var in = new DataInputStream(new BufferedInputStream(new FileInputStream(FileDescriptor.in)));
    try (OutputStream out = new FileOutputStream(FileDescriptor.out)) {
      new Host().serve(in, out);
    }
    System.exit(0);
  }

  private void serve(DataInputStream in, OutputStream out) throws IOException {
    var classPath = new ClassPath();
    out.write(0); // ends the text that the JVM or an agent may have printed
    report.greet(AppInfoParser.getVersion(), ApiKeys.values());
    report.writeTo(out);
    while (true) {
      int calls;
      try {
        calls = in.readInt();
      } catch (EOFException end) {
        report.farewell(classPath.supplied());
        report.writeTo(out);
        return;
      }
      for (int i = 0; i < calls; i++) {
        Call call = CALLS[in.readByte()];
        int slot = in.readInt();
        long now = in.readLong();
        byte[] arguments = new byte[in.readInt()];
        in.readFully(arguments);
        report.beginCall();
        handle(call, slot, now, ByteBuffer.wrap(arguments));
        report.endCall();
      }
      report.writeTo(out);
    }
  }

  private void handle(Call call, int slot, long now, ByteBuffer arguments) throws IOException {
    if (call == Call.START) {
      var settings = new Properties();
      settings.load(new StringReader(new String(arguments.array(), StandardCharsets.UTF_8)));
      replicas.put(slot, Replica.of(new Settings(settings), report));
    }
    Replica<?> replica = replicas.get(slot);
    boolean running = false;
    try {
      replica.advanceTo(now);
      apply(call, replica, arguments);
      if (call != Call.KILL) {
        running = replica.pollUntilIdle();
        replica.checkCrashes();
      }
    } catch (Replica.PowerFailure _) {
      replica.interrupt();
    } catch (Releases.Unsupported e) {
      throw e;
    } catch (RuntimeException | IOException | AssertionError | StackOverflowError e) {
      // A controller exits on any exception in its Raft thread.
      replica.interrupt();
      report.exception(e);
    }
    if (!running) {
      replicas.remove(slot).release();
      report.stopped();
    }
  }

  private static void apply(Call call, Replica<?> replica, ByteBuffer in) throws IOException {
    switch (call) {
      case START -> replica.start();
      case REQUEST -> replica.network().request(in.getInt(), in.getShort(), in.getShort(), in);
      case RESPONSE -> replica.network().response(in.getInt(), in);
      case FAILURE -> replica.network().failure(in.getInt(), in.getShort());
      case APPEND -> replica.machine().append(in.getLong(), in.getInt());
      case RESIGN -> replica.resign();
      case SHUTDOWN -> replica.shutdown();
      case SNAPSHOT -> replica.snapshot(in.getInt());
      case BEGIN_SNAPSHOT -> replica.machine().beginSnapshot(in.getInt());
      case TRY_SNAPSHOT -> replica.trySnapshot(in.getLong(), in.getInt());
      case CLEAN -> replica.clean();
      case UPGRADE -> replica.upgrade();
      case FAIL_FLUSH -> replica.failNextFlush();
      case STALL -> replica.machine().stall(in.getInt() != 0);
      case KILL -> replica.kill(in.getInt() != 0);
      case POLL -> {}
    }
  }
}
