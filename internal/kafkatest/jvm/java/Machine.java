package quorate;

import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.NoSuchElementException;
import java.util.Queue;
import java.util.function.Supplier;
import java.util.stream.LongStream;
import org.apache.kafka.common.protocol.ObjectSerializationCache;
import org.apache.kafka.common.protocol.Readable;
import org.apache.kafka.common.protocol.Writable;
import org.apache.kafka.raft.Batch;
import org.apache.kafka.raft.BatchReader;
import org.apache.kafka.raft.EpochState;
import org.apache.kafka.raft.KafkaRaftClient;
import org.apache.kafka.raft.LeaderAndEpoch;
import org.apache.kafka.raft.LeaderState;
import org.apache.kafka.raft.RaftClient;
import org.apache.kafka.server.common.OffsetAndEpoch;
import org.apache.kafka.server.common.serialization.RecordSerde;
import org.apache.kafka.snapshot.SnapshotReader;
import org.apache.kafka.snapshot.SnapshotWriter;

/** A state machine whose state is a hash of the committed records. See peer.Machine. */
final class Machine implements StateMachine<Long>, RaftClient.Listener<Long>, RecordSerde<Long> {
  /** The state after the records below an offset, the last of which has the given epoch. */
  private record State(long offset, int epoch, long hash) {}

  private final int nodeId;
  private final Clock clock;
  private final Logs logs;
  private final Report report;
  private final List<State> history = new ArrayList<>();
  private State state = new State(0, 0, 0);
  private int ledEpoch = -1;
  private final Queue<Runnable> postponed = new ArrayDeque<>();
  private boolean stalled;
  private boolean prepared;
  private SnapshotWriter<Long> snapshot;
  private KafkaRaftClient<Long> client;
  private Supplier<EpochState> role;
  private Contract contract;

  Machine(Settings settings, Clock clock, Report report) {
    this.nodeId = settings.number("id");
    this.clock = clock;
    this.logs = new Logs(settings, clock, report);
    this.report = report;
  }

  @Override
  public RecordSerde<Long> serde() {
    return this;
  }

  @Override
  public void attach(KafkaRaftClient<Long> raftClient, Supplier<EpochState> currentRole) {
    client = raftClient;
    role = currentRole;
    contract = new Contract(client, role, clock, report);
    client.register(this);
    logs.machineStarts();
  }

  @Override
  public void putState(ByteBuffer out) {
    out.putLong(state.offset()).putLong(state.hash()).putInt(ledEpoch);
    out.putShort((short) 0).putShort((short) 0); // it has no bootstrap
  }

  @Override
  public int ledEpoch() {
    return ledEpoch;
  }

  /** A controller applies its records between the two calls, so a stalled machine stops there. */
  @Override
  public void append(long firstValue, int count) {
    if (prepared) {
      return;
    }
    contract.tryOtherEpochs();
    if (role.get() instanceof LeaderState<?> leader) {
      List<Long> values = LongStream.range(firstValue, firstValue + count).boxed().toList();
      contract.prepared(leader.epoch(), client.prepareAppend(leader.epoch(), values), values);
      prepared = true;
      enqueue(this::schedulePreparedAppend);
    }
  }

  private void schedulePreparedAppend() {
    prepared = false;
    contract.scheduled();
    if (role.get() instanceof LeaderState<?>) {
      client.schedulePreparedAppend();
    }
  }

  /** A controller writes one snapshot at a time, in another thread, so its state may be old. */
  @Override
  public void beginSnapshot(int batchesAgo) {
    if (snapshot != null || batchesAgo >= history.size()) {
      return;
    }
    State past = history.get(history.size() - 1 - batchesAgo);
    if (past.offset() > client.latestSnapshotId().map(OffsetAndEpoch::offset).orElse(0L)) {
      createSnapshot(past);
    }
  }

  @Override
  public void trySnapshot(long offset, int epoch) {
    long hash = history.stream().filter(s -> s.offset() == offset).mapToLong(State::hash).sum();
    try {
      createSnapshot(new State(offset, epoch, hash));
    } catch (IllegalArgumentException | NoSuchElementException refused) {
      return;
    }
  }

  private void createSnapshot(State past) {
    var id = new OffsetAndEpoch(past.offset(), past.epoch());
    logs.machineTakesSnapshot(id);
    snapshot = client.createSnapshot(id, clock.milliseconds()).orElseThrow();
    snapshot.append(List.of(past.hash()));
  }

  @Override
  public void finishSnapshot() {
    if (snapshot == null) {
      return;
    }
    try (var writer = snapshot) {
      snapshot = null;
      writer.freeze();
      logs.machineWroteSnapshot(writer.snapshotId());
    }
  }

  @Override
  public void checkIdle() {
    contract.checkIdle(state.offset(), stalled);
  }

  @Override
  public void close() {
    if (snapshot != null) {
      snapshot.close();
    }
  }

  @Override
  public void stall(boolean stall) {
    stalled = stall;
    while (!stalled && !postponed.isEmpty()) {
      postponed.remove().run();
    }
  }

  /** Runs a call in the machine's thread: at once, or when the stall ends. */
  private void enqueue(Runnable call) {
    postponed.add(call);
    stall(stalled);
  }

  @Override
  public void handleCommit(BatchReader<Long> reader) {
    enqueue(() -> apply(reader));
  }

  private void apply(BatchReader<Long> reader) {
    try (reader) {
      while (reader.hasNext()) {
        Batch<Long> batch = reader.next();
        contract.committed(batch, state.offset());
        long hash = (state.hash() * 31 + batch.baseOffset()) * 31 + batch.epoch() + 1;
        for (long value : batch.records()) {
          hash = hash * 31 + value;
        }
        state = new State(batch.lastOffset() + 1, batch.epoch(), hash);
        history.add(state);
      }
    }
  }

  @Override
  public void handleLoadSnapshot(SnapshotReader<Long> reader) {
    enqueue(() -> load(reader));
  }

  private void load(SnapshotReader<Long> reader) {
    try (reader) {
      long hash = 0;
      while (reader.hasNext()) {
        for (long value : reader.next().records()) {
          hash = value;
        }
      }
      state = new State(reader.snapshotId().offset(), reader.snapshotId().epoch(), hash);
      history.clear();
    }
  }

  /** Implements a method that the interface has since Kafka 4.3. */
  public void handleLoadBootstrap(SnapshotReader<Long> reader) {
    reader.close();
  }

  @Override
  public void handleLeaderChange(LeaderAndEpoch leader) {
    contract.leaderChanged(leader, state.offset());
    enqueue(() -> ledEpoch = leader.isLeader(nodeId) ? leader.epoch() : -1);
  }

  @Override
  public int recordSize(Long value, ObjectSerializationCache cache) {
    return Long.BYTES;
  }

  @Override
  public void write(Long value, ObjectSerializationCache cache, Writable out) {
    out.writeLong(value);
  }

  @Override
  public Long read(Readable in, int size) {
    return in.readLong();
  }
}
