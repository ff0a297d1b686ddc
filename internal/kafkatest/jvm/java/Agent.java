package quorate;

import java.io.FileDescriptor;
import java.io.IOException;
import java.lang.instrument.ClassFileTransformer;
import java.lang.instrument.Instrumentation;
import java.nio.channels.FileChannel;
import java.security.ProtectionDomain;
import java.util.List;

/**
 * Redirects three calls from Kafka's classes into the JDK: the two that force a file, and the one
 * that starts an event queue's thread. It runs after the user's agents, so it sees their changes.
 */
public final class Agent implements ClassFileTransformer {
  private static final List<String> FORCES =
      List.of("java/nio/channels/FileChannel.force(Z)V", "java/io/FileDescriptor.sync()V");
  private static final List<String> STARTS = List.of("java/lang/Thread.start()V");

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
    List<String> calls = name.endsWith("/KafkaEventQueue") ? STARTS : FORCES;
    return new Bytecode(code).redirect(calls, "quorate/Agent");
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
