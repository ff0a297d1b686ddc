import java.util.List;
import java.util.Map;
import java.util.Scanner;
import java.util.concurrent.ExecutionException;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.AlterConfigOp;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.clients.admin.NewPartitions;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.common.config.ConfigResource;

/** Runs the admin operation that each line of input names, and prints its result or exception. */
public class Failover {
    static final String TOPIC = "t";
    static final String LIST = "leader.replication.throttled.replicas";
    static final ConfigResource CONFIG = new ConfigResource(ConfigResource.Type.TOPIC, TOPIC);

    public static void main(String[] args) throws Exception {
        try (Admin admin = Admin.create(Map.of("bootstrap.servers", args[0]))) {
            for (Scanner in = new Scanner(System.in); in.hasNextLine(); ) {
                try {
                    System.out.println(run(admin, in.nextLine()));
                } catch (ExecutionException e) {
                    System.out.println(e.getCause().getClass().getSimpleName());
                }
            }
        }
    }

    static String run(Admin admin, String operation) throws Exception {
        var append = new AlterConfigOp(new ConfigEntry(LIST, "0:4"), AlterConfigOp.OpType.APPEND);
        switch (operation) {
            case "create" -> admin.createTopics(List.of(new NewTopic(TOPIC, 1, (short) 1))).all().get();
            case "grow" -> admin.createPartitions(Map.of(TOPIC, NewPartitions.increaseTo(3))).all().get();
            case "append" -> admin.incrementalAlterConfigs(Map.of(CONFIG, List.of(append))).all().get();
            case "delete" -> admin.deleteTopics(List.of(TOPIC)).all().get();
            default -> {
                var topic = admin.describeTopics(List.of(TOPIC)).allTopicNames().get().get(TOPIC);
                var config = admin.describeConfigs(List.of(CONFIG)).all().get().get(CONFIG);
                return topic.partitions().size() + " [" + config.get(LIST).value() + "]";
            }
        }
        return "ok";
    }
}
