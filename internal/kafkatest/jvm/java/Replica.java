package quorate;

import java.io.File;
import java.io.IOException;
import java.lang.reflect.Method;
import java.net.InetSocketAddress;
import java.nio.ByteBuffer;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.Random;
import java.util.TreeMap;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.config.AbstractConfig;
import org.apache.kafka.common.errors.InvalidUpdateVersionException;
import org.apache.kafka.common.errors.OffsetOutOfRangeException;
import org.apache.kafka.common.feature.SupportedVersionRange;
import org.apache.kafka.common.metrics.Metrics;
import org.apache.kafka.raft.Endpoints;
import org.apache.kafka.raft.KafkaRaftClient;
import org.apache.kafka.raft.LeaderState;
import org.apache.kafka.raft.QuorumConfig;
import org.apache.kafka.raft.RaftMessage;
import org.apache.kafka.raft.RaftMessageQueue;
import org.apache.kafka.raft.RaftResponse;
import org.apache.kafka.raft.internals.BlockingMessageQueue;
import org.apache.kafka.server.common.KRaftVersion;
import quorate.Report.Cause;

/** One process: a KafkaRaftClient, polled in the caller's thread. */
final class Replica<T> {
  /** Stops the process just before it flushes its log. */
  static final class PowerFailure extends Error {
    private static final long serialVersionUID = 1;
  }

  private static final int FETCH_MAX_WAIT_MS = 500;
  private static final int SHUTDOWN_TIMEOUT_MS = 5000;

  /** A client that polls this often without waiting or receiving a message is in a busy loop. */
  private static final int BUSY_POLLS = 5;

  /** Ends a call in which the client wakes itself for ever. */
  private static final int MAX_POLLS = 10_000;

  private static final Optional<Method> UPGRADE = // since 4.1
      Releases.optionalMethod(KafkaRaftClient.class, "upgradeKRaftVersion");

  private final Settings settings;
  private final Report report;
  private final Clock clock;
  private final Disk disk;
  private final StateMachine<T> machine;
  private final Network network;
  private final Logs logs;
  private final BlockingMessageQueue queue = new BlockingMessageQueue();
  private Storage storage;
  private KafkaRaftClient<T> client;
  private Observer observer;

  private Cause cause = Cause.START;
  private int messageId;
  private long requestedWaitMs;
  private boolean woken;

  static Replica<?> of(Settings settings, Report report) {
    var clock = new Clock();
    // Controller is compiled only for the builds that it fits.
    Class<?> type = settings.flag("controller") ? Releases.type("quorate.Controller") : Machine.class;
    var machine = (StateMachine<?>) Releases.construct(type, settings, clock, report);
    return new Replica<>(settings, clock, machine, report);
  }

  private Replica(Settings settings, Clock clock, StateMachine<T> machine, Report report) {
    this.settings = settings;
    this.report = report;
    this.clock = clock;
    this.disk = new Disk(new File(settings.text("directory")));
    this.machine = machine;
    this.network = new Network(settings, clock, report);
    this.logs = new Logs(settings, clock, report);
  }

  Network network() {
    return network;
  }

  StateMachine<T> machine() {
    return machine;
  }

  void advanceTo(long now) {
    disk.mount();
    if (clock.advanceTo(now)) {
      cause = Cause.EXPIRY;
      endStep();
    }
  }

  @SuppressWarnings("unchecked")
  void start() {
    storage = new Storage(settings, clock, disk, machine, report);
    var address = Settings.address(settings.number("port"));
    var quorumSettings =
        Map.of(
            "controller.quorum.auto.join.enable", settings.flag("auto.join"),
            "controller.quorum.fetch.max.bytes", settings.number("chunk.bytes"));
    client =
        Releases.construct(
            KafkaRaftClient.class,
            OptionalInt.of(settings.number("id")),
            Uuid.fromString(settings.text("directory.id")),
            machine.serde(),
            network.channel(),
            Releases.proxy(
                RaftMessageQueue.class, (proxy, method, values) -> callQueue(method, values)),
            storage.reportingLog(),
            Storage.POOL,
            clock,
            clock,
            FETCH_MAX_WAIT_MS,
            !settings.flag("broker"),
            Settings.CLUSTER_ID,
            settings.addresses("bootstrap"),
            Endpoints.fromInetSocketAddresses(Map.of(Settings.LISTENER, address)),
            new SupportedVersionRange((short) 0, (short) 1),
            logs,
            new Random(Long.parseLong(settings.text("seed"))),
            new QuorumConfig(new AbstractConfig(QuorumConfig.CONFIG_DEF, quorumSettings, false)));
    network.serve(client);
    var staticVoters = new TreeMap<Integer, InetSocketAddress>();
    for (InetSocketAddress voter : settings.addresses("static.voters")) {
      staticVoters.put(Settings.nodeAt(voter.getPort()), voter);
    }
    Releases.initialize(client, staticVoters, storage.reportingStore(), new Metrics(clock));
    observer = new Observer(client, storage.log(), machine);
    machine.attach(client, observer::epochState);
    endStep();
  }

  /**
   * Calls Kafka's queue without blocking. KafkaRaftClient.poll first checks its timers and then
   * takes one message, so a poll that returns one separates two steps.
   */
  private Object callQueue(Method method, Object[] arguments) {
    switch (method.getName()) {
      case "wakeup" -> {
        woken = true;
        return null;
      }
      case "poll" -> {
        if (!queue.isEmpty()) {
          endStep();
        }
        requestedWaitMs = (long) arguments[0];
        Object polled = Releases.call(method, queue, 0L);
        beginStep(Releases.messageOf(polled));
        return polled;
      }
      default -> {
        return Releases.call(method, queue, arguments);
      }
    }
  }

  private void beginStep(RaftMessage message) {
    if (message == null) {
      return;
    }
    woken = true;
    messageId = message.correlationId();
    if (message instanceof RaftResponse.Inbound response) {
      cause = observer.expects(response) ? Cause.RESPONSE : Cause.IGNORED_RESPONSE;
    } else {
      cause = Cause.REQUEST;
    }
  }

  private void endStep() {
    ByteBuffer state = observer.changedState();
    if (state != null) {
      storage.checkSnapshot();
    }
    if (state != null || cause != Cause.TIMER || report.hasEffects()) {
      report.step(cause, messageId, false, state);
    }
    cause = Cause.TIMER;
  }

  /** Reports the step during which the process stopped. */
  void interrupt() {
    report.step(cause, messageId, true, observer == null ? null : observer.changedState());
  }

  /** Polls until the client would block. Returns false if it has shut down. */
  boolean pollUntilIdle() {
    for (int polls = 0, idle = 0; client.isRunning(); polls++) {
      woken = false;
      client.poll();
      endStep();
      if (client.isRunning() && machine.untilNextEvent() <= 0) {
        command(machine::runEvents);
        woken = true;
      }
      idle = woken ? 0 : idle + 1;
      boolean busy = idle >= BUSY_POLLS || polls >= MAX_POLLS;
      if (client.isRunning() && (busy || !woken && requestedWaitMs > 0)) {
        machine.checkIdle();
        long untilTask = Math.min(clock.untilNextTask(), machine.untilNextEvent());
        boolean overdue = busy && observer.timerHasExpired(clock.milliseconds());
        report.idle(Math.min(requestedWaitMs, untilTask), busy, overdue);
        return true;
      }
    }
    client.close();
    endStep();
    machine.close();
    storage.log().close();
    return false;
  }

  /** Runs the work of another thread as a step of its own. */
  private void command(Runnable work) {
    cause = Cause.COMMAND;
    work.run();
    endStep();
  }

  void resign() {
    if (observer.epochState() instanceof LeaderState<?> leader) {
      client.resign(leader.epoch());
    } else if (machine.ledEpoch() >= 0) { // the machine has not yet heard of the change
      client.resign(machine.ledEpoch());
    }
  }

  void shutdown() {
    if (!client.isShuttingDown()) {
      client.shutdown(SHUTDOWN_TIMEOUT_MS);
    }
  }

  void snapshot(int batchesAgo) {
    machine.beginSnapshot(batchesAgo);
    command(machine::finishSnapshot);
  }

  void trySnapshot(long offset, int epoch) {
    command(machine::finishSnapshot);
    machine.trySnapshot(offset, epoch);
    command(machine::finishSnapshot);
  }

  void clean() {
    cause = Cause.COMMAND;
    try {
      storage.clean();
    } catch (OffsetOutOfRangeException e) {
      // A replica that has restarted has no high watermark yet. Kafka logs this, and tries later.
    }
    endStep();
  }

  void upgrade() {
    if (UPGRADE.isEmpty()
        || !(observer.epochState() instanceof LeaderState<?> leader)
        || leader.epoch() != machine.ledEpoch()) {
      return;
    }
    try {
      Releases.call(UPGRADE.get(), client, machine.ledEpoch(), KRaftVersion.KRAFT_VERSION_1, false);
    } catch (InvalidUpdateVersionException refused) {
      return; // some voter has not yet told the leader its directory and versions
    }
  }

  void failNextFlush() {
    storage.failNextFlush();
  }

  void checkCrashes() throws IOException {
    storage.checkCrashes();
  }

  void kill(boolean powerFails) {
    if (powerFails) {
      disk.losePower();
    }
  }

  /** Releases the files as the operating system does, without running any of Kafka's code. */
  void release() throws IOException {
    disk.release();
  }
}
