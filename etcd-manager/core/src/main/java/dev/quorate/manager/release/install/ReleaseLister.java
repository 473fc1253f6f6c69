package dev.quorate.manager.release.install;

import dev.quorate.io.Sha256;
import dev.quorate.manager.release.EtcdBinary;
import dev.quorate.manager.release.InstalledRelease;
import dev.quorate.manager.release.InstalledRelease.Pinned;
import dev.quorate.manager.release.VersionProbe;
import dev.quorate.manager.release.install.SearchPath.Location;

import java.io.IOException;
import java.nio.file.Files;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;

/// Lists the releases on this machine: configured directories, cache, bundled releases, `PATH`.
final class ReleaseLister {
    private final ReleaseCache cache;
    private final SearchPath searchPath;
    private final DigestPins pins;
    private final VersionProbe probe;

    ReleaseLister(ReleaseCache cache, SearchPath searchPath, DigestPins pins, VersionProbe probe) {
        this.cache = cache;
        this.searchPath = searchPath;
        this.pins = pins;
        this.probe = probe;
    }

    List<InstalledRelease> read() throws IOException, InterruptedException {
        var seen = BinaryInfoCache.load(cache.root());
        var releases = new ArrayList<InstalledRelease>();
        for (var place : searchPath.configured()) {
            outside(place, seen).ifPresent(releases::add);
        }
        for (var binaries : cache.all()) {
            if (Files.isRegularFile(binaries.etcd())) {
                var now = seen.file(binaries.etcd(), binaries::version);
                releases.add(
                        new InstalledRelease(
                                binaries.version(),
                                binaries.origin(),
                                binaries.detail(),
                                binaries.directory(),
                                now.digest(),
                                compare(now.digest(), Optional.of(binaries.digests()))));
            }
        }
        for (var place :
                Stream.concat(searchPath.bundled().stream(), searchPath.onPath().stream())
                        .toList()) {
            outside(place, seen).ifPresent(releases::add);
        }
        seen.save();
        return List.copyOf(releases);
    }

    private Optional<InstalledRelease> outside(Location place, BinaryInfoCache seen)
            throws IOException, InterruptedException {
        try {
            var realPath = place.etcd().toRealPath();
            var now = seen.file(realPath, () -> probe.version(place.directory(), EtcdBinary.ETCD));
            return Optional.of(
                    new InstalledRelease(
                            now.version(),
                            place.origin(),
                            place.variable(),
                            place.directory(),
                            now.digest(),
                            compare(now.digest(), pins.of(realPath, now.version()))));
        } catch (IOException e) {
            // Skip binaries that cannot run here, and other programs named etcd.
            return Optional.empty();
        }
    }

    private static Pinned compare(Sha256 digest, Optional<Map<EtcdBinary, Sha256>> pinned) {
        return pinned.map(digests ->
                        digest.equals(digests.get(EtcdBinary.ETCD)) ? Pinned.YES : Pinned.CHANGED)
                .orElse(Pinned.NOT_YET);
    }
}
