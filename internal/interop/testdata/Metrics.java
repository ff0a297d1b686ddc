import java.lang.management.ManagementFactory;
import java.util.Set;
import java.util.TreeSet;

import javax.management.MBeanAttributeInfo;
import javax.management.MBeanServer;
import javax.management.ObjectName;

/** Runs a controller until it is active, and prints its metrics of KRaft by the names that the JMX exporter's rules give them. */
public class Metrics {
    private static final Set<String> TYPES = Set.of("KafkaController", "ControllerEventManager", "MetadataLoader", "SnapshotEmitter");

    public static void main(String[] args) throws Exception {
        Thread server = new Thread(() -> kafka.Kafka.main(args));
        server.setDaemon(true);
        server.start();
        MBeanServer beans = ManagementFactory.getPlatformMBeanServer();
        ObjectName active = new ObjectName("kafka.controller:type=KafkaController,name=ActiveControllerCount");
        ObjectName raft = new ObjectName("kafka.server:type=raft-metrics");
        while (!beans.isRegistered(raft) || !beans.isRegistered(active) || ((Number) beans.getAttribute(active, "Value")).intValue() != 1) {
            Thread.sleep(50);
        }
        Set<String> names = new TreeSet<>();
        for (ObjectName bean : beans.queryNames(new ObjectName("kafka.*:*"), null)) {
            String type = bean.getKeyProperty("type");
            if (type.equals("raft-metrics")) {
                for (MBeanAttributeInfo attribute : beans.getMBeanInfo(bean).getAttributes()) {
                    names.add("kafka.server_raftmetrics_" + attribute.getName());
                }
            } else if (TYPES.contains(type)) {
                names.add(bean.getDomain() + "_" + type + "_" + bean.getKeyProperty("name"));
            }
        }
        for (String name : names) {
            System.out.println(name.toLowerCase().replace('.', '_').replace('-', '_'));
        }
        Runtime.getRuntime().halt(0);
    }
}
