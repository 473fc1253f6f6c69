package dev.quorate.backup.store.s3;

import com.google.common.cache.Cache;
import com.google.common.cache.CacheBuilder;

import dev.quorate.ErrorCode;
import dev.quorate.Remedy;
import dev.quorate.backup.store.DatedBytes;
import dev.quorate.backup.store.ObjectKey;
import dev.quorate.backup.store.ObjectSource;
import dev.quorate.backup.store.PastStore;
import dev.quorate.backup.store.PutCondition;
import dev.quorate.backup.store.PutResult;
import dev.quorate.backup.store.StoreCapabilities;
import dev.quorate.backup.store.StoreProtection;
import dev.quorate.backup.store.StoreSettings;
import dev.quorate.backup.store.StoredObject;
import dev.quorate.backup.store.remote.SortedListing;
import dev.quorate.manager.spec.value.S3Address;

import org.jspecify.annotations.Nullable;

import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.file.NoSuchFileException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.function.BiConsumer;
import java.util.stream.Stream;

/// A read-only view of a versioned bucket as it was just before a time, by the bucket's clock.
public final class PastS3Store implements PastStore {
    private static final int CACHED_VERSIONS = 100_000;

    private final S3Address address;
    private final S3Bucket bucket;
    private final Instant time;
    private final int attempts;

    /// Saves a listing for each object that is read. The past does not change.
    private final Cache<ObjectKey, Entry> listed;

    /// The version that this view shows in place of the newest.
    private final @Nullable Entry pinned;

    private volatile boolean checked;

    /// @param id null for a delete marker
    /// @param replaces whether the listing has an older entry for the name
    private record Entry(StoredObject object, @Nullable String id, boolean replaces) {}

    public PastS3Store(S3Address address, Instant time, StoreSettings settings) {
        this.address = address;
        this.bucket = new S3Bucket(address, settings);
        this.time = time;
        this.attempts = settings.attempts();
        this.listed = CacheBuilder.newBuilder().maximumSize(CACHED_VERSIONS).build();
        this.pinned = null;
    }

    private PastS3Store(PastS3Store whole, Entry pinned) {
        this.address = whole.address;
        this.bucket = whole.bucket;
        this.time = whole.time;
        this.attempts = whole.attempts;
        this.listed = whole.listed;
        this.pinned = pinned;
    }

    @Override
    public boolean wasReplaced(ObjectKey key) throws IOException {
        return version(key).filter(Entry::replaces).isPresent();
    }

    @Override
    public List<Version> versions(ObjectKey key) throws IOException {
        var entries = new ArrayList<Entry>();
        var listing = new Listing(key.text());
        boolean more = true;
        // Anyone who can write to the bucket decides how many there are.
        while (more && entries.size() < CACHED_VERSIONS) {
            more =
                    listing.fetch((name, entry) -> {
                        if (name.equals(key)) {
                            entries.add(entry);
                        }
                    });
        }
        // The sort is stable, so equal times have the order of [#newer].
        return entries.stream()
                .sorted(Comparator.comparing((Entry entry) -> entry.object().modified()).reversed())
                .takeWhile(entry -> entry.id() != null)
                .map(entry -> new Version(entry.object(), new PastS3Store(this, entry)))
                .toList();
    }

    @Override
    public Stream<StoredObject> list(String folder) throws IOException {
        return newest(folder).map(Entry::object);
    }

    @Override
    public Optional<StoredObject> find(ObjectKey key) throws IOException {
        return version(key).map(Entry::object);
    }

    @Override
    public InputStream open(ObjectKey key, long offset) throws IOException {
        var version =
                version(key).orElseThrow(() -> new NoSuchFileException(bucket.key(key.text())));
        return offset == version.object().bytes()
                ? InputStream.nullInputStream()
                : S3Download.open(bucket, key.text(), version.id(), offset, attempts);
    }

    @Override
    public DatedBytes readDated(ObjectKey key, long offset, int length) throws IOException {
        Entry version =
                version(key).orElseThrow(() -> new NoSuchFileException(bucket.key(key.text())));
        try (var download = S3Download.open(bucket, key.text(), version.id(), offset, attempts)) {
            return download.readDated(length);
        }
    }

    private Optional<Entry> version(ObjectKey key) throws IOException {
        if (pinned != null && pinned.object().key().equals(key)) {
            return Optional.of(pinned);
        }
        var known = listed.getIfPresent(key);
        try {
            return known != null
                    ? Optional.of(known)
                    : newest(key.text())
                            .findFirst()
                            .filter(first -> first.object().key().equals(key));
        } catch (UncheckedIOException e) {
            throw e.getCause();
        }
    }

    private Stream<Entry> newest(String prefix) throws IOException {
        if (!checked && protection().equals(StoreProtection.NONE)) {
            throw ErrorCode.USAGE.error(
                    "cannot read %s as of an earlier time: the bucket is not versioned"
                            .formatted(address),
                    Remedy.check("run the command without --store-time"));
        }
        checked = true;
        return SortedListing.of(new Listing(prefix), PastS3Store::newer)
                .filter(version -> version.id() != null)
                .map(this::remember);
    }

    private Entry remember(Entry version) {
        listed.put(version.object().key(), version);
        return version;
    }

    /// Times may be truncated to seconds. Among equal times, the first version is the newest, and
    /// data is preferred to a delete marker.
    private static Entry newer(Entry first, Entry next) {
        Entry newer = next.object().modified().isAfter(first.object().modified()) ? next : first;
        return new Entry(newer.object(), newer.id(), true);
    }

    /// Fetches the versions and delete markers from before the time.
    private final class Listing implements SortedListing.Pages<Entry> {
        private final String prefix;
        private @Nullable String keyMarker;
        private @Nullable String versionMarker;

        Listing(String prefix) {
            this.prefix = prefix;
        }

        @Override
        public boolean fetch(BiConsumer<ObjectKey, Entry> entries) throws IOException {
            var page = bucket.versions(prefix, keyMarker, versionMarker);
            for (var each : page.versions()) {
                add(
                        entries,
                        each.key(),
                        each.size(),
                        each.lastModified(),
                        Objects.requireNonNullElse(each.versionId(), "null"));
            }
            for (var each : page.deleteMarkers()) {
                add(entries, each.key(), 0, each.lastModified(), null);
            }
            if (!Boolean.TRUE.equals(page.isTruncated())) {
                return false;
            }
            if (page.nextKeyMarker() == null
                    || (page.nextKeyMarker().equals(keyMarker)
                            && Objects.equals(page.nextVersionIdMarker(), versionMarker))) {
                throw SortedListing.unusable(
                        "it is truncated but cannot be continued",
                        "use a server that supports ListObjectVersions");
            }
            keyMarker = page.nextKeyMarker();
            versionMarker = page.nextVersionIdMarker();
            return true;
        }

        private void add(
                BiConsumer<ObjectKey, Entry> entries,
                String name,
                long bytes,
                Instant modified,
                @Nullable String id) {
            if (modified.isBefore(time)) {
                ObjectKey.ofListed(bucket.relative(name))
                        .ifPresent(key ->
                                entries.accept(
                                        key,
                                        new Entry(
                                                new StoredObject(key, bytes, modified),
                                                id,
                                                false)));
            }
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
