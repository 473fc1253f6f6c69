package dev.quorate.manager.release.install;

import dev.quorate.ErrorCode;
import dev.quorate.OperatorException;
import dev.quorate.Remedy;
import dev.quorate.Subcommand;
import dev.quorate.io.Sha256;
import dev.quorate.manager.release.EtcdBinaries;
import dev.quorate.manager.release.EtcdBinary;
import dev.quorate.manager.release.InstalledRelease;
import dev.quorate.manager.release.Machine;
import dev.quorate.manager.release.Platform;
import dev.quorate.manager.release.ReleaseProgress;
import dev.quorate.manager.release.VersionProbe;
import dev.quorate.manager.release.install.SearchPath.Location;
import dev.quorate.manager.spec.value.EtcdVersion;

import org.jspecify.annotations.Nullable;

import java.io.IOException;
import java.nio.file.Path;
import java.time.Clock;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;

/// Finds, installs and lists the etcd releases on a machine.
///
/// The search order is `QUORATE_ETCD_BIN`, the cache, the bundled releases and `PATH`. A missing
/// version is installed from the first source that works: the official archive, a build from Go
/// modules, or Debian's packages. Releases for another platform come only from the cache, the
/// official archive or Go modules.
public final class EtcdReleases {
    private static final String COPIES = "copied";

    private final Machine machine;
    private final Platform platform;
    private final Clock clock;
    private final ReleaseCache cache;
    private final DigestPins pins;
    private final SearchPath searchPath;
    private final VersionProbe probe;
    private final List<BinarySource> sources;

    /// @throws OperatorException if the environment does not specify a usable cache directory
    public EtcdReleases(Machine machine, Clock clock) {
        this(machine, machine.platform(), clock);
    }

    public static EtcdReleases on(Machine machine) {
        return new EtcdReleases(machine, Clock.systemUTC());
    }

    private EtcdReleases(Machine machine, Platform platform, Clock clock) {
        var root = ReleaseCache.rootOf(machine);
        this.machine = machine;
        this.platform = platform;
        this.clock = clock;
        this.cache = new ReleaseCache(root, machine, platform, clock);
        this.pins = new DigestPins(root, clock);
        this.searchPath = new SearchPath(machine);
        this.probe = new VersionProbe(machine, platform);
        var official = new OfficialArchive(machine, platform);
        var go = new GoModules(machine, platform);
        this.sources = List.of(official, go);
    }

    /// Returns the releases for the platform of a server.
    public EtcdReleases forPlatform(Platform other) {
        return new EtcdReleases(machine, other, clock);
    }

    /// Finds or installs a version for the platform of a server.
    ///
    /// @throws OperatorException if no source provides it; the message lists each source's error
    public EtcdBinaries obtain(EtcdVersion version, Platform other, ReleaseProgress progress)
            throws IOException, InterruptedException {
        return forPlatform(other).obtain(version, progress);
    }

    private boolean crossPlatform() {
        return !platform.equals(machine.platform());
    }

    private Remedy installCommand(EtcdVersion version) {
        Remedy install = Subcommand.ETCD_INSTALL.with(version);
        return crossPlatform() ? install.with("--platform", platform) : install;
    }

    /// Searches this machine only. Binaries outside the cache are pinned when first found.
    public Optional<EtcdBinaries> find(EtcdVersion version)
            throws IOException, InterruptedException {
        return search(version, new ArrayList<>());
    }

    /// Finds a version, or installs it.
    ///
    /// @throws OperatorException if no source provides it; the message lists each source's error
    public EtcdBinaries obtain(EtcdVersion version, ReleaseProgress progress)
            throws IOException, InterruptedException {
        var reasons = new ArrayList<String>();
        var found = search(version, reasons);
        if (found.isPresent()) {
            return found.get();
        }
        refuseKnownBad(version);
        return fetch(version, false, progress, reasons);
    }

    /// Installs a version in the cache, replacing cached binaries that were modified. Installs
    /// nothing if `QUORATE_ETCD_BIN` provides the version, because that takes precedence over the
    /// cache.
    ///
    /// @throws OperatorException if no source provides it, or the configured binaries have changed
    public EtcdBinaries install(EtcdVersion version, ReleaseProgress progress)
            throws IOException, InterruptedException {
        refuseKnownBad(version);
        var reasons = new ArrayList<String>();
        var configured = firstOf(searchPath.configured(version), version, reasons);
        if (configured.isPresent()) {
            configured.get().verify();
            return configured.get();
        }
        return fetch(version, true, progress, reasons);
    }

    /// Installs a version from a local release archive or directory. Importing a directory also
    /// pins its current content for use in place.
    ///
    /// @param sha256 the expected digest of the archive, or of etcd in the directory; null skips
    ///   the check
    /// @throws OperatorException if the source is missing, or has the wrong version or digest
    public EtcdBinaries importFrom(
            EtcdVersion version, Path from, @Nullable String sha256, ReleaseProgress progress)
            throws IOException, InterruptedException {
        refuseKnownBad(version);
        var source = new ImportedRelease(from.toAbsolutePath().normalize(), digest(sha256));
        var reasons = new ArrayList<String>();
        var imported =
                cache.replace(version, source, progress, reasons)
                        .orElseThrow(() -> invalidImport(version, from, reasons));
        var holder = source.binaryDirectory(version);
        if (holder.isPresent()) {
            var etcd = holder.get().resolve(EtcdBinary.ETCD.fileName()).toRealPath();
            pins.renew(etcd, version, imported.digests());
        }
        return imported;
    }

    /// Returns the newest release on this machine that has the minor version of `wanted`,
    /// preferring `wanted` itself.
    public Optional<EtcdBinaries> findMinor(EtcdVersion wanted)
            throws IOException, InterruptedException {
        var exact = find(wanted);
        if (exact.isPresent()) {
            return exact;
        }
        var versions =
                list().stream()
                        .map(InstalledRelease::version)
                        .filter(other -> other.sameLineAs(wanted) && other.runnable().equals(other))
                        .sorted(Comparator.reverseOrder())
                        .toList();
        return findFirst(versions);
    }

    /// Returns a release on this machine that can run a new cluster: the default version, or else
    /// the newest.
    public Optional<EtcdBinaries> findAny() throws IOException, InterruptedException {
        var preferred = find(EtcdVersion.DEFAULT);
        if (preferred.isPresent()) {
            return preferred;
        }
        var versions =
                list().stream()
                        .filter(release -> release.pinned() != InstalledRelease.Pinned.CHANGED)
                        .map(InstalledRelease::version)
                        .filter(version -> version.supported() && version.dataLossBug().isEmpty())
                        .sorted(Comparator.reverseOrder())
                        .toList();
        return findFirst(versions);
    }

    /// Returns the first of these releases that is complete, and not, for example, an etcd without
    /// its tools.
    private Optional<EtcdBinaries> findFirst(List<EtcdVersion> versions)
            throws IOException, InterruptedException {
        for (var version : versions) {
            var found = find(version);
            if (found.isPresent()) {
                return found;
            }
        }
        return Optional.empty();
    }

    /// Copies programs from a member's host into a directory, and returns their origin.
    public interface Copier {
        String copy(List<String> names, Path target) throws IOException, InterruptedException;
    }

    /// Pins binaries from a member of a cluster, without running them. They are kept apart, so that
    /// no search for a release finds them. Defective versions are accepted, because they serve no
    /// clients.
    ///
    /// @throws IOException if they cannot be copied, or are not this version for this platform
    public EtcdBinaries importCopy(String clusterUid, EtcdVersion version, Copier copier)
            throws IOException, InterruptedException {
        var reasons = new ArrayList<String>();
        return copies(clusterUid)
                .replace(version, new CopiedRelease(copier), ReleaseProgress.SILENT, reasons)
                .orElseThrow(() -> new IOException(String.join("; ", reasons)));
    }

    /// Returns the newest binaries of a minor version that were copied from a cluster.
    public Optional<EtcdBinaries> findCopy(String clusterUid, String minor) throws IOException {
        return copies(clusterUid).all().reversed().stream()
                .filter(copy -> copy.version().line().equals(minor))
                .findFirst();
    }

    /// Like [#findCopy], if binaries were copied from exactly one cluster.
    public Optional<EtcdBinaries> findOnlyCopy(String minor) throws IOException {
        var clusters = cache.root().resolve(COPIES).toFile().list();
        return clusters != null && clusters.length == 1
                ? findCopy(clusters[0], minor)
                : Optional.empty();
    }

    private ReleaseCache copies(String clusterUid) {
        return new ReleaseCache(
                cache.root().resolve(COPIES).resolve(clusterUid), machine, platform, clock);
    }

    /// Lists the releases in search order.
    public List<InstalledRelease> list() throws IOException, InterruptedException {
        return new ReleaseLister(cache, searchPath, pins, probe).read();
    }

    private Optional<EtcdBinaries> search(EtcdVersion version, List<String> reasons)
            throws IOException, InterruptedException {
        var configured = firstOf(searchPath.configured(version), version, reasons);
        if (configured.isPresent()) {
            return configured;
        }
        reasons.add(
                machine.variable(SearchPath.CONFIGURED)
                        .map(value ->
                                "%s: no etcd %s in %s"
                                        .formatted(SearchPath.CONFIGURED, version, value))
                        .orElse(SearchPath.CONFIGURED + ": not set"));
        var cached = cache.find(version);
        if (cached.isPresent()) {
            return cached;
        }
        reasons.add("cache: no etcd %s in %s".formatted(version, cache.versions()));
        var bundled = firstOf(searchPath.bundled(version), version, reasons);
        if (bundled.isPresent()) {
            return bundled;
        }
        var onPath = firstOf(searchPath.onPath(), version, reasons);
        if (onPath.isEmpty()) {
            reasons.add("PATH: no etcd " + version);
        }
        return onPath;
    }

    private Optional<EtcdBinaries> firstOf(
            List<Location> candidates, EtcdVersion version, List<String> reasons)
            throws IOException, InterruptedException {
        if (crossPlatform()) {
            return Optional.empty();
        }
        for (var place : candidates) {
            var realPath = place.etcd().toRealPath();
            var digests = pins.of(realPath, version);
            if (digests.isEmpty()) {
                var problem = probe.problem(place.directory(), version);
                if (problem.isPresent()) {
                    reasons.add(place.variable() + ": " + problem.get());
                    continue;
                }
                var found = ReleaseCache.digests(place.directory(), EtcdBinary.of(version));
                digests = Optional.of(pins.pin(realPath, version, found));
            }
            return Optional.of(
                    new EtcdBinaries(
                            version,
                            place.directory(),
                            place.origin(),
                            place.variable(),
                            digests.get()));
        }
        return Optional.empty();
    }

    /// @param explicit whether the user has asked for the installation. Only then may apt run.
    private EtcdBinaries fetch(
            EtcdVersion version, boolean explicit, ReleaseProgress progress, List<String> reasons)
            throws IOException, InterruptedException {
        var from = new ArrayList<>(sources);
        var debian = !crossPlatform() && !machine.container();
        if (explicit && debian) {
            from.add(new DebianPackages(machine));
        }
        var installed = cache.install(version, from, progress, reasons);
        if (!explicit && debian) {
            reasons.add("Debian packages: tried only by `%s`".formatted(installCommand(version)));
        }
        return installed.orElseThrow(() -> notFound(version, reasons));
    }

    private static void refuseKnownBad(EtcdVersion version) {
        version.dataLossBug()
                .ifPresent(reason -> {
                    throw ErrorCode.UNSUPPORTED_VERSION.error(
                            "cannot install etcd %s: %s".formatted(version, reason),
                            "Nothing was installed or changed.",
                            Subcommand.ETCD_INSTALL
                                    .with(version.pinnedPatch())
                                    .comment("another newer version")
                                    .asAlternative());
                });
    }

    private OperatorException notFound(EtcdVersion version, List<String> reasons) {

        return ErrorCode.ETCD_NOT_FOUND.error(
                "cannot find or install etcd %s for %s:%n  %s"
                        .formatted(version, platform, String.join("%n  ".formatted(), reasons)),
                "Nothing was installed or changed.",
                Remedy.check(
                                "download %s on another machine and copy it here"
                                        .formatted(OfficialArchive.archiveName(version, platform)))
                        .then(installCommand(version).with("--from", "FILE"))
                        .then(
                                Remedy.NONE.inContainer(
                                        Remedy.check(
                                                "to keep it after a restart, build the image with -Dimage.etcd=%s, or mount the binaries and set QUORATE_ETCD_BIN"
                                                        .formatted(version)))));
    }

    private OperatorException invalidImport(EtcdVersion version, Path from, List<String> reasons) {
        return ErrorCode.USAGE.error(
                "cannot import %s as etcd %s for %s: %s"
                        .formatted(from, version, platform, String.join("; ", reasons)),
                "Nothing was installed or changed.",
                installCommand(version)
                        .with("--from", "PATH")
                        .comment(
                                "the release archive of that version, or a directory with "
                                        + String.join(
                                                ", ",
                                                EtcdBinary.of(version).stream()
                                                        .map(EtcdBinary::fileName)
                                                        .toList())));
    }

    private static @Nullable Sha256 digest(@Nullable String text) {
        try {
            return text == null ? null : Sha256.parse(text);
        } catch (IllegalArgumentException e) {
            throw ErrorCode.USAGE.error(
                    "--sha256: " + e.getMessage(),
                    "Nothing was installed or changed.",
                    Remedy.check("copy the digest from the release's SHA256SUMS file"),
                    e);
        }
    }
}
