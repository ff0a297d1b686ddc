package suite;

import java.nio.file.Path;
import java.util.Collection;
import java.util.Properties;
import java.util.stream.Collectors;
import kafka.server.KafkaConfig;
import org.apache.kafka.common.config.types.Password;
import org.apache.kafka.metadata.ListenerInfo;
import org.apache.kafka.metadata.authorizer.StandardAuthorizer;

/** Turns the configuration of a test's controller into kraftd's. */
final class Settings {
    static Properties of(KafkaConfig config, ListenerInfo listeners, Path data) throws Exception {
        Properties settings = new Properties();
        config.originals().forEach((key, value) -> {
            if (value != null) {
                settings.put(key, text(value));
            }
        });
        settings.put("process.roles", "controller");
        settings.put("log.dirs", data.toString());
        settings.put("metadata.log.dir", data.toString());

        // Tests ask for port 0.
        settings.remove("advertised.listeners");
        settings.put("listeners", listeners.listeners().values().stream()
            .map(endpoint -> endpoint.listener() + "://localhost:" + endpoint.port())
            .collect(Collectors.joining(",")));
        settings.computeIfPresent("controller.quorum.voters",
            (key, voters) -> text(voters).replaceAll(":0$", ":" + listeners.firstListener().port()));

        String jaas = System.getProperty("java.security.auth.login.config");
        if (jaas != null) {
            settings.put("quorate.jaas.file", jaas);
        }
        replacePlugins(settings);
        return settings;
    }

    /** Replaces the two plug-ins that the security suites set up. Brokers still run both. */
    private static void replacePlugins(Properties settings) throws Exception {
        // Such a builder makes a super user of whoever connects to the controller. Forwarded requests keep their principal.
        if (settings.remove("principal.builder.class") != null) {
            settings.merge("super.users", "User:ANONYMOUS", (listed, added) -> listed + ";" + added);
        }
        String authorizer = settings.getProperty("authorizer.class.name", "");
        if (!authorizer.isEmpty() && StandardAuthorizer.class.isAssignableFrom(Class.forName(authorizer))) {
            settings.put("authorizer.class.name", StandardAuthorizer.class.getName());
        }
    }

    private static String text(Object value) {
        if (value instanceof Password password) {
            return password.value();
        }
        if (value instanceof Class<?> type) {
            return type.getName();
        }
        if (value instanceof Collection<?> list) {
            return list.stream().map(Settings::text).collect(Collectors.joining(","));
        }
        return value.toString();
    }
}
