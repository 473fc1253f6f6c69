package dev.quorate.backup.store.s3;

import dev.quorate.ErrorCode;
import dev.quorate.OperatorException;
import dev.quorate.Waiting;
import dev.quorate.backup.store.ObjectKey;
import dev.quorate.backup.store.StoreProtection;
import dev.quorate.backup.store.StoreSettings;
import dev.quorate.backup.store.remote.SortedListing;
import dev.quorate.manager.spec.value.S3Address;

import org.jspecify.annotations.Nullable;

import software.amazon.awssdk.core.ResponseInputStream;
import software.amazon.awssdk.core.exception.AbortedException;
import software.amazon.awssdk.core.exception.SdkException;
import software.amazon.awssdk.core.sync.RequestBody;
import software.amazon.awssdk.services.s3.S3Client;
import software.amazon.awssdk.services.s3.model.CommonPrefix;
import software.amazon.awssdk.services.s3.model.CompletedPart;
import software.amazon.awssdk.services.s3.model.GetObjectRequest;
import software.amazon.awssdk.services.s3.model.GetObjectResponse;
import software.amazon.awssdk.services.s3.model.HeadObjectResponse;
import software.amazon.awssdk.services.s3.model.ListObjectVersionsRequest;
import software.amazon.awssdk.services.s3.model.ListObjectVersionsResponse;
import software.amazon.awssdk.services.s3.model.ListObjectsV2Request;
import software.amazon.awssdk.services.s3.model.ListObjectsV2Response;
import software.amazon.awssdk.services.s3.model.MultipartUpload;
import software.amazon.awssdk.services.s3.model.S3Exception;

import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.nio.file.NoSuchFileException;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.time.Duration;
import java.util.Base64;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.Supplier;

/// Makes S3 calls under one prefix of one bucket and translates their errors.
///
/// Names are relative to the prefix.
final class S3Bucket implements AutoCloseable {
    /// The minimum transfer rate, from which upload timeouts are calculated.
    private static final int BYTES_PER_SECOND_MIN = 64 << 10;

    private static final String ANY = "*";
    private static final String BYTES = "application/octet-stream";

    /// The error codes of a 400 response that mean that conditions are not supported.
    private static final Set<String> UNSUPPORTED_CODES =
            Set.of("NotImplemented", "InvalidArgument", "InvalidRequest", "UnsupportedOperation");

    /// The minimum expected rate of a server that completes an upload by copying its parts.
    private static final int COMPLETION_BYTES_PER_SECOND = 4 << 20;

    private final S3Client client;
    private final String bucket;
    private final String prefix;
    private final StoreSettings settings;
    private final S3Failures failures;
    private final @Nullable String kmsKeyId;
    private final @Nullable String encryption;
    private final @Nullable String storageClass;
    private final S3Connection connection;
    private final ReentrantLock lock = new ReentrantLock();
    private Optional<S3Client> completionClient = Optional.empty();

    S3Bucket(S3Address address, StoreSettings settings) {
        this.connection = new S3Connection(address, settings);
        this.client = connection.open();
        this.bucket = address.bucket();
        this.prefix = address.prefix().isEmpty() ? "" : address.prefix() + "/";
        this.settings = settings;
        this.failures = connection.failures();
        this.kmsKeyId = address.options().kmsKeyId().orElse(null);
        this.encryption = address.options().sse().orElse(kmsKeyId == null ? null : "aws:kms");
        this.storageClass = address.options().storageClass().orElse(null);
    }

    /// Lists one page of at most `keysMax` objects under a folder.
    ///
    /// @param after the name after which the first page begins
    ListObjectsV2Response list(
            String folder, @Nullable String after, @Nullable String continuation, int keysMax)
            throws IOException {
        String startAfter = after == null || continuation != null ? null : prefix + after;
        return list(
                folder,
                ListObjectsV2Request.builder()
                        .startAfter(startAfter)
                        .continuationToken(continuation)
                        .maxKeys(keysMax));
    }

    private ListObjectsV2Response list(String folder, ListObjectsV2Request.Builder request)
            throws IOException {
        request.bucket(bucket).prefix(prefix + folder);
        return call(S3Operation.LIST, folder, () -> client.listObjectsV2(request.build()));
    }

    /// Lists one page of the versions and delete markers whose names have the given prefix.
    ListObjectVersionsResponse versions(
            String namePrefix, @Nullable String keyMarker, @Nullable String versionMarker)
            throws IOException {
        var request =
                ListObjectVersionsRequest.builder().bucket(bucket).prefix(prefix + namePrefix);
        request.keyMarker(keyMarker).versionIdMarker(versionMarker);
        return call(
                S3Operation.LIST_VERSIONS, "", () -> client.listObjectVersions(request.build()));
    }

    StoreProtection protection() throws IOException {
        return call(S3Operation.LIST, "", new BucketSettings(client, bucket)::protection);
    }

    /// Lists the top-level folders without the objects in them. Invalid names are skipped.
    List<String> folders() throws IOException {
        var folders = new TreeSet<String>();
        String continuation = null;
        do {
            ListObjectsV2Response page =
                    list(
                            "",
                            ListObjectsV2Request.builder()
                                    .delimiter("/")
                                    .continuationToken(continuation));
            for (CommonPrefix folder : page.commonPrefixes()) {
                ObjectKey.ofListed(relative(folder.prefix()).replace("/", ""))
                        .ifPresent(name -> folders.add(name.text()));
            }
            continuation = page.nextContinuationToken();
        } while (continuation != null && !continuation.isEmpty());
        return List.copyOf(folders);
    }

    /// Removes the prefix from a listed key.
    String relative(String key) {
        if (!key.startsWith(prefix)) {
            throw SortedListing.unusable(
                    "it has a name outside the requested prefix " + prefix,
                    "use a server that supports the parameters prefix and encoding-type");
        }
        return key.substring(prefix.length());
    }

    /// Returns empty on 404. A 403 throws, because servers also return it for a missing object if
    /// the user lacks list permission.
    Optional<HeadObjectResponse> head(String name) throws IOException {
        try {
            return sendHead(name);
        } catch (OperatorException failed) {
            if (failed.code() == ErrorCode.STORE_DENIED) {
                throwRefusalOfGet(name);
            }
            throw failed;
        }
    }

    /// Repeats a refused HEAD as a GET, and throws its error. The response to HEAD has no body, so
    /// only a GET tells a missing permission from a revoked key.
    private void throwRefusalOfGet(String name) throws IOException {
        try {
            get(name, null, 0, 0).abort();
        } catch (NoSuchFileException _) {
            // The caller reports the refusal of HEAD.
        }
    }

    private Optional<HeadObjectResponse> sendHead(String name) throws IOException {
        return call(
                S3Operation.HEAD,
                name,
                () -> {
                    try {
                        return Optional.of(
                                client.headObject(
                                        request -> request.bucket(bucket).key(prefix + name)));
                    } catch (S3Exception e) {
                        if (e.statusCode() == 404) {
                            return Optional.empty();
                        }
                        throw e;
                    }
                });
    }

    /// @throws NoSuchFileException if the object does not exist
    /// @param end the offset after the last byte; 0 for the end of the object
    ResponseInputStream<GetObjectResponse> get(
            String name, @Nullable String version, long offset, long end) throws IOException {
        var request =
                GetObjectRequest.builder().bucket(bucket).key(prefix + name).versionId(version);
        if (offset > 0) {
            request.range("bytes=%d-%s".formatted(offset, end > 0 ? end - 1 : ""));
        }
        var found =
                call(
                        version == null ? S3Operation.GET : S3Operation.GET_VERSION,
                        name,
                        () -> {
                            try {
                                return Optional.of(client.getObject(request.build()));
                            } catch (S3Exception e) {
                                if (S3Failures.code(e).matches("NoSuchKey|NoSuchVersion")) {
                                    return Optional.<ResponseInputStream<GetObjectResponse>>empty();
                                }
                                throw e;
                            }
                        });
        return found.orElseThrow(() -> new NoSuchFileException(prefix + name));
    }

    WriteOutcome put(String name, byte[] buffer, int length, boolean ifAbsent) throws IOException {
        var digest = digest(buffer, length);
        return write(
                name,
                ifAbsent,
                () ->
                        client.putObject(
                                request -> {
                                    request.bucket(bucket)
                                            .key(prefix + name)
                                            .contentMD5(digest)
                                            .serverSideEncryption(encryption)
                                            .ssekmsKeyId(kmsKeyId)
                                            .storageClass(storageClass);
                                    if (ifAbsent) {
                                        request.ifNoneMatch(ANY);
                                    }
                                    request.overrideConfiguration(call ->
                                            call.apiCallAttemptTimeout(attemptTimeout(length))
                                                    .apiCallTimeout(callTimeout(length)));
                                },
                                body(buffer, length)));
    }

    /// @return the upload ID
    String beginUpload(String name) throws IOException {
        return call(
                S3Operation.PUT,
                name,
                () ->
                        client.createMultipartUpload(request ->
                                        request.bucket(bucket)
                                                .key(prefix + name)
                                                .serverSideEncryption(encryption)
                                                .ssekmsKeyId(kmsKeyId)
                                                .storageClass(storageClass))
                                .uploadId());
    }

    CompletedPart uploadPart(String name, String uploadId, int number, byte[] buffer, int length)
            throws IOException {
        var digest = digest(buffer, length);
        // The parts in flight share the bandwidth.
        long bytesInFlight = (long) length * settings.partsInFlight();
        var etag =
                call(
                        S3Operation.PUT,
                        name,
                        () ->
                                client.uploadPart(
                                                request ->
                                                        request.bucket(bucket)
                                                                .key(prefix + name)
                                                                .uploadId(uploadId)
                                                                .partNumber(number)
                                                                .contentMD5(digest)
                                                                .overrideConfiguration(call ->
                                                                        call.apiCallAttemptTimeout(
                                                                                        attemptTimeout(
                                                                                                bytesInFlight))
                                                                                .apiCallTimeout(
                                                                                        callTimeout(
                                                                                                bytesInFlight))),
                                                body(buffer, length))
                                        .eTag());
        return CompletedPart.builder().partNumber(number).eTag(etag).build();
    }

    /// @param bytes the total size, which extends the timeout because some servers copy the parts
    WriteOutcome completeUpload(
            String name, String uploadId, List<CompletedPart> parts, long bytes, boolean ifAbsent)
            throws IOException {
        var completer = completionClient();
        var timeout = settings.callTimeout().plusSeconds(bytes / COMPLETION_BYTES_PER_SECOND);
        return write(
                name,
                ifAbsent,
                () ->
                        completer.completeMultipartUpload(request -> {
                            request.bucket(bucket)
                                    .key(prefix + name)
                                    .uploadId(uploadId)
                                    .multipartUpload(upload -> upload.parts(parts))
                                    .overrideConfiguration(call ->
                                            call.apiCallAttemptTimeout(timeout)
                                                    .apiCallTimeout(timeout));
                            if (ifAbsent) {
                                request.ifNoneMatch(ANY);
                            }
                        }));
    }

    /// Creates the client on first use. Read-only commands never need it.
    private S3Client completionClient() {
        lock.lock();
        try {
            if (completionClient.isEmpty()) {
                completionClient = Optional.of(connection.openForCompletion());
            }
            return completionClient.get();
        } finally {
            lock.unlock();
        }
    }

    void abortUpload(String key, String uploadId) throws IOException {
        call(
                S3Operation.ABORT,
                key,
                () ->
                        client.abortMultipartUpload(
                                request -> request.bucket(bucket).key(key).uploadId(uploadId)));
    }

    /// Returns the full key of a name, as it appears in a list of uploads.
    String key(String name) {
        return prefix + name;
    }

    /// Lists the multipart uploads in progress whose names have the given prefix.
    List<MultipartUpload> uploads(String namePrefix) throws IOException {
        return call(
                S3Operation.LIST_UPLOADS,
                namePrefix,
                () ->
                        client
                                .listMultipartUploadsPaginator(request ->
                                        request.bucket(bucket).prefix(prefix + namePrefix))
                                .uploads()
                                .stream()
                                .toList());
    }

    void delete(String name) throws IOException {
        call(
                S3Operation.DELETE,
                name,
                () -> client.deleteObject(request -> request.bucket(bucket).key(prefix + name)));
    }

    @Override
    public void close() {
        connection.close();
    }

    private WriteOutcome write(String name, boolean ifAbsent, Runnable write) throws IOException {
        return call(
                S3Operation.PUT,
                name,
                () -> {
                    try {
                        write.run();
                        return WriteOutcome.WRITTEN;
                    } catch (S3Exception e) {
                        return outcome(e, ifAbsent).orElseThrow(() -> e);
                    }
                });
    }

    private static Optional<WriteOutcome> outcome(S3Exception e, boolean ifAbsent) {
        var code = S3Failures.code(e);
        if (code.equals("NoSuchUpload")) {
            return Optional.of(WriteOutcome.GONE);
        }
        if (!ifAbsent || TransientErrors.includes(e)) {
            return Optional.empty();
        }
        return switch (e.statusCode()) {
            case 412 -> Optional.of(WriteOutcome.EXISTS);
            case 409 -> Optional.of(WriteOutcome.CONFLICT);
            case 501 -> Optional.of(WriteOutcome.UNSUPPORTED);
            case 400 ->
                    UNSUPPORTED_CODES.contains(code)
                            ? Optional.of(WriteOutcome.UNSUPPORTED)
                            : Optional.empty();
            default -> Optional.empty();
        };
    }

    private <T> T call(S3Operation operation, String name, Supplier<T> call) throws IOException {
        try (var _ = waiting()) {
            return call.get();
        } catch (AbortedException e) {
            throw interruption(operation, e);
        } catch (SdkException e) {
            throw failures.of(e, operation, prefix + name);
        }
    }

    Optional<Duration> clockAhead() {
        return connection.clockAhead();
    }

    Waiting waiting() {
        return Waiting.on(failures.server());
    }

    /// Restores the interrupt flag, which the SDK has cleared.
    static InterruptedIOException interruption(S3Operation operation, AbortedException cause) {
        Thread.currentThread().interrupt();
        var interruption = new InterruptedIOException("interrupted during " + operation);
        interruption.initCause(cause);
        return interruption;
    }

    /// Returns the Content-MD5 value, which buckets with Object Lock require.
    private static String digest(byte[] buffer, int length) {
        try {
            var md5 = MessageDigest.getInstance("MD5");
            md5.update(buffer, 0, length);
            return Base64.getEncoder().encodeToString(md5.digest());
        } catch (NoSuchAlgorithmException e) {
            throw new IllegalStateException("MD5 is not available", e);
        }
    }

    private static RequestBody body(byte[] buffer, int length) {
        return RequestBody.fromContentProvider(
                () -> new ByteArrayInputStream(buffer, 0, length), length, BYTES);
    }

    private Duration attemptTimeout(long bytes) {
        return settings.attemptTimeout().plusSeconds(bytes / BYTES_PER_SECOND_MIN);
    }

    private Duration callTimeout(long bytes) {
        return settings.callTimeout().plusSeconds(bytes / BYTES_PER_SECOND_MIN);
    }
}
