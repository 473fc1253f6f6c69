package dev.quorate.manager.release;

import java.util.Arrays;
import java.util.Optional;

/// The source of a release's binaries.
public enum ReleaseOrigin {
    /// A directory in `QUORATE_ETCD_BIN`.
    CONFIGURED("configured"),
    /// Installed beside Quorate, by its image or its package `quorate-etcd`.
    BUNDLED("bundled"),
    /// A directory in `PATH`.
    ON_PATH("path"),
    /// The official release archive, checked against its SHA256SUMS.
    OFFICIAL("official"),
    /// Built locally from etcd's Go modules.
    GO_MODULES("go-modules"),
    /// Unpacked from Debian's packages.
    DEBIAN("debian"),
    /// Imported by the operator from an archive or directory.
    IMPORTED("imported"),
    /// Copied from a member of an adopted cluster, and trusted no more than its host.
    COPIED("copied");

    private final String label;

    ReleaseOrigin(String label) {
        this.label = label;
    }

    /// Returns the stable name used in stored records and JSON output.
    public String label() {
        return label;
    }

    static Optional<ReleaseOrigin> fromLabel(String label) {
        return Arrays.stream(values()).filter(o -> o.label.equals(label)).findFirst();
    }
}
