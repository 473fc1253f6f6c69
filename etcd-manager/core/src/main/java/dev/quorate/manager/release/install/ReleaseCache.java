package dev.quorate.manager.release.install;

import dev.quorate.ErrorCode;
import dev.quorate.ErrorText;
import dev.quorate.Remedy;
import dev.quorate.io.DiskReserve;
import dev.quorate.io.DurableFiles;
import dev.quorate.io.FileLock;
import dev.quorate.io.Sha256;
import dev.quorate.manager.release.EtcdBinaries;
import dev.quorate.manager.release.EtcdBinary;
import dev.quorate.manager.release.Machine;
import dev.quorate.manager.release.Platform;
import dev.quorate.manager.release.ReleaseProgress;
import dev.quorate.manager.release.ReleaseRecord;
import dev.quorate.manager.release.VersionProbe;
import dev.quorate.manager.release.install.BinarySource.Workspace;
import dev.quorate.manager.spec.value.EtcdVersion;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Clock;
import java.time.Duration;
import java.util.Collection;
import java.util.Comparator;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;

/// The directory of installed releases. `etcd/VERSION/OS-ARCH/` contains the binaries and
/// `release.json`. Installation is atomic.
final class ReleaseCache {
    /// The prefix of the working directory of an unfinished installation.
    private static final String PARTIAL = ".partial-";

    private static final Duration LOCK_LIMIT = Duration.ofMinutes(45);

    private final Path root;
    private final Platform platform;
    private final VersionProbe probe;
    private final Clock clock;

    ReleaseCache(Path root, Machine machine, Platform platform, Clock clock) {
        this.root = root;
        this.platform = platform;
        this.probe = new VersionProbe(machine, platform);
        this.clock = clock;
        DiskReserve.register(root, "QUORATE_CACHE");
    }

    /// Returns the current user's cache directory.
    static Path rootOf(Machine machine) {
        var chosen = machine.directories("QUORATE_CACHE");
        if (machine.variable("QUORATE_CACHE").isPresent()) {
            if (chosen.size() != 1) {
                throw ErrorCode.CONFIG_INVALID.error(
                        "QUORATE_CACHE is '%s', which is not a single absolute path"
                                .formatted(machine.variable("QUORATE_CACHE").orElseThrow()),
                        "Nothing was installed or changed.",
                        Remedy.check(
                                "set QUORATE_CACHE to a directory such as /var/cache/quorate"));
            }
            return chosen.getFirst();
        }
        var xdg = machine.directories("XDG_CACHE_HOME").stream().findFirst();
        var home = machine.directories("HOME").stream().findFirst().map(h -> h.resolve(".cache"));
        return xdg.or(() -> home)
                .map(caches -> caches.resolve("quorate"))
                .or(() -> Optional.of(Path.of("/var/cache/quorate")).filter(p -> machine.root()))
                .orElseThrow(() ->
                        ErrorCode.CONFIG_INVALID.error(
                                "cannot determine the cache directory for etcd binaries: HOME is"
                                        + " not set",
                                "Nothing was installed or changed.",
                                Remedy.check("set QUORATE_CACHE to a writable directory")));
    }

    Path root() {
        return root;
    }

    Path versions() {
        return root.resolve("etcd");
    }

    Optional<EtcdBinaries> find(EtcdVersion version) {
        return ReleaseRecord.in(directoryOf(version), version, platform);
    }

    /// Lists the installed releases in version order.
    List<EtcdBinaries> all() throws IOException {
        if (!Files.isDirectory(versions())) {
            return List.of();
        }
        try (Stream<Path> children = Files.list(versions())) {
            return children.flatMap(
                            child -> EtcdVersion.reported(child.getFileName().toString()).stream())
                    .flatMap(version -> find(version).stream())
                    .sorted(Comparator.comparing(EtcdBinaries::version))
                    .toList();
        }
    }

    /// Installs a version from the first source that provides it, unless it is already installed
    /// and unmodified.
    ///
    /// @param reasons receives the error of each source that failed
    Optional<EtcdBinaries> install(
            EtcdVersion version,
            List<BinarySource> sources,
            ReleaseProgress progress,
            List<String> reasons)
            throws IOException, InterruptedException {
        try (var _ = lock(version, progress)) {
            var installed = find(version).filter(ReleaseCache::unchanged);
            return installed.isPresent() ? installed : fill(version, sources, progress, reasons);
        }
    }

    /// Installs a version from one source, replacing any installed binaries.
    Optional<EtcdBinaries> replace(
            EtcdVersion version,
            BinarySource source,
            ReleaseProgress progress,
            List<String> reasons)
            throws IOException, InterruptedException {
        try (var _ = lock(version, progress)) {
            return fill(version, List.of(source), progress, reasons);
        }
    }

    private Path versionDirectory(EtcdVersion version) {
        return versions().resolve(version.toString());
    }

    private Path directoryOf(EtcdVersion version) {
        return versionDirectory(version).resolve(platform.toString());
    }

    private FileLock lock(EtcdVersion version, ReleaseProgress progress)
            throws IOException, InterruptedException {
        var directory = prepare(versionDirectory(version));
        return FileLock.acquire(
                directory.resolve("." + platform + ".lock"),
                LOCK_LIMIT,
                () -> progress.phase("Waiting for another installation of etcd " + version));
    }

    /// Creates a directory in the cache.
    ///
    /// @throws OperatorException if this user cannot write to it
    static Path prepare(Path directory) {
        IOException cause = null;
        try {
            DurableFiles.directory(directory);
        } catch (IOException e) {
            cause = e;
        }
        if (cause != null || !Files.isWritable(directory)) {
            throw ErrorCode.BINARY_UNUSABLE.error(
                    "cannot write to the cache directory %s%s"
                            .formatted(directory, cause == null ? "" : ": " + ErrorText.of(cause)),
                    "Nothing was installed or changed.",
                    Remedy.check("set QUORATE_CACHE to a writable directory"),
                    cause);
        }
        return directory;
    }

    private Optional<EtcdBinaries> fill(
            EtcdVersion version,
            List<BinarySource> sources,
            ReleaseProgress progress,
            List<String> reasons)
            throws IOException, InterruptedException {
        var target = directoryOf(version);
        // This process holds the lock for this version and platform, so a partial directory is a
        // leftover.
        var partial = target.resolveSibling(PARTIAL + platform);
        DurableFiles.deleteTree(partial);
        requireExecutable(partial);
        for (var source : sources) {
            try {
                var workspace =
                        new Workspace(
                                DurableFiles.directory(partial.resolve("release")),
                                DurableFiles.directory(partial.resolve("scratch")));
                var filled = fetch(source, version, workspace, progress, reasons);
                if (filled.isPresent()) {
                    if (!installed(filled.get())) {
                        publish(filled.get(), target, partial);
                    }
                    return find(version);
                }
            } finally {
                DurableFiles.deleteTree(partial);
            }
        }
        return Optional.empty();
    }

    /// Refuses a `noexec` file system before anything is downloaded or built.
    private void requireExecutable(Path probeFile) throws IOException {
        Files.createFile(
                probeFile,
                PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString("rwx------")));
        var executable = Files.isExecutable(probeFile);
        Files.delete(probeFile);
        if (!executable) {
            throw EtcdBinaries.notExecutable(root);
        }
    }

    private Optional<EtcdBinaries> fetch(
            BinarySource source,
            EtcdVersion version,
            Workspace workspace,
            ReleaseProgress progress,
            List<String> reasons)
            throws InterruptedException {
        try {
            var detail = source.fetch(version, workspace, progress);
            var problem = probe.problem(workspace.release(), version, source.origin());
            if (problem.isEmpty()) {
                return Optional.of(
                        new EtcdBinaries(
                                version,
                                workspace.release(),
                                source.origin(),
                                detail,
                                digests(
                                        workspace.release(),
                                        EtcdBinary.of(version, source.origin()))));
            }
            reasons.add(
                    source.title()
                            + ": "
                            + problem.get()
                                    .text()
                                    .replace(workspace.release() + "/", "")
                                    .replace(workspace.release().toString(), "the release"));
        } catch (IOException e) {
            reasons.add(source.title() + ": " + ErrorText.of(e));
        }
        return Optional.empty();
    }

    private boolean installed(EtcdBinaries filled) {
        return find(filled.version())
                .filter(there -> there.digests().equals(filled.digests()))
                .filter(ReleaseCache::unchanged)
                .isPresent();
    }

    private void publish(EtcdBinaries filled, Path target, Path partial) throws IOException {
        for (var binary : filled.digests().keySet()) {
            DurableFiles.sync(filled.directory().resolve(binary.fileName()));
        }
        ReleaseRecord.file(filled.directory())
                .write(ReleaseRecord.of(filled, platform, clock.instant()));
        if (Files.exists(target)) {
            DurableFiles.rename(target, partial.resolve("replaced"));
        }
        DurableFiles.rename(filled.directory(), target);
    }

    static Map<EtcdBinary, Sha256> digests(Path directory, Collection<EtcdBinary> binaries)
            throws IOException {
        var digests = new EnumMap<EtcdBinary, Sha256>(EtcdBinary.class);
        for (var binary : binaries) {
            digests.put(binary, Sha256.of(directory.resolve(binary.fileName())));
        }
        return digests;
    }

    private static boolean unchanged(EtcdBinaries binaries) {
        try {
            return digests(binaries.directory(), binaries.digests().keySet())
                    .equals(binaries.digests());
        } catch (IOException e) {
            return false;
        }
    }
}
