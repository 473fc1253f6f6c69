package dev.quorate.manager.release.install;

import dev.quorate.io.Sha256;
import dev.quorate.manager.json.RecordFile;
import dev.quorate.manager.spec.value.EtcdVersion;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.BasicFileAttributes;
import java.util.ArrayList;
import java.util.List;

/// Caches the version and digest of binaries by size, modification time and inode, so that a
/// repeated listing does not run them or read 27 MB of each. It is never used to decide whether a
/// binary may be started.
final class BinaryInfoCache {
    private static final int FORMAT = 1;
    private static final String FILE_NAME = "listing.json";

    private final Path cache;
    private final Path cacheFile;
    private final List<Entry> cached;
    private final List<Entry> seen = new ArrayList<>();

    private BinaryInfoCache(Path cache, List<Entry> cached) {
        this.cache = cache;
        this.cacheFile = cache.resolve(FILE_NAME);
        this.cached = cached;
    }

    static BinaryInfoCache load(Path cache) {
        var cacheFile = cache.resolve(FILE_NAME);
        try {
            return new BinaryInfoCache(
                    cache,
                    new RecordFile<>(cacheFile, CacheFile.class)
                            .read()
                            .map(CacheFile::seen)
                            .orElse(List.of()));
        } catch (IOException e) {
            // A corrupt cache file only makes one listing slower.
            return new BinaryInfoCache(cache, List.of());
        }
    }

    private record CacheFile(int format, List<Entry> seen) {}

    private record Entry(
            String path, long size, String modified, String inode, String version, String sha256) {
        boolean matches(Path file, BasicFileAttributes attributes) {
            return path.equals(file.toString())
                    && size == attributes.size()
                    && modified.equals(attributes.lastModifiedTime().toString())
                    && inode.equals(String.valueOf(attributes.fileKey()));
        }
    }

    record File(EtcdVersion version, Sha256 digest) {}

    @FunctionalInterface
    interface VersionSupplier {
        EtcdVersion get() throws IOException, InterruptedException;
    }

    File file(Path file, VersionSupplier version) throws IOException, InterruptedException {
        var attributes = Files.readAttributes(file, BasicFileAttributes.class);
        var known = cached.stream().filter(entry -> entry.matches(file, attributes)).findFirst();
        var entry = known.isPresent() ? known.get() : inspect(file, attributes, version);
        seen.add(entry);
        return new File(
                EtcdVersion.reported(entry.version).orElseThrow(), new Sha256(entry.sha256));
    }

    private static Entry inspect(Path file, BasicFileAttributes attributes, VersionSupplier version)
            throws IOException, InterruptedException {
        return new Entry(
                file.toString(),
                attributes.size(),
                attributes.lastModifiedTime().toString(),
                String.valueOf(attributes.fileKey()),
                version.get().toString(),
                Sha256.of(file).hex());
    }

    /// Saves the entries used since loading, if the cache directory is writable.
    void save() throws IOException {
        if (!seen.equals(cached) && Files.isWritable(cache)) {
            new RecordFile<>(cacheFile, CacheFile.class).write(new CacheFile(FORMAT, seen));
        }
    }
}
