package dev.quorate.backup.store.s3;

import dev.quorate.Backoff;
import dev.quorate.Deadline;
import dev.quorate.ErrorCode;
import dev.quorate.OperatorException;
import dev.quorate.Remedy;
import dev.quorate.backup.store.BackupStore;
import dev.quorate.backup.store.DatedBytes;
import dev.quorate.backup.store.KeyPrefix;
import dev.quorate.backup.store.ObjectKey;
import dev.quorate.backup.store.ObjectSource;
import dev.quorate.backup.store.PutCondition;
import dev.quorate.backup.store.PutResult;
import dev.quorate.backup.store.StoreCapabilities;
import dev.quorate.backup.store.StoreProtection;
import dev.quorate.backup.store.StoreSettings;
import dev.quorate.backup.store.StoredObject;
import dev.quorate.backup.store.remote.WriteCheck;
import dev.quorate.io.DigestingOutput;
import dev.quorate.manager.spec.value.S3Address;

import org.jspecify.annotations.Nullable;

import software.amazon.awssdk.services.s3.model.S3Exception;

import java.io.IOException;
import java.io.InputStream;
import java.io.InterruptedIOException;
import java.nio.file.NoSuchFileException;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/// A backup store in an S3-compatible bucket.
public final class S3Store implements BackupStore {
    private static final int CONFLICT_ATTEMPTS_MAX = 5;
    private static final Duration CONFLICT_PAUSE = Duration.ofMillis(50);

    private final S3Address address;
    private final S3Bucket bucket;
    private final StoreSettings settings;
    private final ConditionalPutProbe probe;
    private final StaleUploads stale;
    private volatile boolean accessChecked;

    public S3Store(S3Address address, StoreSettings settings) {
        this.address = address;
        this.bucket = new S3Bucket(address, settings);
        this.settings = settings;
        this.probe = new ConditionalPutProbe(bucket);
        this.stale = new StaleUploads(bucket, settings.abandonedAfter());
    }

    @Override
    public PutResult put(ObjectKey key, ObjectSource source, PutCondition condition)
            throws IOException, InterruptedException {
        checkAccess();
        try (var upload =
                new S3Upload(bucket, key.text(), settings, stale, source.expectedBytes())) {
            var out = new DigestingOutput(upload.content());
            source.writeTo(out);
            upload.content().finish();
            var check = new WriteCheck(this, key, out.digest());
            return switch (condition) {
                case ALWAYS -> replace(upload, check);
                case IF_ABSENT -> putIfAbsent(upload, check);
            };
        }
    }

    private PutResult replace(S3Upload upload, WriteCheck check) throws IOException {
        if (upload.publish(false) == WriteOutcome.GONE
                && !check.compare().equals(Optional.of(check.stored()))) {
            throw check.vanished(address);
        }
        return check.stored();
    }

    private PutResult putIfAbsent(S3Upload upload, WriteCheck check) throws IOException {
        var conditions = upload.isMultipart() ? probe.ofMultipart() : probe.ofPut();
        return switch (conditions) {
            case HONORED -> publishIfAbsent(upload, check);
            case REFUSED, IGNORED -> checkAndPublish(upload, check);
        };
    }

    private PutResult publishIfAbsent(S3Upload upload, WriteCheck check) throws IOException {
        boolean contended = false;
        for (var attempt = 0; attempt < CONFLICT_ATTEMPTS_MAX; attempt++) {
            WriteOutcome outcome = upload.publish(true);
            contended = outcome == WriteOutcome.CONFLICT;
            switch (outcome) {
                case WRITTEN -> {
                    return check.stored();
                }
                case UNSUPPORTED -> {
                    return checkAndPublish(upload, check);
                }
                case GONE -> {
                    return check.compare().orElseThrow(() -> check.vanished(address));
                }
                case EXISTS, CONFLICT -> {
                    var found = check.compare();
                    if (found.isPresent()) {
                        return found.get();
                    }
                    // The other writer has not finished, or its object has since been deleted.
                    Deadline.park(Backoff.doubled(CONFLICT_PAUSE, attempt, Duration.ofSeconds(2)));
                }
            }
        }
        if (contended) {
            throw ErrorCode.STORE_UNREACHABLE.error(
                    "cannot write %s/%s: the server returned 409 (conflict with another request) %d times"
                            .formatted(address, check.key(), CONFLICT_ATTEMPTS_MAX),
                    "No object in the backup store was changed.",
                    Remedy.check("wait and run the command again"));
        }
        throw check.vanished(address);
    }

    /// Emulates a conditional write on a server that does not support them.
    private PutResult checkAndPublish(S3Upload upload, WriteCheck check) throws IOException {
        var before = check.compare();
        if (before.isPresent()) {
            return before.get();
        }
        upload.publish(false);
        return check.compare().orElseThrow(() -> check.vanished(address));
    }

    @Override
    public InputStream open(ObjectKey key, long offset) throws IOException {
        checkAccess();
        checkOffset(offset >= 0, offset, key);
        try {
            return S3Download.open(bucket, key.text(), null, offset, settings.attempts());
        } catch (IOException | OperatorException failed) {
            if (offset == 0 || !mayConcernRange(failed)) {
                throw failed;
            }
            long bytes =
                    find(key)
                            .orElseThrow(() -> new NoSuchFileException(bucket.key(key.text())))
                            .bytes();
            if (offset == bytes) {
                return InputStream.nullInputStream();
            }
            checkOffset(offset < bytes, offset, key);
            throw failed;
        }
    }

    /// Servers return 416 for a read that starts at the end or after it, or another range.
    private static boolean mayConcernRange(Exception failed) {
        if (failed instanceof OperatorException) {
            return failed.getCause() instanceof S3Exception answer && answer.statusCode() == 416;
        }
        return !(failed instanceof NoSuchFileException || failed instanceof InterruptedIOException);
    }

    @Override
    public DatedBytes readDated(ObjectKey key, long offset, int length) throws IOException {
        checkAccess();
        try (var download =
                S3Download.open(bucket, key.text(), null, offset, settings.attempts())) {
            return download.readDated(length);
        }
    }

    private static void checkOffset(boolean inside, long offset, ObjectKey key) {
        if (!inside) {
            throw new IllegalArgumentException(
                    "offset %d is out of range for %s".formatted(offset, key));
        }
    }

    @Override
    public Stream<StoredObject> list(String folder) throws IOException {
        return list(folder, S3Listing.PAGE_KEYS);
    }

    @Override
    public Stream<StoredObject> list(String folder, int pageKeys) throws IOException {
        return list(folder, null, pageKeys);
    }

    @Override
    public Stream<StoredObject> listAfter(String folder, ObjectKey start) throws IOException {
        // A server may ignore the start.
        return list(folder, start.text(), S3Listing.PAGE_KEYS)
                .filter(object -> object.key().compareTo(start) > 0);
    }

    private Stream<StoredObject> list(String folder, @Nullable String after, int pageKeys)
            throws IOException {
        if (!folder.isEmpty()) {
            KeyPrefix.key(folder);
        }
        Stream<StoredObject> objects = S3Listing.open(bucket, folder, after, pageKeys);
        accessChecked = true;
        return objects;
    }

    @Override
    public List<String> folders() throws IOException {
        return bucket.folders();
    }

    @Override
    public Optional<StoredObject> find(ObjectKey key) throws IOException {
        checkAccess();
        try {
            return bucket.head(key.text())
                    .map(head -> new StoredObject(key, head.contentLength(), head.lastModified()));
        } catch (OperatorException failed) {
            // S3 refuses even HEAD for an object that a writer has encrypted with its own key
            // (SSE-C).
            if (!(failed.getCause() instanceof S3Exception answer && answer.statusCode() == 400)) {
                throw failed;
            }
            return bucket.list(key.text(), null, null, 1).contents().stream()
                    .filter(listed -> listed.key().endsWith(key.text()))
                    .map(listed -> new StoredObject(key, listed.size(), listed.lastModified()))
                    .findFirst();
        }
    }

    @Override
    public void delete(ObjectKey key) throws IOException {
        checkAccess();
        bucket.delete(key.text());
    }

    @Override
    public StoreCapabilities capabilities() {
        return probe.found();
    }

    /// Checks access once with a listing, whose errors have a body. HEAD responses have none, so a
    /// wrong key or a missing bucket would look like a missing object.
    private void checkAccess() throws IOException {
        if (!accessChecked) {
            var _ = bucket.list("", null, null, 1);
            accessChecked = true;
        }
    }

    @Override
    public Optional<Duration> clockAhead() {
        return bucket.clockAhead();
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
