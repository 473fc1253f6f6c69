package dev.quorate.restore.install;

import dev.quorate.ErrorCode;
import dev.quorate.Failure;
import dev.quorate.OperatorException;
import dev.quorate.Remedy;
import dev.quorate.manager.spec.value.EtcdVersion;

/// Checks that a backup is restored into the same etcd minor version or the next one.
public final class VersionCompatibility {
    private VersionCompatibility() {}

    /// @throws OperatorException [Failure#REFUSED] if the target version cannot read the backup
    public static void check(EtcdVersion taken, EtcdVersion target) {
        if (target.canStartOnDataFrom(taken)) {
            return;
        }
        throw ErrorCode.UNSUPPORTED_VERSION.error(
                "cannot restore a backup of etcd %s into etcd %s".formatted(taken, target),
                Remedy.check(
                        "pass --etcd-version %s, or set that version in the spec"
                                .formatted(taken.runnable())));
    }
}
