import java.io.BufferedReader;
import java.io.InputStreamReader;
import java.nio.charset.StandardCharsets;
import java.util.Base64;
import java.util.Map;
import java.util.Properties;

import kafka.server.KafkaConfig;
import org.apache.kafka.common.config.ConfigDef;
import org.apache.kafka.server.metrics.ClientMetricsConfigs;
import org.apache.kafka.storage.internals.log.LogConfig;

/** Reads lines of a resource, a key and a value in Base64. For each it prints "ok" if a broker loads the value, or the exception. */
public class Loads {
    public static void main(String[] args) throws Exception {
        Properties file = new Properties();
        file.putAll(Map.of("node.id", "1", "process.roles", "broker", "controller.listener.names", "CONTROLLER", "controller.quorum.voters", "2@localhost:1"));
        KafkaConfig broker = KafkaConfig.fromProps(file, false);
        ConfigDef brokerKeys = KafkaConfig.configDef();
        BufferedReader in = new BufferedReader(new InputStreamReader(System.in, StandardCharsets.UTF_8));
        StringBuilder out = new StringBuilder();
        for (String line; (line = in.readLine()) != null; ) {
            String[] f = line.split(" ", -1);
            String value = new String(Base64.getDecoder().decode(f[2]), StandardCharsets.UTF_8);
            Properties props = new Properties();
            props.put(f[1], value);
            try {
                switch (f[0]) {
                    case "topic" -> LogConfig.fromProps(Map.of(), props);
                    case "metrics" -> ClientMetricsConfigs.validate("name", props);
                    case "group" -> group(broker, props);
                    default -> new ConfigDef().define(brokerKeys.configKeys().get(f[1])).parse(props);
                }
                out.append("ok\n");
            } catch (Exception e) {
                out.append(String.valueOf(e.getCause() == null ? e : e.getCause()).replaceAll("[^ -~]", "?")).append('\n');
            }
        }
        System.out.print(out);
    }

    /** Does what GroupConfigManager does. The class is missing before 4.0, and the method evaluate before 4.3. */
    private static void group(KafkaConfig broker, Properties props) throws Exception {
        Class<?> type = Class.forName("org.apache.kafka.coordinator.group.GroupConfig");
        Object evaluated = props;
        for (var method : type.getMethods()) {
            if (method.getName().equals("evaluate")) {
                evaluated = method.invoke(null, props, "name", broker.groupCoordinatorConfig(), KafkaConfig.class.getMethod("shareGroupConfig").invoke(broker));
            }
        }
        type.getConstructor(Map.class).newInstance(evaluated);
    }
}
