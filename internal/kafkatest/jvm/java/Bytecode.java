package quorate;

import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.BiPredicate;

/**
 * Replaces calls in a class file by calls of static methods: those of Agent, or new ones of the
 * class itself. No instruction moves, so jumps and stack maps stay valid. No library for this is in
 * every JDK. See chapters 4 and 6 of the JVM specification.
 */
final class Bytecode {
  private static final String AGENT = "quorate/Agent";
  private static final byte UTF8 = 1, LONG = 5, DOUBLE = 6, CLASS = 7, STRING = 8;
  private static final byte METHOD = 10, INTERFACE_METHOD = 11, SIGNATURE = 12;
  private static final int LDC_W = 19, ILOAD = 21, DUP = 89, IRETURN = 172;
  private static final int IINC = 132, TABLE_SWITCH = 170, LOOKUP_SWITCH = 171, WIDE = 196;
  private static final int INVOKE_VIRTUAL = 182, INVOKE_STATIC = 184, INVOKE_INTERFACE = 185;
  private static final char INTERFACE = 0x200, PRIVATE_STATIC_SYNTHETIC = 0x100a;
  private static final int POOL_COUNT_AT = 8;

  /** Exceeds the bytes that intercepting one method adds. */
  private static final int ADDED_BYTES = 2048;

  /** A digit for each tag and opcode: the length in bytes, or 0 if it varies. */
  private static final String CONSTANT_BYTES = "000559933555500435533";

  private static final String INSTRUCTION_BYTES =
      "1111111111111111232332222211111111111111111111111111112222211111111111"
          + "1111111111111111111111111111111111111111111111111111111111111131111111"
          + "11111111111113333333333333333200111111333333355323113311043355";

  private final ByteBuffer file;
  private final int[] constants; // their positions
  private final int poolEnd;
  private int count;

  /** A method that the class calls. */
  private record Target(String owner, String name, String type, boolean replaced) {}

  private final Map<Character, Target> targets = new HashMap<>();
  private final Map<Character, Character> substitutes = new HashMap<>();
  private ByteBuffer added; // constants
  private ByteBuffer addedMethods;
  private int addedMethodCount;

  Bytecode(byte[] code) {
    file = ByteBuffer.wrap(code.clone()).position(POOL_COUNT_AT);
    count = file.getChar();
    constants = new int[count];
    for (int i = 1; i < count; i++) {
      constants[i] = file.position();
      byte tag = file.get();
      skip(tag == UTF8 ? file.getChar() : CONSTANT_BYTES.charAt(tag) - '1');
      if (tag == LONG || tag == DOUBLE) {
        i++; // these take two entries
      }
    }
    poolEnd = file.position();
  }

  /**
   * Returns the changed class, or null if it needs no change. Agent's methods take the place of the
   * replaced ones. A call whose class and name are announced is preceded by Agent.before, and an
   * object that it returns is passed to Agent.returned.
   */
  byte[] intercept(List<String> replaced, BiPredicate<String, String> announced) {
    for (char i = 1; i < constants.length; i++) {
      byte tag = constants[i] == 0 ? 0 : file.get(constants[i]);
      String owner = tag == METHOD || tag == INTERFACE_METHOD ? text(operand(operand(i, 0), 0)) : "";
      if (!owner.startsWith("java/")) {
        continue;
      }
      String name = text(operand(operand(i, 1), 0));
      String type = text(operand(operand(i, 1), 1));
      boolean replace = replaced.contains(owner + "." + name + type);
      if (replace || announced.test(owner, name)) {
        targets.put(i, new Target(owner, name, type, replace));
      }
    }
    if (targets.isEmpty()) {
      return null;
    }
    added = ByteBuffer.allocate(ADDED_BYTES * targets.size());
    addedMethods = ByteBuffer.allocate(ADDED_BYTES * targets.size());
    skip(6); // flags, class and superclass
    skip(2 * file.getChar()); // interfaces
    rewriteMembers(); // fields
    int methodsAt = file.position();
    rewriteMembers();
    int methodsEnd = file.position();
    file.putChar(POOL_COUNT_AT, (char) count);
    file.putChar(methodsAt, (char) (file.getChar(methodsAt) + addedMethodCount));
    var out = ByteBuffer.allocate(file.capacity() + added.position() + addedMethods.position());
    out.put(file.slice(0, poolEnd)).put(added.flip()).put(file.slice(poolEnd, methodsEnd - poolEnd));
    return out.put(addedMethods.flip()).put(file).array();
  }

  private void rewriteMembers() {
    for (int members = file.getChar(); members > 0; members--) {
      skip(6); // flags, name and type
      for (int attributes = file.getChar(); attributes > 0; attributes--) {
        String name = text(file.getChar());
        int length = file.getInt();
        if (name.equals("Code")) {
          rewrite(file.slice(file.position() + 8, file.getInt(file.position() + 4)));
        }
        skip(length);
      }
    }
  }

  private void rewrite(ByteBuffer code) {
    for (int at = 0; at < code.limit(); at = next(code, at)) {
      int opcode = Byte.toUnsignedInt(code.get(at));
      boolean call = opcode == INVOKE_VIRTUAL || opcode == INVOKE_STATIC || opcode == INVOKE_INTERFACE;
      if (!call || !targets.containsKey(code.getChar(at + 1))) {
        continue;
      }
      char method = code.getChar(at + 1);
      if (!substitutes.containsKey(method)) {
        substitutes.put(method, substitute(opcode, method));
      }
      code.put(at, (byte) INVOKE_STATIC).putChar(at + 1, substitutes.get(method));
      if (opcode == INVOKE_INTERFACE) {
        code.putChar(at + 3, (char) 0); // it is two bytes longer, which become NOPs
      }
    }
  }

  /** Returns the constant of a static method that takes the same operands as a call. */
  private char substitute(int opcode, char method) {
    Target target = targets.get(method);
    String receiver = opcode == INVOKE_STATIC ? "" : "L" + target.owner() + ";";
    String type = "(" + receiver + target.type().substring(1);
    if (target.replaced()) {
      return agentMethod(target.name(), type);
    }
    char name = add("quorate$" + addedMethodCount++);
    char descriptor = add(type);
    addedMethods.putChar(PRIVATE_STATIC_SYNTHETIC).putChar(name).putChar(descriptor);
    addAnnouncingCode(opcode, method, type);
    byte tag = (file.getChar(poolEnd) & INTERFACE) == 0 ? METHOD : INTERFACE_METHOD;
    return add(tag, file.getChar(poolEnd + 2), add(SIGNATURE, name, descriptor));
  }

  /** Adds the only attribute of a method that announces a call, and then makes it. */
  private void addAnnouncingCode(int opcode, char method, String type) {
    Target target = targets.get(method);
    String caller = simpleName(text(operand(file.getChar(poolEnd + 2), 0)));
    String operation = simpleName(target.owner()) + "." + target.name() + " in " + caller;
    var code = ByteBuffer.allocate(ADDED_BYTES);
    code.put((byte) LDC_W).putChar(add(STRING, add(operation)));
    code.put((byte) INVOKE_STATIC).putChar(agentMethod("before", "(Ljava/lang/String;)V"));
    String letters = type.replaceAll("\\[*L[^;]*;|\\[+.", "L"); // one for each value
    int slots = 0;
    for (char letter : letters.substring(1, letters.indexOf(')')).toCharArray()) {
      code.put((byte) (ILOAD + opcodeOffset(letter))).put((byte) slots);
      slots += letter == 'J' || letter == 'D' ? 2 : 1;
    }
    code.put((byte) opcode).putChar(method);
    if (opcode == INVOKE_INTERFACE) {
      code.put((byte) slots).put((byte) 0);
    }
    char result = letters.charAt(letters.length() - 1);
    if (result == 'L') {
      code.put((byte) DUP);
      code.put((byte) INVOKE_STATIC).putChar(agentMethod("returned", "(Ljava/lang/Object;)V"));
    }
    code.put((byte) (IRETURN + opcodeOffset(result))).flip();
    addedMethods.putChar((char) 1).putChar(add("Code")).putInt(12 + code.limit());
    addedMethods.putChar((char) (slots + 2)).putChar((char) slots); // the stack, and the variables
    addedMethods.putInt(code.limit()).put(code).putInt(0); // no handlers, and no attributes
  }

  /** Returns the distance of a type's load or return instruction from that of an int. */
  private static int opcodeOffset(char letter) {
    return "JFDLV".indexOf(letter) + 1;
  }

  private static String simpleName(String name) {
    return name.substring(name.lastIndexOf('/') + 1);
  }

  private char agentMethod(String name, String type) {
    return add(METHOD, add(CLASS, add(AGENT)), add(SIGNATURE, add(name), add(type)));
  }

  private static int next(ByteBuffer code, int at) {
    int opcode = Byte.toUnsignedInt(code.get(at));
    int table = (at + 4) & ~3; // a switch's operands are aligned
    return switch (opcode) {
      case TABLE_SWITCH -> table + 16 + 4 * (code.getInt(table + 8) - code.getInt(table + 4));
      case LOOKUP_SWITCH -> table + 8 + 8 * code.getInt(table + 4);
      case WIDE -> at + (code.get(at + 1) == (byte) IINC ? 6 : 4);
      default -> at + INSTRUCTION_BYTES.charAt(opcode) - '0';
    };
  }

  private void skip(int bytes) {
    file.position(file.position() + bytes);
  }

  private char operand(char constant, int index) {
    return file.getChar(constants[constant] + 1 + 2 * index);
  }

  private String text(char constant) {
    int length = operand(constant, 0);
    return new String(file.array(), constants[constant] + 3, length, StandardCharsets.ISO_8859_1);
  }

  private char add(String text) {
    added.put(UTF8).putChar((char) text.length()).put(text.getBytes(StandardCharsets.ISO_8859_1));
    return (char) count++;
  }

  private char add(byte tag, char... operands) {
    added.put(tag);
    for (char operand : operands) {
      added.putChar(operand);
    }
    return (char) count++;
  }
}
