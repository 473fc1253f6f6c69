package dev.quorate.manager.plan;

import dev.quorate.ErrorCode;
import dev.quorate.manager.plan.model.Decision.Refuse;
import dev.quorate.manager.spec.ClusterSpec;
import dev.quorate.manager.spec.value.EtcdVersion;

/// Refuses a spec whose etcd version differs from the members' version. An older etcd cannot start
/// from their data, and a newer one would change it irreversibly.
public final class VersionChangeGuard {
    private VersionChangeGuard() {}

    /// @param had the version with which the members were last started
    public static Refuse refusal(ClusterSpec written, EtcdVersion had) {
        return new Refuse(
                ErrorCode.SPEC_NOT_APPLICABLE,
                "cannot change the etcd version of %s from %s to %s: the new version may reject the data or change it irreversibly"
                        .formatted(written.name(), had, written.version()),
                remedy(written, had.toString()));
    }

    /// @param had the members' etcd version
    static String remedy(ClusterSpec written, String had) {
        var asBefore =
                "set version: %s in $QUORATE_HOME/clusters/%s/cluster.yaml"
                        .formatted(had, written.name());
        return EtcdVersion.reported(had).filter(written.version()::canStartOnDataFrom).isEmpty()
                ? asBefore
                : asBefore
                        + "\n%1$s --etcd-version %2$s  # to move to a new cluster on etcd %2$s"
                                .formatted(RestoreSuggestion.latest(written), written.version());
    }
}
