import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import org.apache.kafka.common.DirectoryId;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.metadata.PartitionChangeRecord;
import org.apache.kafka.controller.PartitionChangeBuilder;
import org.apache.kafka.metadata.LeaderRecoveryState;
import org.apache.kafka.metadata.PartitionRegistration;
import org.apache.kafka.server.common.ApiMessageAndVersion;
import org.apache.kafka.server.common.MetadataVersion;

/**
 * Applies random partition changes with Kafka's PartitionChangeBuilder, as ReplicationControlManager does, and
 * prints each change: the old state, the request and the new state. A partition is six lists and four numbers.
 */
public class PartitionChanges {
    static final int BROKERS = 5;

    static PartitionRegistration start(Random dice) {
        List<Integer> replicas = new ArrayList<>();
        for (int b = 0; b < BROKERS; b++) if (replicas.size() < 3 && dice.nextBoolean()) replicas.add(b);
        if (replicas.isEmpty()) replicas.add(0);
        int[] ids = replicas.stream().mapToInt(i -> i).toArray();
        Uuid[] dirs = new Uuid[ids.length];
        Arrays.fill(dirs, DirectoryId.MIGRATING);
        return new PartitionRegistration.Builder().setReplicas(ids).setIsr(ids).setLeader(ids[0]).setDirectories(dirs).
            setLeaderRecoveryState(LeaderRecoveryState.RECOVERED).setLeaderEpoch(0).setPartitionEpoch(0).build();
    }

    static String text(int[] list) {
        return Arrays.toString(list).replace(" ", "");
    }

    static String text(PartitionRegistration p) {
        return String.join(" ", text(p.replicas), text(p.addingReplicas), text(p.removingReplicas), text(p.isr), text(p.elr), text(p.lastKnownElr),
            "" + p.leader, "" + p.leaderRecoveryState.value(), "" + p.leaderEpoch, "" + p.partitionEpoch);
    }

    static List<Integer> list(int[] ids) {
        return new ArrayList<>(Arrays.stream(ids).boxed().toList());
    }

    public static void main(String[] args) {
        Random dice = new Random(Long.parseLong(args[0]));
        PartitionRegistration p = start(dice);
        boolean elr = true, old = false;
        int min = 2;
        for (int i = 0, n = Integer.parseInt(args[1]); i < n; i++) {
            if (i % 40 == 0) {
                p = start(dice);
                elr = dice.nextInt(4) > 0;
                min = 1 + dice.nextInt(3);
                old = dice.nextInt(4) == 0;
            }
            int active = dice.nextInt(1 << BROKERS) | dice.nextInt(1 << BROKERS);
            int b = p.isr.length > 0 ? p.isr[dice.nextInt(p.isr.length)] : dice.nextInt(BROKERS);
            List<Integer> isr = list(p.isr), replicas = list(p.replicas), adding = list(p.addingReplicas), removing = list(p.removingReplicas);
            int stopped = -1;
            PartitionChangeBuilder.Election election = PartitionChangeBuilder.Election.ONLINE;
            boolean recovered = false;
            switch (dice.nextInt(7)) {
                case 0, 1: // AlterPartition
                    if (p.leader < 0) continue;
                    int other = p.replicas[dice.nextInt(p.replicas.length)];
                    if (other != p.leader && !isr.remove((Integer) other)) isr.add(other);
                    recovered = true;
                    break;
                case 2: // a broker goes
                    isr.remove((Integer) b);
                    active &= ~(1 << b);
                    if (dice.nextInt(5) == 0) election = PartitionChangeBuilder.Election.UNCLEAN;
                    break;
                case 3: // one has come back from an unclean stop
                    if (p.elr.length > 0 && dice.nextBoolean()) b = p.elr[dice.nextInt(p.elr.length)];
                    isr.remove((Integer) b);
                    active &= ~(1 << b);
                    stopped = b;
                    break;
                case 4: // one is there again
                    active |= 1 << dice.nextInt(BROKERS);
                    break;
                case 5:
                    election = dice.nextInt(4) == 0 ? PartitionChangeBuilder.Election.UNCLEAN : PartitionChangeBuilder.Election.PREFERRED;
                    break;
                default: // a reassignment
                    List<Integer> to = new ArrayList<>();
                    for (int x = 0; x < BROKERS; x++) if (dice.nextInt(5) < 2) to.add(x);
                    if (to.isEmpty()) to.add(dice.nextInt(BROKERS));
                    List<Integer> gone = new ArrayList<>(replicas), come = new ArrayList<>(to);
                    gone.removeAll(to);
                    come.removeAll(replicas);
                    replicas = new ArrayList<>(to);
                    replicas.addAll(gone);
                    if (!gone.isEmpty()) removing = gone;
                    if (!come.isEmpty()) adding = come;
            }
            int alive = active;
            PartitionChangeBuilder builder = new PartitionChangeBuilder(p, Uuid.ONE_UUID, 0, r -> (alive >> r & 1) == 1, old ? MetadataVersion.IBP_3_5_IV2 : MetadataVersion.latestProduction(), min, elr).
                setTargetIsr(isr).setTargetReplicas(replicas).setTargetAdding(adding).setTargetRemoving(removing).setElection(election).
                setDefaultDirProvider(x -> DirectoryId.MIGRATING);
            if (stopped >= 0) builder.setUncleanShutdownReplicas(List.of(stopped));
            if (recovered) builder.setTargetLeaderRecoveryState(LeaderRecoveryState.RECOVERED);
            Optional<ApiMessageAndVersion> record = builder.build();
            PartitionRegistration next = record.isPresent() ? p.merge((PartitionChangeRecord) record.get().message()) : p;
            System.out.println("@ " + String.join(" ", text(p), "" + isr, "" + replicas, "" + adding, "" + removing).replace(", ", ",") +
                String.format(" %d %d %d %b %b %d %b ", active, stopped, min, elr, recovered, election.ordinal(), old) + text(next));
            p = next;
        }
    }
}
