package dev.quorate.manager.etcd;

import dev.quorate.ErrorCode;
import dev.quorate.OperatorException;
import dev.quorate.certs.ClusterPki;

/// Builds the error for a request that etcd's authentication denies to Quorate.
///
/// etcd uses the common name of the client certificate as the user name (`server/auth/store.go`,
/// AuthInfoFromTLS). With authentication enabled, snapshots, hashes and membership changes require
/// the `root` role.
public final class AccessDenied {
    private AccessDenied() {}

    /// @param etcdError etcd's error message, including the denied call
    /// @param unchanged a sentence that says what was not changed
    public static OperatorException of(String cluster, String etcdError, String unchanged) {
        return ErrorCode.ETCD_DENIED.error(
                "etcd denied access to user %s (authentication is enabled in cluster \"%s\"): %s"
                        .formatted(ClusterPki.OWN_CLIENT, cluster, etcdError),
                unchanged,
                remedy(cluster));
    }

    /// Like [#of], for an external cluster, whose users Quorate does not manage.
    public static OperatorException ofExternal(String cluster, String etcdError, String unchanged) {
        return ErrorCode.ETCD_DENIED.error(
                "etcd denied access to cluster \"%s\": %s".formatted(cluster, etcdError),
                unchanged,
                "set external.auth to a user with the root role in a copy of the spec\nquorate cluster apply -c %s -f COPY"
                        .formatted(cluster));
    }

    /// Returns the commands that grant Quorate's user the `root` role.
    public static String remedy(String cluster) {
        var etcdctl = "quorate etcdctl -c %s -- --user root user ".formatted(cluster);
        return etcdctl
                + "add %s --no-password\n".formatted(ClusterPki.OWN_CLIENT)
                + etcdctl
                + "grant-role %s root  # then run the same command again"
                        .formatted(ClusterPki.OWN_CLIENT);
    }
}
