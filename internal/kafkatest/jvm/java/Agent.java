package quorate;

import static java.lang.constant.ConstantDescs.CD_Object;
import static java.lang.constant.ConstantDescs.CD_String;
import static java.lang.constant.ConstantDescs.CD_void;

import java.io.FileDescriptor;
import java.io.IOException;
import java.lang.classfile.Attributes;
import java.lang.classfile.ClassFile;
import java.lang.classfile.ClassModel;
import java.lang.classfile.ClassTransform;
import java.lang.classfile.CodeBuilder;
import java.lang.classfile.CodeModel;
import java.lang.classfile.MethodTransform;
import java.lang.classfile.Opcode;
import java.lang.classfile.constantpool.MemberRefEntry;
import java.lang.classfile.constantpool.PoolEntry;
import java.lang.classfile.instruction.InvokeInstruction;
import java.lang.constant.ClassDesc;
import java.lang.constant.MethodTypeDesc;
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

  private static final ClassDesc AGENT = ClassDesc.of(Agent.class.getName());

  // The added code has no jumps, so each method keeps its stack maps. Computing new ones would load classes.
  private static final ClassFile CLASS_FILE = ClassFile.of(ClassFile.StackMapsOption.DROP_STACK_MAPS);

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
    ClassModel model = CLASS_FILE.parse(code);
    for (PoolEntry entry : model.constantPool()) {
      if (entry instanceof MemberRefEntry member && (isReplaced(name, member) || changesFile(member))) {
        return intercept(name, model);
      }
    }
    return null;
  }

  private static byte[] intercept(String caller, ClassModel model) {
    MethodTransform calls =
        (method, part) -> {
          if (part instanceof CodeModel code) {
            method.withCode(out -> intercept(caller, code, out));
          } else {
            method.with(part);
          }
        };
    return CLASS_FILE.transformClass(model, ClassTransform.transformingMethods(calls));
  }

  private static void intercept(String caller, CodeModel code, CodeBuilder out) {
    for (var element : code) {
      if (!(element instanceof InvokeInstruction call) || call.opcode() == Opcode.INVOKESPECIAL) {
        out.with(element);
      } else if (isReplaced(caller, call.method())) {
        var type = call.typeSymbol().insertParameterTypes(0, call.owner().asSymbol());
        out.invokestatic(AGENT, call.name().stringValue(), type);
      } else if (changesFile(call.method())) {
        String owner = simpleName(call.owner().asInternalName());
        out.ldc(owner + "." + call.name().stringValue() + " in " + simpleName(caller));
        out.invokestatic(AGENT, "before", MethodTypeDesc.of(CD_void, CD_String)).with(call);
        if (!call.typeSymbol().returnType().isPrimitive()) {
          out.dup().invokestatic(AGENT, "returned", MethodTypeDesc.of(CD_void, CD_Object));
        }
      } else {
        out.with(call);
      }
    }
    code.findAttribute(Attributes.stackMapTable()).ifPresent(out::with);
  }

  private static boolean isReplaced(String caller, MemberRefEntry member) {
    String owner = member.owner().asInternalName();
    List<String> replaced = caller.endsWith("/KafkaEventQueue") ? STARTS : FORCES;
    return owner.startsWith("java/")
        && replaced.contains(owner + "." + member.name().stringValue() + member.type().stringValue());
  }

  private static boolean changesFile(MemberRefEntry member) {
    return FILE_CLASSES.contains(member.owner().asInternalName())
        && FILE_METHODS.matcher(member.name().stringValue()).matches();
  }

  private static String simpleName(String name) {
    return name.substring(name.lastIndexOf('/') + 1);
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
