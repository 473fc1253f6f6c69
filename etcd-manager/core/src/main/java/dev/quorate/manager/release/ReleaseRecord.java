package dev.quorate.manager.release;

import dev.quorate.manager.json.RecordFile;
import dev.quorate.manager.spec.value.EtcdVersion;

import java.io.IOException;
import java.nio.file.Path;
import java.time.Instant;
import java.util.Map;
import java.util.Optional;

/// The `release.json` file next to cached binaries. It records their version, source and pinned
/// digests.
public record ReleaseRecord(
        int format,
        String version,
        String os,
        String arch,
        String source,
        String sourceDetail,
        String installedAt,
        Map<String, String> sha256) {
    static final String FILE_NAME = "release.json";

    private static final int FORMAT = 1;

    public static ReleaseRecord of(EtcdBinaries binaries, Platform platform, Instant installedAt) {
        return new ReleaseRecord(
                FORMAT,
                binaries.version().toString(),
                platform.os(),
                platform.arch(),
                binaries.origin().label(),
                binaries.detail(),
                installedAt.toString(),
                DigestNames.names(binaries.digests()));
    }

    /// Reads the record in a directory. Returns empty if it is missing or unusable; the release
    /// then counts as not installed.
    public static Optional<EtcdBinaries> in(
            Path directory, EtcdVersion version, Platform platform) {
        try {
            return file(directory)
                    .read()
                    .filter(r -> r.version.equals(version.toString()))
                    .filter(r -> platform.equals(new Platform(r.os, r.arch)))
                    .flatMap(r -> r.binaries(directory, version));
        } catch (IOException | IllegalArgumentException e) {
            return Optional.empty();
        }
    }

    /// Returns the record's file in the directory of a release.
    public static RecordFile<ReleaseRecord> file(Path directory) {
        return new RecordFile<>(directory.resolve(FILE_NAME), ReleaseRecord.class);
    }

    private Optional<EtcdBinaries> binaries(Path directory, EtcdVersion version) {
        return ReleaseOrigin.fromLabel(source)
                .map(origin ->
                        new EtcdBinaries(
                                version,
                                directory,
                                origin,
                                sourceDetail,
                                DigestNames.digests(sha256)));
    }
}
