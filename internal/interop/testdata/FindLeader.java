import java.util.Properties;
import java.util.concurrent.ExecutionException;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.common.utils.Utils;

/** FindLeader FILE N asks for the quorum's leader with N new admin clients in turn, and prints each result or exception. */
public class FindLeader {
    public static void main(String[] args) throws Exception {
        Properties settings = Utils.loadProps(args[0]);
        for (int i = 0; i < Integer.parseInt(args[1]); i++) {
            try (Admin admin = Admin.create(settings)) {
                System.out.println("leader " + admin.describeMetadataQuorum().quorumInfo().get().leaderId());
            } catch (ExecutionException e) {
                System.out.println(e.getCause());
                return;
            }
        }
    }
}
