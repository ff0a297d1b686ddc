package quorate;

import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Supplier;
import org.apache.kafka.raft.Batch;
import org.apache.kafka.raft.EpochState;
import org.apache.kafka.raft.KafkaRaftClient;
import org.apache.kafka.raft.LeaderAndEpoch;
import org.apache.kafka.raft.LeaderState;
import org.apache.kafka.raft.errors.NotLeaderException;

/** Checks the promises of RaftClient to a state machine, and reports each breach. */
final class Contract {
  /** Far exceeds the time for which a leader lingers before it writes. */
  private static final long WRITE_LIMIT_MS = 1000;

  private record Position(int epoch, long offset) {}

  private final KafkaRaftClient<Long> client;
  private final Supplier<EpochState> role;
  private final Clock clock;
  private final Report report;

  /** The values of prepared records, by the positions that prepareAppend has promised. */
  private final Map<Position, Long> promised = new HashMap<>();

  private LeaderAndEpoch notice = LeaderAndEpoch.UNKNOWN;

  // The last record of the latest append, and whether and when that was scheduled.
  private Position last = new Position(-1, -1);
  private boolean scheduled;
  private long scheduledAt;

  Contract(KafkaRaftClient<Long> client, Supplier<EpochState> role, Clock clock, Report report) {
    this.client = client;
    this.role = role;
    this.clock = clock;
    this.report = report;
  }

  /** An epoch has at most two notices: one without a leader, and then one with it. */
  void leaderChanged(LeaderAndEpoch next, long applied) {
    boolean addsLeader = notice.leaderId().isEmpty() && next.leaderId().isPresent();
    if (next.epoch() < notice.epoch() || next.epoch() == notice.epoch() && !addsLeader) {
      report.breach("leader notices out of order", "announces " + next + " after " + notice);
    } else if (!next.equals(client.leaderAndEpoch())) {
      report.breach("wrong leader notice", "announces " + next + " in " + client.leaderAndEpoch());
    } else if (namesSelf(next) && !mayLead(applied)) {
      report.breach(
          "leads before catching up",
          "announces " + next + " as " + role.get().name() + ", at applied offset " + applied);
    }
    notice = next;
  }

  private boolean namesSelf(LeaderAndEpoch leader) {
    return leader.leaderId().equals(client.nodeId());
  }

  private boolean mayLead(long applied) {
    return role.get() instanceof LeaderState<?> leader && applied > leader.epochStartOffset();
  }

  /** Makes the calls of a machine that has missed a change of leader. None may have an effect. */
  void tryOtherEpochs() {
    int epoch = role.get().epoch();
    if (!(role.get() instanceof LeaderState<?> leader)) {
      expectRefusal(epoch);
      return;
    }
    expectRefusal(epoch - 1);
    expectRefusal(epoch + 1);
    boolean resigning = leader.isResignRequested();
    client.resign(epoch - 1);
    if (leader.isResignRequested() != resigning) {
      report.breach("stale resignation is accepted", "gives up epoch " + epoch + " unasked");
    }
  }

  private void expectRefusal(int epoch) {
    try {
      client.prepareAppend(epoch, List.of(-1L));
    } catch (NotLeaderException | IllegalArgumentException refused) {
      return;
    }
    report.breach(
        "write of another epoch is accepted",
        "accepts a write for epoch " + epoch + " in " + client.leaderAndEpoch());
  }

  void prepared(int epoch, long lastOffset, List<Long> values) {
    long offset = lastOffset - values.size();
    for (long value : values) {
      promised.put(new Position(epoch, ++offset), value);
    }
    last = new Position(epoch, lastOffset);
    scheduled = false;
  }

  void scheduled() {
    scheduled = true;
    scheduledAt = clock.milliseconds();
  }

  void committed(Batch<Long> batch, long applied) {
    long offset = batch.baseOffset();
    if (offset != applied) {
      report.breach("commits out of order", "delivers offset " + offset + " for " + applied);
    }
    for (Long value : batch.records()) {
      Long expected = promised.remove(new Position(batch.epoch(), offset));
      boolean ownWrite = expected != null || batch.epoch() == last.epoch();
      if (ownWrite && !value.equals(expected)) {
        report.breach(
            "record is not at its promised offset",
            "commits the value " + value + " at offset " + offset + ", instead of " + expected);
      }
      offset++;
    }
  }

  void checkIdle(long applied, boolean stalled) {
    LeaderAndEpoch current = client.leaderAndEpoch();
    boolean noticeIsDue = !namesSelf(current) || mayLead(applied);
    if (noticeIsDue && !current.equals(notice)) {
      report.breach("missing leader notice", "is in " + current + ", but announced " + notice);
    }
    if (!stalled && applied < client.highWatermark().orElse(0)) {
      report.breach("commit is not delivered", "withholds the committed offset " + applied);
    }
    if (role.get() instanceof LeaderState<?> && current.epoch() == last.epoch()) {
      checkLastAppend();
    }
  }

  private void checkLastAppend() {
    boolean written = client.logEndOffset() > last.offset();
    if (written && !scheduled) {
      report.breach(
          "prepared append is written early",
          "writes offset " + last.offset() + " before schedulePreparedAppend");
    } else if (!written && scheduled && clock.milliseconds() - scheduledAt > WRITE_LIMIT_MS) {
      report.breach(
          "scheduled append is not written",
          "has not written offset " + last.offset() + " within " + WRITE_LIMIT_MS + " ms");
    }
  }
}
