package quorate;

import java.lang.reflect.Field;
import java.net.InetSocketAddress;
import java.nio.ByteBuffer;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.raft.ElectionState;
import org.apache.kafka.raft.Endpoints;
import org.apache.kafka.raft.EpochState;
import org.apache.kafka.raft.FollowerState;
import org.apache.kafka.raft.KafkaRaftClient;
import org.apache.kafka.raft.QuorumState;
import org.apache.kafka.raft.RaftLog;
import org.apache.kafka.raft.RaftResponse;
import org.apache.kafka.raft.ReplicaKey;
import org.apache.kafka.raft.RequestManager;
import org.apache.kafka.raft.UnattachedState;
import org.apache.kafka.raft.VoterSet;
import org.apache.kafka.raft.internals.KRaftControlRecordStateMachine;
import org.apache.kafka.server.common.OffsetAndEpoch;
import org.apache.kafka.snapshot.RawSnapshotWriter;

/** Reads the state of an initialized client without changing it. See peer.State. */
final class Observer {
  private static final List<String> ROLES =
      List.of("Unattached", "Prospective", "Candidate", "Leader", "Follower", "Resigned");
  private static final int VOTER_BYTES = 24;
  private static final Field QUORUM = Releases.field(KafkaRaftClient.class, "quorum");
  private static final Field CONTROLS = Releases.field(KafkaRaftClient.class, "partitionState");
  private static final Field REQUESTS = Releases.field(KafkaRaftClient.class, "requestManager");
  private static final Field STATE = Releases.field(QuorumState.class, "state");

  private final KafkaRaftClient<?> client;
  private final QuorumState quorum;
  private final KRaftControlRecordStateMachine controls;
  private final RequestManager requests;
  private final RaftLog log;
  private final StateMachine<?> machine;

  private ByteBuffer previous = ByteBuffer.allocate(1024);
  private ByteBuffer current = ByteBuffer.allocate(1024);

  // The latest objects that were encoded, and their encodings.
  private EpochState epochState;
  private byte role;
  private VoterSet voterSet;
  private byte[] encodedVoters;

  Observer(KafkaRaftClient<?> client, RaftLog log, StateMachine<?> machine) {
    this.client = client;
    this.quorum = (QuorumState) Releases.read(QUORUM, client);
    this.controls = (KRaftControlRecordStateMachine) Releases.read(CONTROLS, client);
    this.requests = (RequestManager) Releases.read(REQUESTS, client);
    this.log = log;
    this.machine = machine;
  }

  EpochState epochState() {
    return (EpochState) Releases.read(STATE, quorum);
  }

  boolean expects(RaftResponse.Inbound response) {
    return requests.isResponseExpected(response.source(), response.correlationId());
  }

  /** Returns whether a follower's fetch timer or an unattached replica's election timer is over. */
  boolean timerHasExpired(long now) {
    if (epochState() instanceof FollowerState follower) {
      return follower.hasFetchTimeoutExpired(now);
    }
    return epochState() instanceof UnattachedState state && state.hasElectionTimeoutExpired(now);
  }

  /** Returns the encoded state, or null if it has not changed since the last call. */
  ByteBuffer changedState() {
    ByteBuffer out = previous.clear();
    previous = current;
    current = out;

    EpochState state = epochState();
    out.put(roleOf(state));
    putElection(out, state.election());
    out.putLong(client.highWatermark().orElse(-1));
    out.putLong(log.startOffset()).putLong(log.endOffset().offset()).putInt(lastEpoch());
    putSnapshot(out, log.latestSnapshotId());
    Optional<OffsetAndEpoch> earliest = log.earliestSnapshotId();
    out.put((byte) (earliest.filter(id -> id.offset() == 0).isPresent() ? 1 : 0));
    putSnapshot(out, earliest.filter(id -> id.offset() < log.startOffset()));
    Optional<RawSnapshotWriter> fetching =
        state instanceof FollowerState follower ? follower.fetchingSnapshot() : Optional.empty();
    putSnapshot(out, fetching.map(RawSnapshotWriter::snapshotId));
    machine.putState(out);
    out.putInt(port(state.leaderEndpoints())).putLong(controls.lastVoterSetOffset().orElse(-1));
    out.put(voters());
    return out.flip().equals(previous) ? null : out;
  }

  private byte roleOf(EpochState state) {
    if (state != epochState) {
      epochState = state;
      role = (byte) ROLES.indexOf(state.name());
    }
    if (role < 0) {
      throw new Releases.Unsupported("the role " + state.name() + " is unknown");
    }
    return role;
  }

  private int lastEpoch() {
    try {
      return log.lastFetchedEpoch();
    } catch (KafkaException inconsistent) {
      return -1;
    }
  }

  private byte[] voters() {
    VoterSet last = controls.lastVoterSet();
    if (last != voterSet) {
      var keys = ByteBuffer.allocate(VOTER_BYTES * last.voterKeys().size());
      last.voterKeys().stream()
          .sorted(Comparator.comparingInt(ReplicaKey::id))
          .forEach(voter -> putKey(keys, voter).putInt(port(last.listeners(voter.id()))));
      voterSet = last;
      encodedVoters = keys.array();
    }
    return encodedVoters;
  }

  static void putElection(ByteBuffer out, ElectionState election) {
    out.putInt(election.epoch()).putInt(election.leaderIdOrSentinel());
    out.putInt(election.hasVoted() ? election.votedKey().id() : -1);
  }

  private static ByteBuffer putKey(ByteBuffer out, ReplicaKey key) {
    Uuid directory = key.directoryId().orElse(Uuid.ZERO_UUID);
    out.putInt(key.id());
    out.putLong(directory.getMostSignificantBits()).putLong(directory.getLeastSignificantBits());
    return out;
  }

  private static int port(Endpoints endpoints) {
    return endpoints.address(Settings.LISTENER).map(InetSocketAddress::getPort).orElse(0);
  }

  private static void putSnapshot(ByteBuffer out, Optional<OffsetAndEpoch> id) {
    out.putLong(id.isPresent() ? id.get().offset() : 0);
    out.putInt(id.isPresent() ? id.get().epoch() : 0);
  }
}
