package quorate;

import java.io.IOException;
import java.io.OutputStream;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import org.apache.kafka.common.Node;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.raft.ElectionState;

/** Collects what the replicas do during a batch of calls. protocol.go has the format. */
final class Report {
  /** The reason for a step. See peer.Cause. */
  enum Cause {
    TIMER,
    START,
    REQUEST,
    RESPONSE,
    IGNORED_RESPONSE,
    EXPIRY,
    COMMAND
  }

  private enum Item {
    SEND,
    REPLY,
    APPEND,
    FLUSH,
    PERSIST,
    STEP,
    IDLE,
    STOPPED,
    EXCEPTION,
    LOG_LINE,
    BREACH,
    RECOVERY
  }

  /** Exceeds the fixed-size fields of any item. */
  private static final int ITEM_BYTES = 64;

  private ByteBuffer out = ByteBuffer.allocate(1 << 16).putInt(0);
  private int callStart;
  private boolean hasEffects;

  void beginCall() {
    callStart = reserve(ITEM_BYTES).putInt(0).position();
  }

  void endCall() {
    out.putInt(callStart - Integer.BYTES, out.position() - callStart);
  }

  void greet(String release, ApiKeys[] apis) {
    text(release);
    for (ApiKeys api : apis) {
      reserve(ITEM_BYTES).putShort(api.id).putShort(api.latestVersion(false));
    }
  }

  /** Reports a request. Its body is null if the receiver's version cannot express it. */
  void send(int correlationId, Node to, short api, short version, ByteBuffer body) {
    effect(Item.SEND).putInt(correlationId).putInt(to.id()).putInt(Settings.nodeAt(to.port()));
    out.putInt(to.port()).putShort(api).putShort(version);
    bytes(body);
  }

  /** Reports a response. Its body is null if Kafka cannot serialize it. */
  void reply(int id, ByteBuffer body) {
    effect(Item.REPLY).putInt(id);
    bytes(body);
  }

  void append(ByteBuffer batches) {
    effect(Item.APPEND);
    bytes(batches);
  }

  void flush() {
    effect(Item.FLUSH);
  }

  void persist(ElectionState election) {
    Observer.putElection(effect(Item.PERSIST), election);
  }

  /** Returns whether there was an effect since the last step. */
  boolean hasEffects() {
    return hasEffects;
  }

  /** Ends a step, to which the effects since the previous one belong. The state may be null. */
  void step(Cause cause, int id, boolean interrupted, ByteBuffer state) {
    item(Item.STEP).put((byte) cause.ordinal()).putInt(id).put((byte) (interrupted ? 1 : 0));
    bytes(state);
    hasEffects = false;
  }

  void idle(long waitMs, boolean busy, boolean overdue) {
    item(Item.IDLE).putLong(waitMs).put((byte) (busy ? 1 : 0)).put((byte) (overdue ? 1 : 0));
  }

  void stopped() {
    item(Item.STOPPED);
  }

  void exception(Throwable e) {
    var trace = new StringWriter();
    e.printStackTrace(new PrintWriter(trace));
    item(Item.EXCEPTION);
    text(trace.toString());
  }

  /** Reports a broken promise. The text continues "node N". */
  void breach(String kind, String text) {
    item(Item.BREACH);
    text(kind);
    text(text);
  }

  /** Reports a start after a crash. The kind is empty if it kept all promises. See peer.Result. */
  void recovery(String kind, String text) {
    item(Item.RECOVERY);
    text(kind);
    text(text);
  }

  void farewell(int[] supplied) {
    for (int classes : supplied) {
      reserve(Integer.BYTES).putInt(classes);
    }
  }

  void logLine(String line) {
    item(Item.LOG_LINE);
    text(line);
  }

  void writeTo(OutputStream stream) throws IOException {
    out.putInt(0, out.position() - Integer.BYTES);
    stream.write(out.array(), 0, out.position());
    out.position(Integer.BYTES);
  }

  private ByteBuffer effect(Item item) {
    hasEffects = true;
    return item(item);
  }

  private ByteBuffer item(Item item) {
    return reserve(ITEM_BYTES).put((byte) item.ordinal());
  }

  private void text(String text) {
    bytes(ByteBuffer.wrap(text.getBytes(StandardCharsets.UTF_8)));
  }

  private void bytes(ByteBuffer bytes) {
    if (bytes == null) {
      out.putInt(-1);
    } else {
      reserve(Integer.BYTES + bytes.remaining()).putInt(bytes.remaining()).put(bytes.duplicate());
    }
  }

  private ByteBuffer reserve(int bytes) {
    if (out.remaining() < bytes) {
      out = ByteBuffer.allocate(2 * (out.position() + bytes)).put(out.flip());
    }
    return out;
  }
}
