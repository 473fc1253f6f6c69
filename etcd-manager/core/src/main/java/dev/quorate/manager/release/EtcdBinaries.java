package dev.quorate.manager.release;

import dev.quorate.ErrorCode;
import dev.quorate.OperatorException;
import dev.quorate.Remedy;
import dev.quorate.Subcommand;
import dev.quorate.io.Sha256;
import dev.quorate.manager.spec.value.EtcdVersion;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.Collections;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;

/// The binaries of one etcd version, in one directory, with the digests that were pinned on first
/// use.
///
/// @param directory the absolute path of the directory
/// @param origin the kind of source
/// @param detail the exact source, such as a URL or file
/// @param digests the pinned digest of each binary of this version
public record EtcdBinaries(
        EtcdVersion version,
        Path directory,
        ReleaseOrigin origin,
        String detail,
        Map<EtcdBinary, Sha256> digests) {
    public EtcdBinaries {
        digests = Collections.unmodifiableMap(new EnumMap<>(digests));
        if (!digests.keySet().containsAll(EtcdBinary.of(version, origin))) {
            throw new IllegalArgumentException(
                    "etcd %s requires digests for %s, but has them only for %s"
                            .formatted(version, EtcdBinary.of(version, origin), digests.keySet()));
        }
    }

    public Path etcd() {
        return directory.resolve(EtcdBinary.ETCD.fileName());
    }

    public Path etcdctl() {
        return directory.resolve(EtcdBinary.ETCDCTL.fileName());
    }

    /// Returns the program that restores snapshots: etcdutl if there is one, or else etcdctl.
    public EtcdBinary restoreTool() {
        return digests.containsKey(EtcdBinary.ETCDUTL) ? EtcdBinary.ETCDUTL : EtcdBinary.ETCDCTL;
    }

    /// Returns the pinned digest of a binary.
    ///
    /// @throws IllegalArgumentException if this version does not include the binary
    public Sha256 digest(EtcdBinary binary) {
        var pinned = digests.get(binary);
        if (pinned == null) {
            throw new IllegalArgumentException("etcd " + version + " has no " + binary.fileName());
        }
        return pinned;
    }

    /// Checks a binary against its pinned digest and returns its path. Call this before every
    /// start.
    ///
    /// @throws OperatorException if the binary is missing or has changed
    public Path verified(EtcdBinary binary) throws IOException {
        var file = directory.resolve(binary.fileName());
        var pinned = digest(binary);
        Sha256 found;
        try {
            found = Sha256.of(file);
        } catch (NoSuchFileException e) {
            throw ErrorCode.ETCD_NOT_FOUND.error(
                    "%s (etcd %s) no longer exists".formatted(file, version),
                    "Nothing was started.",
                    remedy(),
                    e);
        }
        if (!found.equals(pinned)) {
            throw ErrorCode.CHECKSUM_MISMATCH.error(
                    "%s (etcd %s) has changed since it was first used: expected SHA-256 %s, found %s"
                            .formatted(file, version, pinned, found),
                    "The binary was not started.",
                    remedy());
        }
        if (!Files.isExecutable(file)) {
            throw notExecutable(file);
        }
        return file;
    }

    /// Returns the error for a binary, or a directory for binaries, that the system refuses to run.
    public static OperatorException notExecutable(Path path) {
        return ErrorCode.BINARY_UNUSABLE.error(
                "cannot run etcd from %s: permission denied; the file system may be mounted noexec"
                        .formatted(path),
                "Nothing was installed or started.",
                Remedy.check("set QUORATE_CACHE or QUORATE_ETCD_BIN to another file system"));
    }

    /// Checks all binaries.
    ///
    /// @throws OperatorException if one is missing or has changed
    public void verify() throws IOException {
        for (var binary : digests.keySet()) {
            verified(binary);
        }
    }

    /// Returns `--platform` and its value if these binaries are for another platform. A directory
    /// in the cache is named after its platform.
    private List<String> platformOption() {
        return Platform.SERVERS.stream()
                .filter(other ->
                        directory.endsWith(other.toString())
                                && !other.equals(Machine.current().platform()))
                .map(other -> List.of("--platform", other.toString()))
                .findFirst()
                .orElse(List.of());
    }

    private Remedy remedy() {
        return switch (origin) {
            case CONFIGURED ->
                    Subcommand.ETCD_INSTALL
                            .with(version, "--from", directory)
                            .comment("if the change was intended")
                            .then(
                                    Remedy.check(
                                            "otherwise remove %s from QUORATE_ETCD_BIN, then run:"
                                                    .formatted(directory)))
                            .then(Subcommand.ETCD_INSTALL.with(version));
            case BUNDLED, ON_PATH ->
                    Subcommand.ETCD_INSTALL
                            .with(version)
                            .then(
                                    Subcommand.ETCD_INSTALL
                                            .with(version, "--from", directory)
                                            .comment("instead, if the change was intended"));
            case COPIED ->
                    Subcommand.ETCD_INSTALL
                            .on("NAME")
                            .with("--from-cluster")
                            .comment("copies the binaries again");
            case OFFICIAL, GO_MODULES, DEBIAN, IMPORTED ->
                    Subcommand.ETCD_INSTALL
                            .with(version)
                            .withAll(platformOption())
                            .comment("reinstalls the binaries");
        };
    }
}
