package quorate;

import java.io.File;
import java.io.IOException;
import java.net.URI;
import java.security.CodeSource;
import java.util.ArrayList;
import java.util.List;

/** Finds out which entries of the class path the JVM uses. It silently skips unreadable ones. */
final class ClassPath {
  private static final String VERSION_FILE = "kafka/kafka-version.properties";

  private final List<File> entries = new ArrayList<>();

  ClassPath() throws IOException {
    for (String name : System.getProperty("java.class.path").split(File.pathSeparator)) {
      if (!new File(name).canRead()) {
        throw new Releases.Unsupported("the JVM cannot open " + name + "; use an ASCII path");
      }
      entries.add(new File(name).getCanonicalFile());
    }
  }

  /** Returns the number of classes that each entry has supplied. The version file counts as one. */
  int[] supplied() {
    int[] counts = new int[entries.size()];
    for (Class<?> type : Agent.loadedClasses()) {
      CodeSource source = type.getProtectionDomain().getCodeSource();
      if (source != null && !type.isHidden() && !type.isArray()) {
        count(counts, String.valueOf(source.getLocation()));
      }
    }
    String version = String.valueOf(ClassLoader.getSystemResource(VERSION_FILE));
    count(counts, version.replaceAll("^jar:|!?/" + VERSION_FILE + "$", ""));
    return counts;
  }

  private void count(int[] counts, String url) {
    int entry = url.startsWith("file:") ? entries.indexOf(new File(URI.create(url))) : -1;
    if (entry >= 0) {
      counts[entry]++;
    }
  }
}
