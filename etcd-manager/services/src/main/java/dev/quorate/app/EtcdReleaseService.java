package dev.quorate.app;

import dev.quorate.manager.release.EtcdBinaries;
import dev.quorate.manager.release.InstalledRelease;
import dev.quorate.manager.release.Machine;
import dev.quorate.manager.release.Platform;
import dev.quorate.manager.release.install.EtcdReleases;
import dev.quorate.manager.spec.value.EtcdVersion;

import org.jspecify.annotations.Nullable;

import java.io.IOException;
import java.nio.file.Path;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/// Lists and installs the etcd releases on this machine.
public final class EtcdReleaseService {
    private final Machine machine;

    public EtcdReleaseService(Machine machine) {
        this.machine = machine;
    }

    /// An etcd release that is available on this machine.
    ///
    /// @param sha256 the digest of the `etcd` binary
    public record Release(
            String version,
            String source,
            String detail,
            String directory,
            String sha256,
            InstalledRelease.Pinned pinned) {}

    /// The result of an installation.
    ///
    /// @param sha256 the digest of each binary, by file name
    public record Installed(
            String version,
            String source,
            String detail,
            String directory,
            Map<String, String> sha256) {}

    /// Returns the releases in search order.
    public List<Release> list() throws IOException, InterruptedException {
        return EtcdReleases.on(machine).list().stream()
                .map(release ->
                        new Release(
                                release.version().toString(),
                                release.origin().label(),
                                release.detail(),
                                release.directory().toString(),
                                release.digest().toString(),
                                release.pinned()))
                .toList();
    }

    /// Installs a release into the cache.
    ///
    /// @param from an archive or directory to import, or null to download the release
    /// @param sha256 the expected digest of the import, or null
    public Installed install(
            EtcdVersion version,
            Platform platform,
            @Nullable Path from,
            @Nullable String sha256,
            ProgressListener listener)
            throws IOException, InterruptedException {
        try (var progress = new InstallProgress(listener)) {
            var releases = EtcdReleases.on(machine).forPlatform(platform);
            return installed(
                    from == null
                            ? releases.install(version, progress)
                            : releases.importFrom(version, from, sha256, progress));
        }
    }

    public static Installed installed(EtcdBinaries binaries) {
        var digests = new LinkedHashMap<String, String>();
        binaries.digests()
                .forEach((binary, digest) -> digests.put(binary.fileName(), digest.toString()));
        return new Installed(
                binaries.version().toString(),
                binaries.origin().label(),
                binaries.detail(),
                binaries.directory().toString(),
                digests);
    }
}
