package quorate;

import java.io.File;
import java.io.FileDescriptor;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.lang.reflect.Field;
import java.nio.MappedByteBuffer;
import java.nio.channels.ClosedChannelException;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.attribute.BasicFileAttributes;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.function.Consumer;
import java.util.stream.Stream;
import quorate.Image.Content;

/**
 * A process's view of its log directory. It tracks the bytes and names that Kafka has forced, since
 * only those are durable, and the files that Kafka has open.
 */
final class Disk {
  private static final Field CHANNEL_PATH =
      Releases.field(Releases.type("sun.nio.ch.FileChannelImpl"), "path");
  private static final Field OWNER = Releases.field(FileDescriptor.class, "parent");

  /** The disk of the replica that is running, or null. */
  private static Disk mounted;

  /** A file, which may be renamed. It is held open, so that no other file gets its number. */
  private static final class Inode {
    final FileChannel channel;
    byte[] forced = {};

    Inode(File file) {
      try {
        channel = FileChannel.open(file.toPath());
      } catch (IOException e) {
        throw new UncheckedIOException(e);
      }
    }
  }

  private final File directory;
  private final Map<Object, Inode> inodes = new HashMap<>();
  private final Map<String, Inode> forcedNames = new HashMap<>();
  private boolean segmentForced;

  /** Receives each operation before it happens. Forces are tracked only while there is one. */
  private Consumer<String> listener;

  /** Kafka's channels, with the inode number of each, since its file may be renamed. */
  private final Map<FileChannel, Object> channels = new HashMap<>();

  private final List<MappedByteBuffer> mappings = new ArrayList<>();
  private Image afterPowerFailure;

  Disk(File directory) {
    this.directory = directory;
  }

  void mount() {
    mounted = this;
  }

  void announceTo(Consumer<String> operations) {
    listener = operations;
  }

  static void before(String operation) {
    if (mounted != null && mounted.listener != null) {
      mounted.listener.accept(operation);
    }
  }

  static void opened(Object handle) {
    if (mounted != null && handle instanceof FileChannel channel) {
      mounted.channels.keySet().removeIf(other -> !other.isOpen());
      File file = fileOf(channel);
      mounted.channels.put(channel, file != null && file.isFile() ? key(file) : null);
    } else if (mounted != null && handle instanceof MappedByteBuffer mapping) {
      mounted.mappings.add(mapping);
    }
  }

  static void force(FileChannel channel) throws IOException {
    if (!channel.isOpen()) {
      throw new ClosedChannelException();
    }
    File file = fileOf(channel);
    if (file != null) {
      mounted.force(mounted.renamed(file, mounted.channels.get(channel)));
    } else {
      channel.force(true); // a wrapper, whose own call arrives here
    }
  }

  /** Returns the file with which a channel was opened, or null for a wrapper. */
  private static File fileOf(FileChannel channel) {
    boolean plain = CHANNEL_PATH.getDeclaringClass().isInstance(channel);
    return plain ? new File((String) Releases.read(CHANNEL_PATH, channel)) : null;
  }

  /** Returns the present name of a file that was opened with an inode number, which may be null. */
  private File renamed(File file, Object key) {
    if (key == null || file.exists()) {
      return file;
    }
    return Stream.of(directory.listFiles()).filter(f -> key(f).equals(key)).findAny().orElse(file);
  }

  static void force(FileDescriptor descriptor) {
    Object owner = Releases.read(OWNER, descriptor);
    Field path = Releases.field(owner.getClass(), "path");
    mounted.force(new File((String) Releases.read(path, owner)));
  }

  private void force(File file) {
    if (listener == null) {
      return;
    }
    if (file.getName().equals(directory.getName())) {
      before("the force of the directory");
      forceNames();
    } else if (!Image.isIndex(file.getName()) && file.isFile()) {
      boolean segment = Image.isSegment(file.getName());
      before(segment ? "the force of a segment" : "the force of a file");
      forceBytes(inode(file));
      segmentForced |= segment;
    }
  }

  private void forceBytes(Inode inode) {
    inode.forced = Content.read(inode.channel).bytes();
  }

  private void forceNames() {
    forcedNames.clear();
    for (String name : directory.list()) {
      if (!Image.isIndex(name)) {
        forcedNames.put(name, inode(new File(directory, name)));
      }
    }
    for (var all = inodes.values().iterator(); all.hasNext(); ) {
      Inode inode = all.next();
      if (!forcedNames.containsValue(inode)) {
        all.remove();
        close(inode.channel);
      }
    }
  }

  /** Takes the files that a process finds at its start as durable, as the specification does. */
  void adoptFiles() {
    forceNames();
    forcedNames.values().forEach(this::forceBytes);
    segmentForced = false;
  }

  /** Takes a truncation of the log as durable, since other bytes may now take its place. */
  void truncated() {
    forcedNames.keySet().removeIf(name -> Image.isSegment(name) && !new File(directory, name).exists());
    for (File segment : segments()) {
      Inode inode = inode(segment);
      inode.forced = Arrays.copyOf(inode.forced, (int) Math.min(inode.forced.length, segment.length()));
    }
  }

  /** Returns whether a force since the last call has left all bytes of the log durable. */
  boolean logBecameDurable() {
    boolean forced = segmentForced;
    segmentForced = false;
    return forced && segments().stream().allMatch(file -> inode(file).forced.length >= file.length());
  }

  /** Returns whether a file's name and bytes are durable. */
  boolean isDurable(File file) {
    Inode inode = file.exists() ? inode(file) : null;
    return inode != null
        && inode == forcedNames.get(file.getName())
        && Arrays.equals(inode.forced, Content.read(inode.channel).bytes());
  }

  /** Returns the directory as a kill would leave it now. */
  Image written() {
    return Image.read(directory);
  }

  /** Returns what remains of the written files if only forced names and bytes survive. */
  Image forced(Image written) {
    var image = new Image();
    image.files().putAll(written.files());
    image.files().keySet().removeIf(name -> !Image.isIndex(name));
    forcedNames.forEach((name, inode) -> image.put(name, new Content(inode.forced)));
    return image;
  }

  /**
   * Returns what remains of the written files if all names survive. A file loses its unforced
   * bytes. With a source of randomness, it may keep some, and may have zeros for the rest.
   */
  Image named(Image written, Random random) {
    var image = new Image();
    written.files().forEach((name, content) -> image.put(name, surviving(name, content, random)));
    return image;
  }

  private Content surviving(String name, Content content, Random random) {
    if (Image.isIndex(name)) {
      return content;
    }
    byte[] bytes = content.bytes();
    int kept = Arrays.mismatch(bytes, inode(new File(directory, name)).forced);
    if (kept < 0 || kept == bytes.length) {
      return content;
    }
    if (random == null) {
      return new Content(Arrays.copyOf(bytes, kept));
    }
    int more = kept + random.nextInt(bytes.length - kept);
    return switch (random.nextInt(3)) {
      case 0 -> new Content(Arrays.copyOf(bytes, more));
      case 1 -> new Content(Arrays.copyOf(bytes, more), bytes.length);
      default -> new Content(Arrays.copyOf(bytes, kept), bytes.length);
    };
  }

  /**
   * Fixes what the directory will hold once it is released, whatever Kafka's finally blocks do
   * until then. The segments stay whole, because the host's caller chooses where to cut the log.
   */
  void losePower() {
    Image written = written();
    afterPowerFailure = named(written, null);
    written.segments().forEach(afterPowerFailure::put);
  }

  /** Closes and unmaps the process's files. */
  void release() throws IOException {
    channels.keySet().forEach(Disk::close);
    inodes.values().forEach(inode -> close(inode.channel));
    mappings.forEach(Releases::unmap);
    if (afterPowerFailure != null) {
      afterPowerFailure.writeTo(directory);
    }
  }

  private List<File> segments() {
    return List.of(directory.listFiles((parent, name) -> Image.isSegment(name)));
  }

  private Inode inode(File file) {
    return inodes.computeIfAbsent(key(file), unknown -> new Inode(file));
  }

  private static Object key(File file) {
    try {
      Object key = Files.readAttributes(file.toPath(), BasicFileAttributes.class).fileKey();
      if (key == null) {
        throw new Releases.Unsupported("the file system of " + file + " has no inode numbers");
      }
      return key;
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private static void close(FileChannel channel) {
    try {
      channel.close();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
