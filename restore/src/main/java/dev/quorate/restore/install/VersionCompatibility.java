package dev.quorate.restore.install;

import dev.quorate.ErrorCode;
import dev.quorate.Failure;
import dev.quorate.OperatorException;
import dev.quorate.manager.spec.value.EtcdVersion;

/// A backup goes back to the minor version that it was taken from, or to the next.
public final class VersionCompatibility {
    private VersionCompatibility() {}

    /// @throws OperatorException [Failure#REFUSED] when the version cannot take the backup
    public static void check(EtcdVersion taken, EtcdVersion target) {
        if (target.takesDataOf(taken)) {
            return;
        }
        throw new OperatorException(
                Failure.REFUSED,
                ErrorCode.VERSION_SKEW,
                "a backup of etcd %s cannot be restored into etcd %s".formatted(taken, target),
                "Nothing was changed.",
                "restore into %d.%d or %d.%d: --etcd-version %s, or that version in the file of -f"
                        .formatted(
                                taken.major(),
                                taken.minor(),
                                taken.major(),
                                taken.minor() + 1,
                                taken));
    }
}
