package quorate;

import java.io.File;
import java.lang.reflect.Constructor;
import java.lang.reflect.Executable;
import java.lang.reflect.Field;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.lang.reflect.Proxy;
import java.nio.MappedByteBuffer;
import java.util.Arrays;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.stream.Stream;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.config.AbstractConfig;
import org.apache.kafka.common.config.ConfigDef;
import org.apache.kafka.raft.KafkaRaftClient;
import org.apache.kafka.raft.RaftLog;
import org.apache.kafka.raft.RaftMessage;
import org.apache.kafka.raft.RaftRequest;

/**
 * Calls the parts of Kafka that are private, or whose signatures differ between releases. Classes
 * that only moved need nothing here: compile.go rewrites the imports.
 */
final class Releases {
  /** The build lacks something that the host needs. */
  static final class Unsupported extends RuntimeException {
    private static final long serialVersionUID = 1;

    Unsupported(String message) {
      super(message);
    }
  }

  private static final int MAX_BYTES = 8 << 20;
  private static final long RETENTION_BYTES = 1; // so that cleaning deletes all that it may
  private static final long RETENTION_MS = 1L << 40;
  private static final long DELETE_DELAY_MS = 60_000;

  private static final Method HANDLE = method(KafkaRaftClient.class, "handle");
  private static final boolean RETURNS_STAGES = HANDLE.getReturnType() != void.class; // since 4.4
  private static final Field INBOUND =
      RETURNS_STAGES ? null : field(RaftRequest.Inbound.class, "completion");
  private static final Field OUTBOUND =
      RETURNS_STAGES ? null : field(RaftRequest.Outbound.class, "completion");

  private static final Object UNSAFE = read(field(type("sun.misc.Unsafe"), "theUnsafe"), null);
  private static final Method UNMAP = method(UNSAFE.getClass(), "invokeCleaner");

  private Releases() {}

  /** Unmaps a file, unless that was done before. The garbage collector would do it too late. */
  static void unmap(MappedByteBuffer mapping) {
    call(UNMAP, UNSAFE, mapping);
  }

  /**
   * Makes Set.of and Map.of iterate in the same order in every JVM. The order is otherwise random,
   * and reaches Kafka's records.
   */
  static void fixIterationOrder() {
    Class<?> collections = type("java.util.ImmutableCollections");
    try {
      for (var entry : Map.of("SALT32L", 12345L, "REVERSE", false).entrySet()) {
        Field field = collections.getDeclaredField(entry.getKey());
        Object base = call(method(UNSAFE.getClass(), "staticFieldBase"), UNSAFE, field);
        Object offset = call(method(UNSAFE.getClass(), "staticFieldOffset"), UNSAFE, field);
        String put = field.getType() == long.class ? "putLong" : "putBoolean";
        Method setter = UNSAFE.getClass().getMethod(put, Object.class, long.class, field.getType());
        call(setter, UNSAFE, base, offset, entry.getValue());
      }
    } catch (ReflectiveOperationException e) {
      throw new Unsupported("this JDK lacks " + e.getMessage());
    }
  }

  /** Opens Kafka's own log. It was written in Scala until 4.2. */
  static RaftLog openLog(File directory, Clock clock, int nodeId, long segmentMs) {
    Class<?> log =
        type("org.apache.kafka.raft.internals.KafkaRaftLog", "kafka.raft.KafkaMetadataLog");
    Method open = method(log, "createLog", "apply");
    Class<?> configType = open.getParameterTypes()[5];
    Object config;
    if (configType.getName().startsWith("kafka.")) { // until 4.0
      config =
          construct(
              configType,
              MAX_BYTES,
              MAX_BYTES,
              segmentMs,
              RETENTION_BYTES,
              RETENTION_MS,
              MAX_BYTES,
              MAX_BYTES,
              DELETE_DELAY_MS,
              nodeId);
    } else {
      var keys = (ConfigDef) read(field(configType, "CONFIG_DEF"), null);
      var values =
          Map.of(
              "metadata.log.segment.ms",
              segmentMs,
              "metadata.max.retention.bytes",
              RETENTION_BYTES);
      config = construct(configType, new AbstractConfig(keys, values, false));
    }
    Object[] arguments = {
      Settings.PARTITION, Uuid.METADATA_TOPIC_ID, directory, clock, clock, config, nodeId
    };
    return (RaftLog) call(open, null, Arrays.copyOf(arguments, open.getParameterCount()));
  }

  /** Initializes the client. Since 4.0 it also takes a receiver for metrics. */
  static void initialize(KafkaRaftClient<?> client, Object... arguments) {
    Method initialize = method(KafkaRaftClient.class, "initialize");
    Class<?>[] types = initialize.getParameterTypes();
    Object[] all = Arrays.copyOf(arguments, types.length);
    if (types.length > arguments.length) {
      all[arguments.length] = proxy(types[arguments.length], (proxy, method, values) -> null);
    }
    call(initialize, client, all);
  }

  /** Passes a request to the client, and returns its future response. */
  static CompletionStage<?> handle(KafkaRaftClient<?> client, RaftRequest.Inbound request) {
    Object stage = call(HANDLE, client, request);
    return (CompletionStage<?>) (RETURNS_STAGES ? stage : read(INBOUND, request));
  }

  /** Returns the future through which a request's response reaches the client. */
  @SuppressWarnings("unchecked")
  static CompletableFuture<Object> completionOf(RaftRequest.Outbound request) {
    return RETURNS_STAGES
        ? new CompletableFuture<>()
        : (CompletableFuture<Object>) read(OUTBOUND, request);
  }

  /** Returns the message in a result of RaftMessageQueue.poll, or null. */
  static RaftMessage messageOf(Object polled) {
    if (polled instanceof Optional<?> entry) { // since 4.4
      return entry.isEmpty() ? null : (RaftMessage) call(QueueEntry.MESSAGE, entry.get());
    }
    return (RaftMessage) polled;
  }

  private static final class QueueEntry {
    static final Method MESSAGE =
        method(type("org.apache.kafka.raft.RaftMessageQueue$QueueEntry"), "message");
  }

  /** Returns the first of the named classes that exists. */
  static Class<?> type(String... names) {
    for (String name : names) {
      try {
        return Class.forName(name);
      } catch (ClassNotFoundException _) {
        continue;
      }
    }
    throw new Unsupported("the class " + String.join(" or ", names) + " is missing");
  }

  static Optional<Method> optionalMethod(Class<?> type, String... names) {
    return Stream.of(type.getDeclaredMethods())
        .filter(method -> Arrays.asList(names).contains(method.getName()))
        .findFirst();
  }

  static Method method(Class<?> type, String... names) {
    return optionalMethod(type, names)
        .orElseThrow(() -> missing("method", type, String.join(" or ", names)));
  }

  static Field field(Class<?> type, String name) {
    try {
      Field field = type.getDeclaredField(name);
      field.setAccessible(true);
      return field;
    } catch (NoSuchFieldException e) {
      throw missing("field", type, name);
    }
  }

  private static Unsupported missing(String kind, Class<?> type, String name) {
    return new Unsupported("the " + kind + " " + type.getName() + "." + name + " is missing");
  }

  static Object valueOf(Object target, String name) {
    return read(field(target.getClass(), name), target);
  }

  static Object read(Field field, Object target) {
    try {
      return field.get(target);
    } catch (IllegalAccessException e) {
      throw new Unsupported("cannot read " + field);
    }
  }

  /** Calls the constructor that has as many parameters as there are arguments. */
  static <T> T construct(Class<T> type, Object... arguments) {
    for (Constructor<?> constructor : type.getDeclaredConstructors()) {
      if (constructor.getParameterCount() == arguments.length) {
        return type.cast(call(constructor, null, arguments));
      }
    }
    throw new Unsupported(
        type.getName() + " has no constructor with " + arguments.length + " parameters");
  }

  /** Calls a method or constructor, and throws its unchecked exceptions unchanged. */
  @SuppressWarnings("deprecation")
  static Object call(Executable code, Object target, Object... arguments) {
    if (!code.isAccessible()) {
      code.setAccessible(true); // also saves a check of the caller in every call
    }
    try {
      return code instanceof Method method
          ? method.invoke(target, arguments)
          : ((Constructor<?>) code).newInstance(arguments);
    } catch (InvocationTargetException e) {
      if (e.getCause() instanceof Error error) {
        throw error;
      }
      throw e.getCause() instanceof RuntimeException unchecked
          ? unchecked
          : new IllegalStateException(e.getCause());
    } catch (ReflectiveOperationException | IllegalArgumentException e) {
      throw new Unsupported("the parameters of " + code + " are unknown to the host");
    }
  }

  static <T> T proxy(Class<T> type, InvocationHandler handler) {
    return type.cast(Proxy.newProxyInstance(type.getClassLoader(), new Class<?>[] {type}, handler));
  }
}
