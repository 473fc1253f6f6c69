package dev.quorate.manager.release.install;

import dev.quorate.ErrorCode;
import dev.quorate.Remedy;
import dev.quorate.io.DiskReserve;
import dev.quorate.io.Sha256;
import dev.quorate.manager.release.EtcdBinary;
import dev.quorate.manager.release.ReleaseOrigin;
import dev.quorate.manager.release.ReleaseProgress;
import dev.quorate.manager.spec.value.EtcdVersion;

import org.jspecify.annotations.Nullable;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.Optional;

/// Imports binaries from a release archive or directory that the operator provides.
final class ImportedRelease implements BinarySource {
    private final Path from;
    private final @Nullable Sha256 expected;

    /// @param expected the digest of the archive, or of etcd if `from` is a directory; null skips
    ///   the check
    ImportedRelease(Path from, @Nullable Sha256 expected) {
        this.from = from;
        this.expected = expected;
    }

    @Override
    public ReleaseOrigin origin() {
        return ReleaseOrigin.IMPORTED;
    }

    @Override
    public String title() {
        return "import";
    }

    @Override
    public String fetch(EtcdVersion version, Workspace workspace, ReleaseProgress progress)
            throws IOException {
        if (Files.isDirectory(from)) {
            return copy(version, workspace.release(), progress);
        }
        if (!Files.isRegularFile(from)) {
            throw ErrorCode.FILE_NOT_FOUND.error(
                    "%s is not a file or directory".formatted(from),
                    "Nothing was installed or changed.",
                    Remedy.check(
                            "set --from to the release archive (.tar.gz) or to the directory that"
                                    + " contains etcd"));
        }
        // Copy first, so that the file cannot change between the check and unpacking.
        progress.phase("Reading " + from);
        var archive = workspace.scratch().resolve("archive.tar.gz");
        DiskReserve.copy(from, archive);
        var found = check(archive, from);
        progress.phase("Unpacking " + from);
        ArchiveUnpacker.unpack(archive, workspace.release());
        return from + " sha256:" + found;
    }

    private String copy(EtcdVersion version, Path release, ReleaseProgress progress)
            throws IOException {
        progress.phase("Copying from " + from);
        var directory = binaryDirectory(version).orElse(from);
        for (var binary : EtcdBinary.of(version)) {
            var source = directory.resolve(binary.fileName());
            var target = release.resolve(binary.fileName());
            if (Files.isRegularFile(source)) {
                DiskReserve.copy(source, target);
                Files.setPosixFilePermissions(target, PosixFilePermissions.fromString("rwxr-xr-x"));
            }
        }
        var etcd = release.resolve(EtcdBinary.ETCD.fileName());
        if (Files.exists(etcd)) {
            check(etcd, directory.resolve(EtcdBinary.ETCD.fileName()));
        }
        return directory.toString();
    }

    /// Returns the directory that contains etcd: the given one, or its subdirectory named after the
    /// version.
    Optional<Path> binaryDirectory(EtcdVersion version) {
        return SearchPath.binaryDirectories(from, version).findFirst();
    }

    private Sha256 check(Path copy, Path original) throws IOException {
        var found = Sha256.of(copy);
        if (expected != null && !found.equals(expected)) {
            throw ErrorCode.CHECKSUM_MISMATCH.error(
                    "checksum mismatch: %s has SHA-256 %s, but --sha256 is %s"
                            .formatted(original, found, expected),
                    "The file was not unpacked or run. Nothing was installed or changed.",
                    Remedy.check("download the file again, or correct --sha256"));
        }
        return found;
    }
}
