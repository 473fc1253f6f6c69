package dev.quorate.app.takeover;

import dev.quorate.app.Clusters;
import dev.quorate.manager.claim.ClaimState;
import dev.quorate.manager.claim.model.FencingToken;
import dev.quorate.manager.spec.ClusterSpec;
import dev.quorate.manager.state.directory.StoredClusterState;

import java.io.IOException;
import java.util.Optional;

/// The fencing token and the spec of a cluster in this machine's state. A takeover requires that it
/// stays the same during the prompt. The fencing token alone would miss a change on a machine that
/// only restores.
///
/// @param token empty if the cluster is not registered
/// @param spec empty if it is unreadable, or the cluster is not registered or destroyed
public record StateVersion(Optional<FencingToken> token, Optional<ClusterSpec> spec) {
    static StateVersion of(Clusters clusters, String name) throws IOException {
        Optional<StoredClusterState> state = clusters.managerState().cluster(name);
        if (state.isEmpty()) {
            return new StateVersion(Optional.empty(), Optional.empty());
        }
        return new StateVersion(
                Optional.of(new ClaimState(state.get()).current().token()),
                clusters.registry().readableSpec(name));
    }
}
