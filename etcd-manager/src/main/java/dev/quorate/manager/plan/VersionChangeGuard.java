package dev.quorate.manager.plan;

import dev.quorate.ErrorCode;
import dev.quorate.manager.plan.model.Decision.Refuse;
import dev.quorate.manager.spec.ClusterSpec;
import dev.quorate.manager.spec.value.EtcdVersion;

/// A specification that names another etcd than the members have. No line in a file changes it: an
/// older one does not start on their data, and a newer one changes that for good.
public final class VersionChangeGuard {
    private VersionChangeGuard() {}

    /// Why nobody is started as it says.
    ///
    /// @param had the etcd that members were last started with
    public static Refuse refusal(ClusterSpec written, EtcdVersion had) {
        return new Refuse(
                ErrorCode.SPEC_NOT_APPLICABLE,
                ("the members of %s have etcd %s, and the specification says %s, which may refuse"
                                + " their data or change it for good")
                        .formatted(written.name(), had, written.version()),
                remedy(written, had.toString()));
    }

    /// @param had the etcd of the members
    static String remedy(ClusterSpec written, String had) {
        var asBefore =
                "write version: %s into clusters/%s/cluster.yaml of the manager's home again"
                        .formatted(had, written.name());
        return EtcdVersion.reported(had).filter(written.version()::takesDataOf).isEmpty()
                ? asBefore
                : asBefore
                        + "; etcd %2$s takes a new cluster: quorate restore plan -c %1$s --latest --as NAME --local %3$d --etcd-version %2$s"
                                .formatted(
                                        written.name(), written.version(), written.membersAnew());
    }
}
