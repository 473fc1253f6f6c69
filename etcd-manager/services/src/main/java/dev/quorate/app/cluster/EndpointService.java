package dev.quorate.app.cluster;

import dev.quorate.OperatorException;
import dev.quorate.app.Clusters;
import dev.quorate.manager.apply.EndpointsHook;
import dev.quorate.manager.control.Cluster;
import dev.quorate.manager.state.StateRecord;
import dev.quorate.manager.state.directory.StoredClusterState;

import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.io.IOException;
import java.util.List;
import java.util.Map;

/// Finds the endpoints that clients should use. It takes no lock.
public final class EndpointService {
    private static final Logger LOG = LoggerFactory.getLogger(EndpointService.class);

    private EndpointService() {}

    /// The client URLs of a cluster's voters, including voters that are down.
    ///
    /// @param confirmed false if the member list was read without quorum, and may be outdated
    public record Endpoints(String cluster, List<String> endpoints, boolean confirmed) {}

    /// Returns the current voters. Inside the cluster's hook, returns the hook's endpoints, which
    /// omit a voter that is about to be removed. Listing the endpoints ends the warning about a
    /// move.
    ///
    /// @param variables the environment of this process
    public static Endpoints of(Cluster cluster, Map<String, String> variables)
            throws IOException, InterruptedException {
        var given = variables.getOrDefault(EndpointsHook.ENDPOINTS, "");
        if (cluster.name().equals(variables.get(EndpointsHook.CLUSTER)) && !given.isEmpty()) {
            return new Endpoints(cluster.name(), List.of(given.split(",")), true);
        }
        Clusters.requireNotDestroyed(cluster);
        var view = cluster.observeForStatus(Cluster.PROBE_TIMEOUT);
        if (view.voterUrls().isEmpty()) {
            throw MemberHosts.unreachable(cluster.name());
        }
        boolean confirmed = view.membership().orElseThrow().confirmed();
        if (confirmed) {
            endMoveWarning(cluster.state(), view.voterUrls());
        }
        return new Endpoints(cluster.name(), view.voterUrls(), confirmed);
    }

    /// Keeps the record during a repair that has not moved a member yet. A failure must not
    /// withhold the endpoints.
    private static void endMoveWarning(StoredClusterState state, List<String> endpoints) {
        try {
            StateRecord<EndpointsHook.Baseline> file = EndpointsHook.Baseline.file(state);
            boolean moved =
                    file.readIfValid()
                            .flatMap(before ->
                                    EndpointsHook.Move.between(before.endpoints(), endpoints))
                            .isPresent();
            if (moved && state.writable()) {
                file.delete();
            }
        } catch (IOException | OperatorException failed) {
            LOG.debug("cannot end the warning about a moved member", failed);
        }
    }
}
