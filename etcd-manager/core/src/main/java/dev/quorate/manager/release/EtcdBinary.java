package dev.quorate.manager.release;

import dev.quorate.manager.spec.value.EtcdVersion;

import java.util.Arrays;
import java.util.List;
import java.util.Optional;

/// The programs in an etcd release.
public enum EtcdBinary {
    ETCD("etcd", "--version", "etcd Version: "),
    ETCDCTL("etcdctl", "version", "etcdctl version: "),
    /// Since 3.5.
    ETCDUTL("etcdutl", "version", "etcdutl version: ");

    private final String fileName;
    private final String versionArgument;
    private final String versionLabel;

    EtcdBinary(String fileName, String versionArgument, String versionLabel) {
        this.fileName = fileName;
        this.versionArgument = versionArgument;
        this.versionLabel = versionLabel;
    }

    public String fileName() {
        return fileName;
    }

    String versionArgument() {
        return versionArgument;
    }

    /// Parses the output of this program's version command.
    public Optional<EtcdVersion> versionIn(String output) {
        return output.lines()
                .filter(line -> line.startsWith(versionLabel))
                .findFirst()
                .flatMap(line ->
                        EtcdVersion.reported(line.substring(versionLabel.length()).strip()));
    }

    /// Returns the binaries that a release of this version must include.
    public static List<EtcdBinary> of(EtcdVersion version) {
        return version.restoresWithEtcdutl() ? List.of(values()) : List.of(ETCD, ETCDCTL);
    }

    /// Returns the binaries that a source must provide. A member's container may have no `etcdutl`,
    /// so a copy includes it only if `etcdctl` cannot restore snapshots.
    public static List<EtcdBinary> of(EtcdVersion version, ReleaseOrigin origin) {
        if (origin == ReleaseOrigin.COPIED && version.etcdctlRestores()) {
            return List.of(ETCD, ETCDCTL);
        }
        return of(version);
    }

    public static Optional<EtcdBinary> named(String fileName) {
        return Arrays.stream(values()).filter(b -> b.fileName.equals(fileName)).findFirst();
    }
}
