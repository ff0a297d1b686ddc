package quorate;

import java.io.FileDescriptor;
import java.io.IOException;
import java.lang.instrument.ClassFileTransformer;
import java.lang.instrument.Instrumentation;
import java.nio.channels.FileChannel;
import java.security.ProtectionDomain;
import java.util.List;
import java.util.Set;
import java.util.regex.Pattern;

/**
 * Intercepts calls from Kafka's classes into the JDK. It replaces the two that force a file and the
 * one that starts an event queue's thread, and announces those that may change a file. It runs
 * after the user's agents, so it sees their changes.
 */
public final class Agent implements ClassFileTransformer {
  private static final List<String> FORCES =
      List.of("java/nio/channels/FileChannel.force(Z)V", "java/io/FileDescriptor.sync()V");
  private static final List<String> STARTS = List.of("java/lang/Thread.start()V");

  private static final Set<String> FILE_CLASSES =
      Set.of(
          "java/io/BufferedOutputStream",
          "java/io/BufferedWriter",
          "java/io/File",
          "java/io/FileOutputStream",
          "java/io/FileWriter",
          "java/io/OutputStream",
          "java/io/OutputStreamWriter",
          "java/io/RandomAccessFile",
          "java/io/Writer",
          "java/nio/channels/FileChannel",
          "java/nio/channels/GatheringByteChannel",
          "java/nio/channels/SeekableByteChannel",
          "java/nio/channels/WritableByteChannel",
          "java/nio/file/Files");
  private static final Pattern FILE_METHODS =
      Pattern.compile(
          "(append|copy|create|delete|flush|map|move|open|rename|setLength|transfer|truncate|write).*"
              + "|new(BufferedWriter|ByteChannel|OutputStream)");

  private static Instrumentation jvm;

  private Agent() {}

  public static void premain(String options, Instrumentation instrumentation) {
    jvm = instrumentation;
    jvm.addTransformer(new Agent());
  }

  static Class<?>[] loadedClasses() {
    return jvm.getAllLoadedClasses();
  }

  @Override
  public byte[] transform(
      ClassLoader loader, String name, Class<?> redefined, ProtectionDomain domain, byte[] code) {
    if (name == null || !name.contains("kafka/")) {
      return null;
    }
    List<String> replaced = name.endsWith("/KafkaEventQueue") ? STARTS : FORCES;
    return new Bytecode(code).intercept(replaced, Agent::changesFile);
  }

  private static boolean changesFile(String owner, String method) {
    return FILE_CLASSES.contains(owner) && FILE_METHODS.matcher(method).matches();
  }

  public static void before(String operation) {
    Disk.before(operation);
  }

  public static void returned(Object result) {
    Disk.opened(result);
  }

  public static void force(FileChannel channel, boolean metadata) throws IOException {
    Disk.force(channel);
  }

  public static void sync(FileDescriptor descriptor) {
    Disk.force(descriptor);
  }

  /** Leaves the thread unstarted. Events runs its queue instead. */
  public static void start(Thread thread) {}
}
