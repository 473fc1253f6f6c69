package dev.quorate.backup.store.s3;

import dev.quorate.ErrorCode;
import dev.quorate.OperatorException;
import dev.quorate.Remedy;
import dev.quorate.backup.store.ObjectKey;
import dev.quorate.backup.store.StoredObject;

import org.jspecify.annotations.Nullable;

import software.amazon.awssdk.services.s3.model.S3Object;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.ArrayDeque;
import java.util.Iterator;
import java.util.NoSuchElementException;
import java.util.Objects;
import java.util.Queue;

/// Iterates over the objects under a folder, holding one page in memory.
final class S3Listing implements Iterator<StoredObject> {
    private static final int PAGE_KEYS = 1000;

    private final S3Bucket bucket;
    private final String folder;
    private final Queue<StoredObject> page = new ArrayDeque<>();
    private @Nullable String continuation;
    private boolean complete;
    private String last = "";

    private S3Listing(S3Bucket bucket, String folder) {
        this.bucket = bucket;
        this.folder = folder;
    }

    /// Fetches the first page immediately, so that a denied listing fails here.
    static S3Listing open(S3Bucket bucket, String folder) throws IOException {
        var listing = new S3Listing(bucket, folder);
        listing.fetch();
        return listing;
    }

    @Override
    public boolean hasNext() {
        while (page.isEmpty() && !complete) {
            try {
                fetch();
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
        }
        return !page.isEmpty();
    }

    @Override
    public StoredObject next() {
        if (!hasNext()) {
            throw new NoSuchElementException();
        }
        return page.remove();
    }

    private void fetch() throws IOException {
        var response = bucket.list(folder, continuation, PAGE_KEYS);
        for (var object : response.contents()) {
            add(object);
        }
        var following = response.nextContinuationToken();
        complete = !Boolean.TRUE.equals(response.isTruncated());
        if (!complete && following == null) {
            throw unusable(
                    ErrorCode.STORE_FAILED,
                    "it is truncated but has no continuation token",
                    Remedy.check("use a server that supports ListObjectsV2"));
        }
        if (!complete && Objects.equals(following, continuation)) {
            throw unordered("the server returned the same page twice");
        }
        continuation = following;
    }

    /// Skips duplicates, which can occur if the bucket changes during the listing. Rejects keys out
    /// of order, because such a listing may be incomplete.
    private void add(S3Object object) {
        var order = object.key().compareTo(last);
        if (order < 0) {
            throw unordered("keys are out of order (%s after %s)".formatted(object.key(), last));
        }
        if (order > 0) {
            ObjectKey.ofListed(bucket.relative(object.key()))
                    .map(key -> new StoredObject(key, object.size(), object.lastModified()))
                    .ifPresent(page::add);
        }
        last = object.key();
    }

    private static OperatorException unordered(String what) {
        return unusable(
                ErrorCode.STORE_FAILED,
                what,
                Remedy.check(
                        "use a server or bucket type that lists keys in order, such as an S3"
                                + " general purpose bucket"));
    }

    static OperatorException unusable(ErrorCode code, String what, Remedy remedy) {
        return code.error(
                "invalid listing from the backup store: %s".formatted(what),
                "No object in the backup store was changed.",
                remedy);
    }
}
