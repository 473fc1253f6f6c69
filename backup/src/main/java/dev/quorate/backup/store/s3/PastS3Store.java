package dev.quorate.backup.store.s3;

import com.google.common.cache.Cache;
import com.google.common.cache.CacheBuilder;

import dev.quorate.ErrorCode;
import dev.quorate.Remedy;
import dev.quorate.backup.store.BackupStore;
import dev.quorate.backup.store.ObjectKey;
import dev.quorate.backup.store.ObjectSource;
import dev.quorate.backup.store.PutCondition;
import dev.quorate.backup.store.PutResult;
import dev.quorate.backup.store.StoreCapabilities;
import dev.quorate.backup.store.StoreProtection;
import dev.quorate.backup.store.StoreSettings;
import dev.quorate.backup.store.StoredObject;
import dev.quorate.manager.spec.value.StoreAddress;

import org.jspecify.annotations.Nullable;

import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.file.NoSuchFileException;
import java.time.Instant;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeMap;
import java.util.stream.Stream;

/// A read-only view of a versioned bucket as it was just before a time, by the bucket's clock.
public final class PastS3Store implements BackupStore {
    private static final int CACHED_VERSIONS = 100_000;

    private final StoreAddress.S3 address;
    private final S3Bucket bucket;
    private final Instant time;
    private final int attempts;

    /// Saves a listing for each object that is read. The past does not change.
    private final Cache<ObjectKey, Version> listed =
            CacheBuilder.newBuilder().maximumSize(CACHED_VERSIONS).build();

    private volatile boolean checked;

    /// @param id null for a delete marker
    private record Version(StoredObject object, @Nullable String id) {}

    public PastS3Store(StoreAddress.S3 address, Instant time, StoreSettings settings) {
        this.address = address;
        this.bucket = new S3Bucket(address, settings);
        this.time = time;
        this.attempts = settings.attempts();
    }

    @Override
    public Stream<StoredObject> list(String folder) throws IOException {
        return versions(folder).map(Version::object);
    }

    @Override
    public Optional<StoredObject> find(ObjectKey key) throws IOException {
        return version(key).map(Version::object);
    }

    @Override
    public InputStream open(ObjectKey key, long offset) throws IOException {
        var version =
                version(key).orElseThrow(() -> new NoSuchFileException(bucket.key(key.text())));
        return offset == version.object().bytes()
                ? InputStream.nullInputStream()
                : S3Download.open(bucket, key.text(), version.id(), offset, attempts);
    }

    private Optional<Version> version(ObjectKey key) throws IOException {
        var known = listed.getIfPresent(key);
        try {
            return known != null
                    ? Optional.of(known)
                    : versions(key.text())
                            .findFirst()
                            .filter(first -> first.object().key().equals(key));
        } catch (UncheckedIOException e) {
            throw e.getCause();
        }
    }

    private Stream<Version> versions(String prefix) throws IOException {
        if (!checked && protection().equals(StoreProtection.NONE)) {
            throw ErrorCode.USAGE.error(
                    "cannot read %s as of an earlier time: the bucket is not versioned"
                            .formatted(address),
                    Remedy.check("run the command without --store-time"));
        }
        checked = true;
        var listing = new Listing(prefix);
        listing.fetch();
        return Stream.generate(listing::next)
                .takeWhile(Optional::isPresent)
                .map(Optional::orElseThrow);
    }

    /// Selects the last version of each key before the time, holding one page in memory.
    private final class Listing {
        private final String prefix;
        private final TreeMap<ObjectKey, Version> selected = new TreeMap<>();
        private @Nullable String keyMarker;
        private @Nullable String versionMarker;
        private boolean complete;

        Listing(String prefix) {
            this.prefix = prefix;
        }

        Optional<Version> next() {
            while (!complete || !selected.isEmpty()) {
                // The next page may have more versions of the last key.
                if (complete || selected.size() > 1) {
                    var version = selected.pollFirstEntry().getValue();
                    if (version.id() != null) {
                        listed.put(version.object().key(), version);
                        return Optional.of(version);
                    }
                } else {
                    try {
                        fetch();
                    } catch (IOException e) {
                        throw new UncheckedIOException(e);
                    }
                }
            }
            return Optional.empty();
        }

        void fetch() throws IOException {
            var page = bucket.versions(prefix, keyMarker, versionMarker);
            page.versions()
                    .forEach(each ->
                            add(
                                    each.key(),
                                    each.size(),
                                    each.lastModified(),
                                    Objects.requireNonNullElse(each.versionId(), "null")));
            page.deleteMarkers().forEach(each -> add(each.key(), 0, each.lastModified(), null));
            complete = !Boolean.TRUE.equals(page.isTruncated());
            if (!complete
                    && (page.nextKeyMarker() == null
                            || (page.nextKeyMarker().equals(keyMarker)
                                    && Objects.equals(
                                            page.nextVersionIdMarker(), versionMarker)))) {
                throw S3Listing.unusable(
                        ErrorCode.STORE_FAILED,
                        "it is truncated but cannot be continued",
                        Remedy.check("use a server that supports ListObjectVersions"));
            }
            keyMarker = page.nextKeyMarker();
            versionMarker = page.nextVersionIdMarker();
        }

        /// Times may be truncated to seconds. Among equal times, the first version is the newest,
        /// and data is preferred to a delete marker.
        private void add(String name, long bytes, Instant modified, @Nullable String id) {
            if (!modified.isBefore(time)) {
                return;
            }
            ObjectKey.ofListed(bucket.relative(name))
                    .ifPresent(key ->
                            selected.merge(
                                    key,
                                    new Version(new StoredObject(key, bytes, modified), id),
                                    (first, next) ->
                                            modified.isAfter(first.object().modified())
                                                    ? next
                                                    : first));
        }
    }

    @Override
    public PutResult put(ObjectKey key, ObjectSource source, PutCondition condition) {
        throw address.readOnly();
    }

    @Override
    public void delete(ObjectKey key) {
        throw address.readOnly();
    }

    @Override
    public StoreCapabilities capabilities() {
        return StoreCapabilities.DIRECTORY;
    }

    @Override
    public StoreProtection protection() throws IOException {
        return bucket.protection();
    }

    @Override
    public void close() {
        bucket.close();
    }
}
