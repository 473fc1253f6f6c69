package dev.quorate.app.cluster;

import dev.quorate.app.AppContext;
import dev.quorate.app.ProgressListener;
import dev.quorate.certs.ClusterPki;
import dev.quorate.manager.control.Cluster;
import dev.quorate.manager.spec.HostSpec;
import dev.quorate.manager.spec.value.StoreAddress;

import java.io.IOException;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.stream.Collectors;

/// Plans changes to a whole cluster and answers questions about it.
public record ClusterService(AppContext app) {

    /// Returns the environment variables that connect etcdctl to the cluster.
    public Map<String, String> etcdctlVariables(Cluster cluster)
            throws IOException, InterruptedException {
        var client = cluster.pki().client(ClusterPki.OWN_CLIENT);
        var variables = new LinkedHashMap<String, String>();
        variables.put(
                "ETCDCTL_ENDPOINTS",
                MemberHosts.occupied(cluster).stream()
                        .map(HostSpec::clientUrl)
                        .collect(Collectors.joining(",")));
        variables.put("ETCDCTL_CACERT", client.trustedFile().toString());
        variables.put("ETCDCTL_CERT", client.certificateFile().toString());
        variables.put("ETCDCTL_KEY", client.keyFile().toString());
        return variables;
    }

    /// Tells the user if a new cluster does not use the default backup store because an earlier
    /// cluster of the same name left backups there.
    public void noteBackupLocation(Cluster cluster, ProgressListener progress) throws IOException {
        var state = app.stateDirectory();
        if (cluster.spec().backup().store().orElse(null) instanceof StoreAddress.Directory(var path)
                && path.startsWith(state.root())
                && !path.equals(state.store())) {
            progress.note(
                    "note:  backups of an earlier cluster \"%s\" exist; new backups go to %s"
                            .formatted(cluster.name(), path));
        }
    }
}
