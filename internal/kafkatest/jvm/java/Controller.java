package quorate;

import java.lang.reflect.Field;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.function.Supplier;
import org.apache.kafka.common.config.ConfigDef;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.metadata.ClientQuotaRecord;
import org.apache.kafka.common.metadata.FeatureLevelRecord;
import org.apache.kafka.common.quota.ClientQuotaAlteration;
import org.apache.kafka.common.quota.ClientQuotaEntity;
import org.apache.kafka.controller.ControllerRequestContext;
import org.apache.kafka.controller.QuorumController;
import org.apache.kafka.controller.QuorumFeatures;
import org.apache.kafka.image.MetadataImage;
import org.apache.kafka.image.loader.MetadataLoader;
import org.apache.kafka.image.publisher.SnapshotEmitter;
import org.apache.kafka.image.publisher.SnapshotGenerator;
import org.apache.kafka.metadata.KafkaConfigSchema;
import org.apache.kafka.metadata.MetadataRecordSerde;
import org.apache.kafka.metadata.bootstrap.BootstrapMetadata;
import org.apache.kafka.raft.EpochState;
import org.apache.kafka.raft.KafkaRaftClient;
import org.apache.kafka.raft.LeaderState;
import org.apache.kafka.raft.RaftClient;
import org.apache.kafka.server.common.ApiMessageAndVersion;
import org.apache.kafka.server.common.serialization.RecordSerde;

/**
 * Kafka's MetadataLoader, SnapshotGenerator and, except on a broker, QuorumController. Clients
 * change quotas, which need no broker. See peer.Controller.
 */
final class Controller implements StateMachine<ApiMessageAndVersion> {
  private static final Field IMAGE = Releases.field(MetadataLoader.class, "image");
  private static final String QUOTA = "request_percentage";
  private static final String BOOTSTRAP_USER = "bootstrap-";
  private static final int BASE_LEVEL = 19; // peer.BaseLevel

  // Few users, and some removals, so that later records replace earlier ones.
  private static final int USERS = 3;
  private static final int REMOVAL_PERIOD = 5;

  private final Settings settings;
  private final Clock clock;
  private final Report report;

  /** The queues that run whenever they have events. */
  private final List<Events> threads = new ArrayList<>();

  private Events snapshots;
  private MetadataLoader loader;
  private QuorumController controller;
  private boolean stalled;
  private RuntimeException fatalFault;

  Controller(Settings settings, Clock clock, Report report) {
    this.settings = settings;
    this.clock = clock;
    this.report = report;
  }

  @Override
  public RecordSerde<ApiMessageAndVersion> serde() {
    return MetadataRecordSerde.INSTANCE;
  }

  @Override
  public List<ApiMessageAndVersion> zeroRecords() {
    int content = settings.number("zero.content");
    return content == 0 ? List.of() : bootstrapRecords(content);
  }

  private static List<ApiMessageAndVersion> bootstrapRecords(int content) {
    var version = new FeatureLevelRecord().setName("metadata.version");
    version.setFeatureLevel((short) (BASE_LEVEL + content));
    var user = new ClientQuotaRecord.EntityData().setEntityType(ClientQuotaEntity.USER);
    user.setEntityName(BOOTSTRAP_USER + content);
    var rest = new ClientQuotaRecord().setEntity(List.of(user)).setKey(QUOTA).setValue(content);
    return List.of(
        new ApiMessageAndVersion(version, (short) 0), new ApiMessageAndVersion(rest, (short) 0));
  }

  @Override
  public void attach(KafkaRaftClient<ApiMessageAndVersion> client, Supplier<EpochState> role) {
    boolean broker = settings.flag("broker");
    if (!broker) {
      startController(splittingBatches(client, role));
    }
    loader =
        new MetadataLoader.Builder()
            .setTime(clock)
            .setFaultHandler(broker ? this::fault : this::fatalFault)
            .setHighWaterMarkAccessor(client::highWatermark)
            .build();
    threads.add(new Events(loader, "eventQueue", clock));

    int snapshotBytes = settings.number("snapshot.bytes");
    var emitter = new SnapshotEmitter.Builder().setTime(clock).setRaftClient(client).build();
    var generator =
        new SnapshotGenerator.Builder(emitter)
            .setTime(clock)
            .setFaultHandler(this::fault)
            .setMaxBytesSinceLastSnapshot(Math.max(snapshotBytes, 1))
            .build();
    snapshots = new Events(generator, "eventQueue", clock);
    if (snapshotBytes > 0) {
      threads.add(snapshots);
    }
    loader.installPublishers(List.of(generator));
    client.register(loader);
  }

  private void startController(RaftClient<ApiMessageAndVersion> client) {
    int id = settings.number("id");
    var keys = new ConfigDef();
    keys.define("min.insync.replicas", ConfigDef.Type.INT, 1, ConfigDef.Importance.HIGH, "");
    var schema = new KafkaConfigSchema(Map.of(ConfigResource.Type.BROKER, keys), Map.of());
    var features = QuorumFeatures.defaultSupportedFeatureMap(false);
    var legacy = bootstrapRecords(settings.number("legacy.content"));
    var builder =
        new QuorumController.Builder(id, Settings.CLUSTER_ID)
            .setTime(clock)
            .setRaftClient(client)
            .setConfigSchema(schema)
            .setQuorumFeatures(new QuorumFeatures(id, features, List.of(id)))
            .setBootstrapMetadata(BootstrapMetadata.fromRecords(legacy, "bootstrap.checkpoint"))
            .setMaxRecordsPerBatch(settings.number("batch.records"))
            .setFatalFaultHandler(this::fatalFault)
            .setNonFatalFaultHandler(this::fault);
    try {
      controller = builder.build();
    } catch (Exception e) {
      throw new IllegalStateException(e);
    }
    threads.add(new Events(controller, "queue", clock));
  }

  /**
   * Returns a client that ends its batch after a full append. A real one does so if its linger time
   * passes while the controller replays those 10,000 records. Here no time passes within an event.
   */
  @SuppressWarnings("unchecked")
  private RaftClient<ApiMessageAndVersion> splittingBatches(
      RaftClient<ApiMessageAndVersion> client, Supplier<EpochState> role) {
    int full = settings.number("batch.records");
    return Releases.proxy(
        RaftClient.class,
        (proxy, method, arguments) -> {
          Object result = Releases.call(method, client, arguments);
          if (method.getName().equals("prepareAppend") && ((List<?>) arguments[1]).size() == full) {
            ((LeaderState<?>) role.get()).accumulator().forceDrain();
          }
          return result;
        });
  }

  private RuntimeException fault(String message, Throwable cause) {
    RuntimeException fault = unchecked(message, cause);
    report.exception(fault);
    return fault;
  }

  /** Ends the process after the queue's events, because the queue catches all that they throw. */
  private RuntimeException fatalFault(String message, Throwable cause) {
    if (fatalFault == null) {
      fatalFault = unchecked(message, cause);
    }
    return fatalFault;
  }

  private static RuntimeException unchecked(String message, Throwable cause) {
    return cause instanceof RuntimeException e ? e : new RuntimeException(message, cause);
  }

  @Override
  public void putState(ByteBuffer out) {
    var image = loader == null ? MetadataImage.EMPTY : (MetadataImage) Releases.read(IMAGE, loader);
    long hash = 0;
    int rests = 0;
    for (var entry : image.clientQuotas().entities().entrySet()) {
      String user = entry.getKey().entries().get(ClientQuotaEntity.USER);
      int value = entry.getValue().quotas().getOrDefault(QUOTA, 0.0).intValue();
      hash += Long.rotateLeft(value * 0x9e3779b97f4a7c15L, user.hashCode()); // in any order
      rests |= user.startsWith(BOOTSTRAP_USER) ? 1 << value : 0;
    }
    short level = image.features().metadataVersion().map(v -> v.featureLevel()).orElse((short) 0);
    out.putLong(image.offset() + 1).putLong(hash + level).putInt(ledEpoch());
    out.putShort(level).putShort((short) rests);
  }

  @Override
  public int ledEpoch() {
    return controller == null ? -1 : controller.curClaimEpoch();
  }

  @Override
  public void stall(boolean stall) {
    stalled = stall;
  }

  @Override
  public void append(long firstValue, int count) {
    var context = new ControllerRequestContext(null, null, OptionalLong.empty());
    for (long value = firstValue; controller != null && value < firstValue + count; value++) {
      var user = new ClientQuotaEntity(Map.of(ClientQuotaEntity.USER, "user-" + value % USERS));
      Double quota = (value + 1) % REMOVAL_PERIOD == 0 ? null : Double.valueOf(value + 1);
      var change = List.of(new ClientQuotaAlteration.Op(QUOTA, quota));
      controller.alterClientQuotas(context, List.of(new ClientQuotaAlteration(user, change)), false);
    }
  }

  @Override
  public void finishSnapshot() {
    snapshots.run();
  }

  @Override
  public long untilNextEvent() {
    long wait = Long.MAX_VALUE;
    for (Events thread : threads) {
      wait = Math.min(wait, thread.untilDue());
    }
    return stalled ? Long.MAX_VALUE : wait;
  }

  @Override
  public void runEvents() {
    for (Events thread : threads) {
      thread.run();
      if (fatalFault != null) {
        throw fatalFault;
      }
    }
  }
}
