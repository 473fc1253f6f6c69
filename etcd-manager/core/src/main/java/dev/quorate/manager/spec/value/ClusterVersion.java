package dev.quorate.manager.spec.value;

/// The minor version that a cluster has agreed on. etcd raises it within seconds after the last
/// member was upgraded, and an older etcd then refuses to start (`server/etcdserver/version`). Each
/// member's storage version follows it.
///
/// @param lowest the lowest minor version that a member reports for the cluster or its storage
/// @param highest the highest such version
/// @param downgrading whether a downgrade is enabled, which lowers the version by one
public record ClusterVersion(int lowest, int highest, boolean downgrading) {
    /// Returns the state of a cluster whose members agree on a version.
    public static ClusterVersion of(int minor) {
        return new ClusterVersion(minor, minor, false);
    }

    /// Returns the state of a cluster whose members agree on the minor version of a release.
    public static ClusterVersion of(EtcdVersion release) {
        return of(release.minor());
    }

    /// Returns whether a member reports a later minor version than that of a release.
    public boolean above(EtcdVersion release) {
        return highest > release.minor();
    }

    /// Returns whether a member reports an earlier minor version than that of a release.
    public boolean below(EtcdVersion release) {
        return lowest < release.minor();
    }

    public ClusterVersion withDowngrading(boolean enabled) {
        return new ClusterVersion(lowest, highest, enabled);
    }

    /// Combines two reports.
    public ClusterVersion and(ClusterVersion other) {
        return new ClusterVersion(
                Math.min(lowest, other.lowest),
                Math.max(highest, other.highest),
                downgrading || other.downgrading);
    }
}
