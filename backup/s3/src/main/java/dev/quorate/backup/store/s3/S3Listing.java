package dev.quorate.backup.store.s3;

import dev.quorate.backup.store.ObjectKey;
import dev.quorate.backup.store.StoredObject;
import dev.quorate.backup.store.remote.SortedListing;

import org.jspecify.annotations.Nullable;

import software.amazon.awssdk.services.s3.model.ListObjectsV2Response;
import software.amazon.awssdk.services.s3.model.S3Object;

import java.io.IOException;
import java.util.HashSet;
import java.util.Set;
import java.util.function.BiConsumer;
import java.util.stream.Stream;

/// Fetches the objects under a folder, page by page.
final class S3Listing implements SortedListing.Pages<StoredObject> {
    static final int PAGE_KEYS = 1000;

    private static final String ADVICE = "use a server that supports ListObjectsV2";

    private final S3Bucket bucket;
    private final String folder;
    private final @Nullable String after;
    private final int pageKeys;
    private final Set<String> pageEnds = new HashSet<>();
    private @Nullable String continuation;

    private S3Listing(S3Bucket bucket, String folder, @Nullable String after, int pageKeys) {
        this.after = after;
        this.bucket = bucket;
        this.folder = folder;
        this.pageKeys = pageKeys;
    }

    /// Lists a folder without duplicates, which can occur if the bucket changes during the listing.
    ///
    /// @param after the name after which to begin; null for the whole folder
    static Stream<StoredObject> open(
            S3Bucket bucket, String folder, @Nullable String after, int pageKeys)
            throws IOException {
        return SortedListing.of(
                new S3Listing(bucket, folder, after, pageKeys), (first, _) -> first);
    }

    @Override
    public boolean fetch(BiConsumer<ObjectKey, StoredObject> entries) throws IOException {
        ListObjectsV2Response page = bucket.list(folder, after, continuation, pageKeys);
        for (S3Object object : page.contents()) {
            ObjectKey.ofListed(bucket.relative(object.key()))
                    .ifPresent(key ->
                            entries.accept(
                                    key,
                                    new StoredObject(key, object.size(), object.lastModified())));
        }
        if (!Boolean.TRUE.equals(page.isTruncated())) {
            return false;
        }
        continuation = page.nextContinuationToken();
        if (continuation == null) {
            throw SortedListing.unusable("it is truncated but has no continuation token", ADVICE);
        }
        // Continuation tokens are opaque, so the same page can have a new one each time.
        String end = page.contents().isEmpty() ? continuation : page.contents().getLast().key();
        if (!pageEnds.add(end)) {
            throw SortedListing.unusable("the server returned the same page twice", ADVICE);
        }
        return true;
    }
}
