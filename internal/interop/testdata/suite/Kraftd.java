package suite;

import java.io.IOException;
import java.net.Socket;
import java.nio.channels.ServerSocketChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import kafka.server.KafkaConfig;
import kafka.server.SharedServer;
import org.apache.kafka.common.utils.Utils;
import org.apache.kafka.metadata.ListenerInfo;
import org.apache.kafka.server.ProcessRole;
import org.apache.kafka.server.ServerSocketFactory;

/** A kraftd process with the node id, ports, settings and formatted directory of one of a test's controllers. */
public final class Kraftd {
    private static final Map<String, Kraftd> BY_DIRECTORY = new HashMap<>();
    private static Kraftd leader;

    private final int nodeId;
    private final Path home = Files.createTempDirectory("kraftd");
    private final Path data = home.resolve("data");
    private final Path log = home.resolve("log");
    private final List<ServerSocketChannel> reserved = new ArrayList<>();
    private volatile Process process;
    private volatile int port;
    private volatile boolean crashed;

    private Kraftd(KafkaConfig config) throws IOException {
        nodeId = config.nodeId();
        Files.createFile(log);
        Path formatted = Path.of(config.metadataLogDir());
        try (var files = Files.walk(formatted)) {
            for (Path file : files.toList()) {
                Files.copy(file, data.resolve(formatted.relativize(file)));
            }
        }
    }

    public static boolean replaces(KafkaConfig config) {
        return config.processRoles().contains(ProcessRole.ControllerRole);
    }

    /** Returns a controller's kraftd. The first call copies the directory, which the JVM must not have opened yet. */
    public static synchronized Kraftd of(KafkaConfig config) throws IOException {
        if (!BY_DIRECTORY.containsKey(config.metadataLogDir())) {
            BY_DIRECTORY.put(config.metadataLogDir(), new Kraftd(config));
        }
        return BY_DIRECTORY.get(config.metadataLogDir());
    }

    /** Notes that the JVM follows the kraftd with this id. */
    public static synchronized void elected(int nodeId) {
        for (Kraftd kraftd : BY_DIRECTORY.values()) {
            if (kraftd.nodeId == nodeId && kraftd.process != null) {
                leader = kraftd;
            }
        }
    }

    static synchronized String leaderAddress() {
        return "localhost:" + leader.port;
    }

    /** Removes the processes and files of a test, prints their logs, and adds what they did to its result. */
    static synchronized void finish(Runner.Result result) throws Exception {
        result.served |= leader != null;
        leader = null;
        for (Kraftd kraftd : BY_DIRECTORY.values()) {
            kraftd.stop();
            if (kraftd.crashed) {
                result.fail("kraftd " + kraftd.nodeId + " did not stop cleanly");
            }
            System.err.print(Files.readString(kraftd.log));
            Utils.delete(kraftd.home.toFile());
        }
        BY_DIRECTORY.clear();
    }

    /** Returns a factory whose sockets hold their ports only until kraftd starts. */
    public ServerSocketFactory reserving(ServerSocketFactory factory) {
        return (listener, address, backlog, buffer) -> {
            ServerSocketChannel socket = factory.openServerSocket(listener, address, backlog, buffer);
            reserved.add(socket);
            return socket;
        };
    }

    public void start(SharedServer server, ListenerInfo listeners) throws Exception {
        KafkaConfig config = server.controllerConfig();
        // Tests give a server its ids in memory, and those need not be the ones that they have formatted.
        var ids = server.metaPropsEnsemble();
        try (var out = Files.newBufferedWriter(data.resolve("meta.properties"))) {
            ids.logDirProps().get(ids.metadataLogDir().orElseThrow()).toProperties().store(out, null);
        }
        Path settings = home.resolve("controller.properties");
        try (var out = Files.newBufferedWriter(settings)) {
            Settings.of(config, listeners, data).store(out, null);
        }
        for (ServerSocketChannel socket : reserved) {
            socket.close();
        }
        port = listeners.firstListener().port();
        process = new ProcessBuilder(System.getProperty("suite.kraftd"), "start", "-config", settings.toString())
            .redirectErrorStream(true)
            .redirectOutput(ProcessBuilder.Redirect.appendTo(log.toFile()))
            .start();
        while (!listens()) {
            if (process.waitFor(20, TimeUnit.MILLISECONDS)) {
                process = null;
                throw new IllegalStateException("kraftd did not start: " + Files.readString(log));
            }
        }
    }

    public void stop() throws InterruptedException {
        Process running = process;
        if (running == null) {
            return;
        }
        running.destroy();
        running.waitFor(30, TimeUnit.SECONDS);
        crashed |= running.destroyForcibly().waitFor() != 0;
        process = null;
    }

    private boolean listens() {
        try (Socket socket = new Socket("localhost", port)) {
            return socket.isConnected();
        } catch (IOException refused) {
            return false;
        }
    }
}
