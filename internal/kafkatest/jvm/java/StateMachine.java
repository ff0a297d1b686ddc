package quorate;

import java.nio.ByteBuffer;
import java.util.List;
import java.util.function.Supplier;
import org.apache.kafka.raft.EpochState;
import org.apache.kafka.raft.KafkaRaftClient;
import org.apache.kafka.server.common.serialization.RecordSerde;

/** The part of a process above its Raft client: a Machine, or a Controller. */
interface StateMachine<T> {
  RecordSerde<T> serde();

  /** Returns the records that formatting writes to the zero checkpoint. */
  default List<T> zeroRecords() {
    return List.of();
  }

  /** Registers with an initialized client, whose current role the supplier returns. */
  void attach(KafkaRaftClient<T> client, Supplier<EpochState> role);

  /** Encodes the state. See peer.Machine. */
  void putState(ByteBuffer out);

  /** Returns the epoch in which the machine was told that it leads, or -1. */
  int ledEpoch();

  /** Suspends the machine's threads, or lets them continue. */
  void stall(boolean stall);

  void append(long firstValue, int count);

  default void beginSnapshot(int batchesAgo) {}

  /** Begins a snapshot that Kafka may refuse. */
  default void trySnapshot(long offset, int epoch) {}

  void finishSnapshot();

  /** Returns the milliseconds until runEvents has something to do. */
  default long untilNextEvent() {
    return Long.MAX_VALUE;
  }

  default void runEvents() {}

  /** Checks that a client that is about to wait owes the machine nothing. */
  default void checkIdle() {}

  /** Ends the machine in a clean stop. */
  default void close() {}
}
