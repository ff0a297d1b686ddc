package quorate;

import java.net.InetSocketAddress;
import java.util.Arrays;
import java.util.List;
import java.util.Properties;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.network.ListenerName;

/** The settings of one replica. See peer.Config for their meaning. */
record Settings(Properties values) {
  static final String CLUSTER_ID = "quorate";
  static final ListenerName LISTENER = new ListenerName("CONTROLLER");
  static final TopicPartition PARTITION = new TopicPartition("__cluster_metadata", 0);

  /** Returns an address that is never opened. The port's last two digits are the node's id. */
  static InetSocketAddress address(int port) {
    return InetSocketAddress.createUnresolved("localhost", port);
  }

  static int nodeAt(int port) {
    return port % 100;
  }

  String text(String key) {
    return values.getProperty(key, "");
  }

  int number(String key) {
    return Integer.parseInt(text(key));
  }

  boolean flag(String key) {
    return Boolean.parseBoolean(text(key));
  }

  List<InetSocketAddress> addresses(String key) {
    return Arrays.stream(text(key).split(","))
        .filter(port -> !port.isEmpty())
        .map(port -> address(Integer.parseInt(port)))
        .toList();
  }
}
