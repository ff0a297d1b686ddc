package quorate;

import java.io.File;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.util.Arrays;
import java.util.SortedMap;
import java.util.StringJoiner;
import java.util.TreeMap;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.record.internal.MemoryRecords;

/** A copy of a log directory, in memory. */
record Image(SortedMap<String, Content> files) {
  /** The bytes of a file, which zeros follow up to its length. */
  record Content(byte[] bytes, long length) {
    Content(byte[] bytes) {
      this(bytes, bytes.length);
    }

    static Content read(FileChannel file) {
      try {
        return read(file, (int) file.size());
      } catch (IOException e) {
        throw new UncheckedIOException(e);
      }
    }

    private static Content read(FileChannel file, int count) throws IOException {
      var bytes = ByteBuffer.allocate(count);
      while (bytes.hasRemaining() && file.read(bytes, bytes.position()) >= 0) {
        continue;
      }
      return new Content(bytes.array());
    }

    /** Reads an index, which has megabytes of zeros after its entries. */
    private static Content readIndex(FileChannel file) throws IOException {
      long length = file.size();
      for (int count = 2 * ZEROS.length; ; count *= 2) {
        byte[] bytes = read(file, (int) Math.min(count, length)).bytes();
        if (count >= length || Arrays.equals(bytes, count - ZEROS.length, count, ZEROS, 0, ZEROS.length)) {
          return new Content(bytes, length);
        }
      }
    }

    @Override
    public boolean equals(Object other) {
      return other instanceof Content c && length == c.length && Arrays.equals(bytes, c.bytes);
    }

    @Override
    public int hashCode() {
      return Arrays.hashCode(bytes);
    }
  }

  /** Is longer than two entries of an index. */
  private static final byte[] ZEROS = new byte[32];

  private static final long TORN = -1;

  Image() {
    this(new TreeMap<>());
  }

  static boolean isSegment(String name) {
    return name.endsWith(".log");
  }

  /** Returns whether Kafka writes a file through memory, which the host does not see. */
  static boolean isIndex(String name) {
    return name.contains(".index") || name.contains(".timeindex");
  }

  static Image read(File directory) {
    var image = new Image();
    for (File file : directory.listFiles()) {
      try (var channel = FileChannel.open(file.toPath())) {
        image.put(file.getName(), isIndex(file.getName()) ? Content.readIndex(channel) : Content.read(channel));
      } catch (IOException e) {
        throw new UncheckedIOException(e);
      }
    }
    return image;
  }

  void put(String name, Content content) {
    files.put(name, content);
  }

  SortedMap<String, Content> segments() {
    var segments = new TreeMap<>(files);
    segments.keySet().removeIf(name -> !isSegment(name));
    return segments;
  }

  /** Replaces the files of a directory. */
  void writeTo(File directory) throws IOException {
    directory.mkdirs();
    for (File file : directory.listFiles()) {
      Files.delete(file.toPath());
    }
    for (var entry : files.entrySet()) {
      try (var file = new RandomAccessFile(new File(directory, entry.getKey()), "rw")) {
        Content content = entry.getValue();
        file.write(content.bytes());
        if (content.length() > content.bytes().length) {
          file.setLength(content.length());
        }
      }
    }
  }

  /** Returns whether a segment begins after the end of the previous one, and none before is torn. */
  boolean hasGap() {
    long end = Long.MAX_VALUE;
    for (String name : segments().keySet()) {
      if (baseOf(name) > end) {
        return true;
      }
      end = endOf(name);
      if (end == TORN) {
        return false;
      }
    }
    return false;
  }

  /** Returns whether a segment without an index follows a torn one. */
  boolean lacksIndexAfterTornSegment() {
    boolean torn = false;
    for (String name : segments().keySet()) {
      if (torn && !files.containsKey(name.replace(".log", ".index"))) {
        return true;
      }
      torn |= endOf(name) == TORN;
    }
    return false;
  }

  private static long baseOf(String segment) {
    return Long.parseLong(segment.replace(".log", ""));
  }

  /** Returns the offset after a segment's records, or TORN unless it consists of valid batches. */
  private long endOf(String segment) {
    Content content = files.get(segment);
    var bytes = ByteBuffer.wrap(Arrays.copyOf(content.bytes(), (int) content.length()));
    long end = baseOf(segment);
    long unread = content.length();
    try {
      for (var batch : MemoryRecords.readableRecords(bytes).batches()) {
        batch.ensureValid();
        end = batch.nextOffset();
        unread -= batch.sizeInBytes();
      }
    } catch (KafkaException damaged) {
      return TORN;
    }
    return unread == 0 ? end : TORN;
  }

  /** Lists the files but for the indexes, without the random part of a temporary name. */
  @Override
  public String toString() {
    var list = new StringJoiner("\n");
    for (var file : files.entrySet()) {
      String name = file.getKey().replaceAll("-\\d+(\\.checkpoint\\.part)$", "-N$1");
      Content content = file.getValue();
      long zeros = content.length() - content.bytes().length;
      if (!isIndex(name)) {
        list.add("  " + name + ": " + content.bytes().length + " bytes" + (zeros > 0 ? " and " + zeros + " zeros" : ""));
      }
    }
    return list.toString();
  }
}
