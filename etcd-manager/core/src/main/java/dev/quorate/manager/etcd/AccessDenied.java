package dev.quorate.manager.etcd;

import dev.quorate.ErrorCode;
import dev.quorate.OperatorException;
import dev.quorate.Remedy;
import dev.quorate.Subcommand;
import dev.quorate.manager.spec.AdoptedSpec;
import dev.quorate.manager.spec.ClusterSpec;
import dev.quorate.manager.spec.ManagedSpec;

/// Builds the error for a request that etcd's authentication denies to Quorate.
///
/// etcd uses the common name of the client certificate as the user name (`server/auth/store.go`,
/// AuthInfoFromTLS). With authentication enabled, snapshots, hashes and membership changes require
/// the `root` role.
public final class AccessDenied {
    private AccessDenied() {}

    /// @param etcdError etcd's error message, including the denied call
    /// @param unchanged a sentence that says what was not changed
    public static OperatorException of(ClusterSpec spec, String etcdError, String unchanged) {
        return switch (spec) {
            case ManagedSpec _ -> of(spec.name(), etcdError, unchanged);
            case AdoptedSpec _ ->
                    ErrorCode.ETCD_DENIED.error(
                            "etcd denied access to cluster \"%s\": %s"
                                    .formatted(spec.name(), etcdError),
                            unchanged,
                            remedy(spec));
        };
    }

    /// Returns the error for a cluster whose certificates Quorate issues.
    public static OperatorException of(String cluster, String etcdError, String unchanged) {
        return ErrorCode.ETCD_DENIED.error(
                "etcd denied access to Quorate's certificate (authentication is enabled in cluster \"%s\"): %s"
                        .formatted(cluster, etcdError),
                unchanged,
                remedy(cluster));
    }

    /// Returns the steps that give Quorate the `root` role.
    public static Remedy remedy(ClusterSpec spec) {
        return switch (spec) {
            case ManagedSpec _ -> remedy(spec.name());
            case AdoptedSpec _ ->
                    Remedy.changeSpec(
                            spec.name(), "set external.auth to a user with the root role");
        };
    }

    /// Returns the remedy for a managed cluster that denies access. A new certificate is for the
    /// user `root`, which etcd requires before it enables authentication.
    public static Remedy remedy(String cluster) {
        return Subcommand.CERTS_RENEW
                .on(cluster)
                .with("--all")
                .comment("gives Quorate a certificate for the user root")
                .then(Remedy.restartDaemon("so that it uses the new certificate"));
    }
}
