package quorate;

import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * Replaces calls of instance methods in a class file by calls of static ones. Both instructions
 * have the same length and operands, so nothing else changes. No library for this is in every JDK.
 * See chapters 4 and 6 of the JVM specification.
 */
final class Bytecode {
  private static final byte UTF8 = 1, LONG = 5, DOUBLE = 6, CLASS = 7, METHOD = 10, SIGNATURE = 12;
  private static final int IINC = 132, TABLE_SWITCH = 170, LOOKUP_SWITCH = 171, WIDE = 196;
  private static final int INVOKE_VIRTUAL = 182, INVOKE_STATIC = 184;
  private static final int POOL_COUNT_AT = 8;

  /** A digit for each tag and opcode: the length in bytes, or 0 if it varies. */
  private static final String CONSTANT_BYTES = "000559933555500435533";

  private static final String INSTRUCTION_BYTES =
      "1111111111111111232332222211111111111111111111111111112222211111111111"
          + "1111111111111111111111111111111111111111111111111111111111111131111111"
          + "11111111111113333333333333333200111111333333355323113311043355";

  private final ByteBuffer file;
  private final int[] constants; // their positions
  private final int poolEnd;
  private final ByteBuffer added = ByteBuffer.allocate(1024);
  private int count;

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

  /** Returns the class with the calls sent to target's methods, or null if it has no such call. */
  byte[] redirect(List<String> calls, String target) {
    var replacements = new HashMap<Character, Character>();
    for (char i = 1; i < constants.length; i++) {
      if (file.get(constants[i]) != METHOD) {
        continue;
      }
      String owner = text(operand(operand(i, 0), 0));
      String name = text(operand(operand(i, 1), 0));
      String type = text(operand(operand(i, 1), 1));
      if (owner.startsWith("java/") && calls.contains(owner + "." + name + type)) {
        char signature = add(SIGNATURE, add(name), add("(L" + owner + ";" + type.substring(1)));
        replacements.put(i, add(METHOD, add(CLASS, add(target)), signature));
      }
    }
    if (replacements.isEmpty()) {
      return null;
    }
    skip(6); // flags, class and superclass
    skip(2 * file.getChar()); // interfaces
    rewriteMembers(replacements); // fields
    rewriteMembers(replacements); // methods
    file.putChar(POOL_COUNT_AT, (char) count);
    var out = ByteBuffer.allocate(file.capacity() + added.position());
    return out.put(file.slice(0, poolEnd)).put(added.flip()).put(file.position(poolEnd)).array();
  }

  private void rewriteMembers(Map<Character, Character> replacements) {
    for (int members = file.getChar(); members > 0; members--) {
      skip(6); // flags, name and type
      for (int attributes = file.getChar(); attributes > 0; attributes--) {
        String name = text(file.getChar());
        int length = file.getInt();
        if (name.equals("Code")) {
          rewrite(file.slice(file.position() + 8, file.getInt(file.position() + 4)), replacements);
        }
        skip(length);
      }
    }
  }

  private static void rewrite(ByteBuffer code, Map<Character, Character> replacements) {
    for (int at = 0; at < code.limit(); at = next(code, at)) {
      if (code.get(at) == (byte) INVOKE_VIRTUAL && replacements.containsKey(code.getChar(at + 1))) {
        code.put(at, (byte) INVOKE_STATIC).putChar(at + 1, replacements.get(code.getChar(at + 1)));
      }
    }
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
