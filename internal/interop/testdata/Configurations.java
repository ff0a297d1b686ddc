import java.io.StringReader;
import java.util.Properties;
import java.util.Scanner;
import kafka.server.KafkaConfig;

/** Reads a node's settings from each line of input, separated by tabs, and prints "ok" or why Kafka refuses them. */
public class Configurations {
    public static void main(String[] args) throws Exception {
        for (Scanner lines = new Scanner(System.in); lines.hasNextLine(); ) {
            Properties settings = new Properties();
            settings.load(new StringReader(lines.nextLine().replace('\t', '\n')));
            try {
                KafkaConfig.fromProps(settings, false);
                System.out.println("ok");
            } catch (RuntimeException e) {
                System.out.println(e.toString().replace('\n', ' '));
            }
        }
    }
}
