import java.lang.reflect.Field;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Collectors;

import org.apache.kafka.common.config.ConfigDef;
import org.apache.kafka.server.config.ConfigSynonym;
import org.apache.kafka.server.config.ServerTopicConfigSynonyms;
import org.apache.kafka.storage.internals.log.LogConfig;

/** Prints the configuration definitions of the Kafka release on the class path, in the columns of kafka.txt. */
public class Definitions {
    private static final String GROUP = "org.apache.kafka.coordinator.group.GroupConfig";

    public static void main(String[] args) throws Exception {
        print("broker", field("org.apache.kafka.server.config.AbstractKafkaConfig", "CONFIG_DEF"));
        for (String name : List.of("QuotaConfig", "QuotaConfigs")) {
            if (exists("org.apache.kafka.server.config." + name)) {
                print("broker", (ConfigDef) Class.forName("org.apache.kafka.server.config." + name).getMethod("brokerQuotaConfigs").invoke(null));
            }
        }
        print("topic", LogConfig.configDefCopy());
        if (exists(GROUP)) {
            print("group", field(GROUP, "CONFIG_DEF", "CONFIG"));
        }
        print("metrics", field("org.apache.kafka.server.metrics.ClientMetricsConfigs", "CONFIG"));
    }

    private static boolean exists(String name) {
        return Definitions.class.getClassLoader().getResource(name.replace('.', '/') + ".class") != null;
    }

    /** Returns the first static field of a class that has one of the names, or null. */
    @SuppressWarnings("unchecked")
    private static <T> T field(String type, String... names) throws Exception {
        for (Field field : Class.forName(type).getDeclaredFields()) {
            if (List.of(names).contains(field.getName())) {
                field.setAccessible(true);
                return (T) field.get(null);
            }
        }
        return null;
    }

    private static Object member(Object of, String name) throws Exception {
        for (Field field : of.getClass().getDeclaredFields()) {
            if (field.getName().equals(name)) {
                field.setAccessible(true);
                return field.get(of);
            }
        }
        return null;
    }

    private static void print(String resource, ConfigDef definition) throws Exception {
        for (ConfigDef.ConfigKey key : new TreeMap<>(definition.configKeys()).values()) {
            String value = key.hasDefault() && key.defaultValue != null ? "=" + ConfigDef.convertToString(key.defaultValue, key.type) : "";
            System.out.println(String.join("\t", resource, key.name, key.type.toString(), value, validator(key.validator),
                synonyms(resource, key.name), key.internalConfig ? "internal" : ""));
        }
    }

    /** Returns the kind of a validator, a space, and its description. */
    private static String validator(ConfigDef.Validator validator) throws Exception {
        if (validator == null) {
            return "";
        }
        String kind = validator.getClass().getName().replaceAll(".*\\.(ConfigDef\\$)?", "").replaceAll("\\$.*", "");
        String text = validator.toString().replaceAll("\\s+", " ");
        if (validator instanceof ConfigDef.ValidList) {
            Object emptyAllowed = member(validator, "isEmptyAllowed");
            kind = emptyAllowed == null ? "LaxList" : emptyAllowed.equals(true) ? "List" : "NonEmptyList";
            text = member(validator, "validString").toString();
        } else if (validator instanceof ConfigDef.CaseInsensitiveValidString) {
            text = new TreeSet<Object>((Set<?>) member(validator, "validStrings")).toString();
        } else if (text.matches(".*@[0-9a-f]+")) {
            text = "";
        }
        return (kind + " " + text).trim();
    }

    /** Returns the broker keys that a key inherits from, each with the factor that converts its unit. */
    private static String synonyms(String resource, String name) throws Exception {
        if (resource.equals("topic")) {
            List<ConfigSynonym> all = ServerTopicConfigSynonyms.ALL_TOPIC_CONFIG_SYNONYMS.getOrDefault(name, List.of());
            return all.stream().map(s -> s.name() + ("*" + s.converter().apply("1")).replaceAll("^\\*1$", "")).collect(Collectors.joining(","));
        }
        Map<String, Optional<String>> all = resource.equals("group") ? field(GROUP, "ALL_GROUP_CONFIG_SYNONYMS") : null;
        return all == null ? "" : all.getOrDefault(name, Optional.empty()).orElse("");
    }
}
