package quorate;

import java.io.File;
import java.io.FileDescriptor;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.lang.reflect.Field;
import java.nio.channels.ClosedChannelException;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.attribute.BasicFileAttributes;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/** Tracks the bytes and names in a log directory that Kafka has forced. Only those are durable. */
final class Disk {
  private static final Field CHANNEL_PATH =
      Releases.field(Releases.type("sun.nio.ch.FileChannelImpl"), "path");
  private static final Field OWNER = Releases.field(FileDescriptor.class, "parent");

  /** The disk of the replica that is running. */
  private static Disk mounted;

  private final File directory;

  // A file is identified by its inode, since it may be renamed after it was forced.
  private final Map<Object, Long> forcedBytes = new HashMap<>();
  private final Map<String, Object> forcedNames = new HashMap<>();
  private boolean segmentForced;

  Disk(File directory) {
    this.directory = directory;
  }

  void mount() {
    mounted = this;
  }

  static void force(FileChannel channel) throws IOException {
    if (!channel.isOpen()) {
      throw new ClosedChannelException();
    }
    if (CHANNEL_PATH.getDeclaringClass().isInstance(channel)) {
      mounted.force(new File((String) Releases.read(CHANNEL_PATH, channel)));
    } else {
      channel.force(true); // a wrapper, whose own call arrives here
    }
  }

  static void force(FileDescriptor descriptor) {
    Object owner = Releases.read(OWNER, descriptor);
    Field path = Releases.field(owner.getClass(), "path");
    mounted.force(new File((String) Releases.read(path, owner)));
  }

  private void force(File file) {
    if (file.getName().equals(directory.getName())) {
      for (File entry : list(Storage.STATE_FILE, ".checkpoint")) {
        forcedNames.put(entry.getName(), attributes(entry).fileKey());
      }
    } else if (file.isFile()) {
      BasicFileAttributes now = attributes(file);
      forcedBytes.put(now.fileKey(), now.size());
      segmentForced |= file.getName().endsWith(".log");
    }
  }

  /** Takes the files that a process finds at its start as durable, as the specification does. */
  void adoptFiles() {
    list(".log", ".checkpoint").forEach(this::force);
    force(directory);
    segmentForced = false;
  }

  /** Forgets the bytes that a truncation has removed, since others may take their place. */
  void truncated() {
    for (File segment : list(".log")) {
      BasicFileAttributes now = attributes(segment);
      forcedBytes.computeIfPresent(now.fileKey(), (key, bytes) -> Math.min(bytes, now.size()));
    }
  }

  /** Returns whether a force since the last call has left the whole log durable. */
  boolean logBecameDurable() {
    boolean forced = segmentForced;
    segmentForced = false;
    return forced && list(".log").stream().map(Disk::attributes).allMatch(this::isForced);
  }

  /** Returns whether a file's name is durable, and its bytes were forced since the last call. */
  boolean becameDurable(File file) {
    if (!file.exists()) {
      return false;
    }
    BasicFileAttributes now = attributes(file);
    boolean durable = isForced(now) && now.fileKey().equals(forcedNames.get(file.getName()));
    forcedBytes.remove(now.fileKey());
    return durable;
  }

  private boolean isForced(BasicFileAttributes file) {
    return forcedBytes.getOrDefault(file.fileKey(), 0L) >= file.size();
  }

  private List<File> list(String... suffixes) {
    var files = new ArrayList<File>();
    for (String name : directory.list()) {
      for (String suffix : suffixes) {
        if (name.endsWith(suffix)) {
          files.add(new File(directory, name));
        }
      }
    }
    return files;
  }

  private static BasicFileAttributes attributes(File file) {
    try {
      var attributes = Files.readAttributes(file.toPath(), BasicFileAttributes.class);
      if (attributes.fileKey() == null) {
        throw new Releases.Unsupported("the file system of " + file + " has no inode numbers");
      }
      return attributes;
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
