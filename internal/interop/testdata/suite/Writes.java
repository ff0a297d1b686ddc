package suite;

import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.AlterConfigOp;
import org.apache.kafka.clients.admin.AlterConfigsOptions;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.common.acl.AclBinding;
import org.apache.kafka.common.acl.AclBindingFilter;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.requests.ApiError;
import org.apache.kafka.server.authorizer.AclCreateResult;
import org.apache.kafka.server.authorizer.AclDeleteResult;

/** Sends to kraftd the changes that tests set up by calling their controller's methods. A refusal throws. */
public final class Writes {
    public static CompletableFuture<List<AclCreateResult>> createAcls(List<AclBinding> acls) throws Exception {
        try (Admin admin = connect()) {
            admin.createAcls(acls).all().get();
        }
        return CompletableFuture.completedFuture(acls.stream().map(acl -> AclCreateResult.SUCCESS).toList());
    }

    public static CompletableFuture<List<AclDeleteResult>> deleteAcls(List<AclBindingFilter> filters) throws Exception {
        List<AclDeleteResult> results = new ArrayList<>();
        try (Admin admin = connect()) {
            for (AclBindingFilter filter : filters) {
                Collection<AclBinding> deleted = admin.deleteAcls(List.of(filter)).all().get();
                results.add(new AclDeleteResult(deleted.stream().map(AclDeleteResult.AclBindingDeleteResult::new).toList()));
            }
        }
        return CompletableFuture.completedFuture(results);
    }

    public static CompletableFuture<Map<ConfigResource, ApiError>> incrementalAlterConfigs(
            Map<ConfigResource, Map<String, Map.Entry<AlterConfigOp.OpType, String>>> changes,
            boolean validateOnly) throws Exception {
        Map<ConfigResource, Collection<AlterConfigOp>> request = new HashMap<>();
        Map<ConfigResource, ApiError> results = new HashMap<>();
        changes.forEach((resource, keys) -> {
            List<AlterConfigOp> ops = new ArrayList<>();
            keys.forEach((key, op) -> ops.add(new AlterConfigOp(new ConfigEntry(key, op.getValue()), op.getKey())));
            request.put(resource, ops);
            results.put(resource, ApiError.NONE);
        });
        try (Admin admin = connect()) {
            admin.incrementalAlterConfigs(request, new AlterConfigsOptions().validateOnly(validateOnly)).all().get();
        }
        return CompletableFuture.completedFuture(results);
    }

    private static Admin connect() {
        return Admin.create(Map.of("bootstrap.controllers", Kraftd.leaderAddress(), "metric.reporters", ""));
    }
}
