package dev.quorate.backup.store.azure;

import com.azure.core.http.HttpHeaderName;
import com.azure.core.http.HttpHeaders;
import com.azure.core.http.rest.PagedIterable;
import com.azure.core.http.rest.PagedResponse;
import com.azure.core.http.rest.Response;
import com.azure.core.util.BinaryData;
import com.azure.core.util.Context;
import com.azure.storage.blob.BlobContainerClient;
import com.azure.storage.blob.models.BlobDownloadContentResponse;
import com.azure.storage.blob.models.BlobErrorCode;
import com.azure.storage.blob.models.BlobItem;
import com.azure.storage.blob.models.BlobProperties;
import com.azure.storage.blob.models.BlobRange;
import com.azure.storage.blob.models.BlobRequestConditions;
import com.azure.storage.blob.models.BlobStorageException;
import com.azure.storage.blob.models.DownloadRetryOptions;
import com.azure.storage.blob.models.ListBlobsOptions;
import com.azure.storage.blob.options.BlockBlobCommitBlockListOptions;
import com.azure.storage.blob.options.BlockBlobSimpleUploadOptions;
import com.azure.storage.blob.options.BlockBlobStageBlockOptions;
import com.azure.storage.blob.specialized.BlockBlobClient;
import com.google.common.util.concurrent.SimpleTimeLimiter;
import com.google.common.util.concurrent.TimeLimiter;
import com.google.common.util.concurrent.UncheckedExecutionException;

import dev.quorate.ErrorCode;
import dev.quorate.Remedy;
import dev.quorate.ThreadFailure;
import dev.quorate.Waiting;
import dev.quorate.backup.store.ObjectKey;
import dev.quorate.backup.store.PutCondition;
import dev.quorate.backup.store.StoreSettings;
import dev.quorate.backup.store.azure.AzureFailures.Request;
import dev.quorate.backup.store.remote.ServerClock;
import dev.quorate.manager.spec.value.AzureAddress;

import org.jspecify.annotations.Nullable;

import java.io.IOException;
import java.io.InterruptedIOException;
import java.nio.file.NoSuchFileException;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeoutException;
import java.util.function.BiConsumer;

/// Sends the requests of one store. Each has a time limit, and fails with an error for operators.
/// Names are relative to the store's prefix.
final class AzureContainer {
    /// Transfers get more time, as if the network had only this speed.
    private static final int BYTES_PER_SECOND_MIN = 64 << 10;

    /// Overrides the HTTP client's time limit for one attempt (`HttpUtils` in `azure-core` 1.61).
    private static final String ATTEMPT_TIMEOUT = "azure-response-timeout";

    /// Under an immutability policy, Azure reports the policy instead of the existing blob.
    private static final Set<String> NAME_TAKEN =
            Set.of(
                    "BlobAlreadyExists",
                    "ConditionNotMet",
                    "BlobImmutableDueToPolicy",
                    "BlobImmutableDueToLegalHold",
                    "BlobArchived",
                    "LeaseIdMissing");

    private static final TimeLimiter LIMITER =
            SimpleTimeLimiter.create(Executors.newVirtualThreadPerTaskExecutor());

    private static final HttpHeaderName HIERARCHICAL =
            HttpHeaderName.fromString("x-ms-is-hns-enabled");

    /// Only a blob in a hierarchical namespace has this header.
    private static final HttpHeaderName RESOURCE_TYPE =
            HttpHeaderName.fromString("x-ms-resource-type");

    /// The responses to a write that the caller can handle.
    enum Write {
        DONE,
        /// A create-only write has found a blob, perhaps that of its own first attempt.
        EXISTS,
        /// Another write to the name has discarded the staged blocks.
        BLOCKS_GONE
    }

    /// A part of a blob, from one response.
    ///
    /// @param blobBytes the size of the whole blob
    record Range(byte[] bytes, long blobBytes, String etag, Instant modified) {}

    /// @param next the marker of the next page, if there is one
    record Page(List<BlobItem> items, Optional<String> next) {}

    private final AzureAddress address;
    private final StoreSettings settings;
    private final Map<String, String> environment;
    private final String prefix;
    private volatile Optional<Duration> clockAhead = Optional.empty();

    AzureContainer(AzureAddress address, StoreSettings settings, Map<String, String> environment) {
        this.address = address;
        this.settings = settings;
        this.environment = environment;
        this.prefix = address.prefix().isEmpty() ? "" : address.prefix() + "/";
    }

    String relative(String blobName) {
        return blobName.substring(prefix.length());
    }

    /// Returns the headers of Get Account Information, or those of its refusal. Not every identity
    /// may send it, and Azure has answered access tokens with 404. The next request reports a real
    /// fault.
    HttpHeaders accountHeaders() throws IOException {
        Instant asked = Instant.now();
        HttpHeaders headers =
                call(
                        Request.READ,
                        "",
                        0,
                        container -> {
                            try {
                                return container
                                        .getAccountInfoWithResponse(null, Context.NONE)
                                        .getHeaders();
                            } catch (BlobStorageException failed) {
                                if (failed.getStatusCode() / 100 != 4) {
                                    throw failed;
                                }
                                return failed.getResponse().getHeaders();
                            }
                        });
        readClock(asked, headers);
        return headers;
    }

    private void readClock(Instant asked, HttpHeaders headers) {
        clockAhead =
                Optional.ofNullable(headers.getValue(HttpHeaderName.DATE))
                        .flatMap(ServerClock::parse)
                        .map(theirs -> ServerClock.ahead(asked, Instant.now(), theirs));
    }

    Optional<Duration> clockAhead() {
        return clockAhead;
    }

    /// Returns empty if the blob does not exist, and fails if its container does not.
    Optional<BlobProperties> properties(String name) throws IOException {
        Instant asked = Instant.now();
        return call(
                Request.READ,
                name,
                0,
                container -> {
                    try {
                        Response<BlobProperties> found =
                                blob(container, name)
                                        .getPropertiesWithResponse(null, null, Context.NONE);
                        requireFlatNamespace(found.getHeaders());
                        readClock(asked, found.getHeaders());
                        return Optional.of(found.getValue());
                    } catch (BlobStorageException failed) {
                        requireCode(failed, BlobErrorCode.BLOB_NOT_FOUND);
                        readClock(asked, failed.getResponse().getHeaders());
                        return Optional.empty();
                    }
                });
    }

    /// Reads up to `length` bytes. Returns empty if the blob has none at that offset.
    ///
    /// @param etag null for any version
    /// @throws NoSuchFileException if the blob does not exist
    Optional<Range> read(String name, long offset, int length, @Nullable String etag)
            throws IOException {
        var resumption = new DownloadRetryOptions().setMaxRetryRequests(settings.attempts() - 1);
        var version = new BlobRequestConditions().setIfMatch(etag);
        return call(
                Request.READ,
                name,
                length,
                container -> {
                    try {
                        return Optional.of(
                                range(
                                        blob(container, name)
                                                .downloadContentWithResponse(
                                                        resumption,
                                                        version,
                                                        new BlobRange(offset, (long) length),
                                                        false,
                                                        null,
                                                        Context.NONE),
                                        offset));
                    } catch (BlobStorageException failed) {
                        String code = AzureFailures.codeOf(failed);
                        if (etag != null
                                && Set.of("ConditionNotMet", "BlobNotFound").contains(code)) {
                            throw new IOException(
                                    "%s was replaced or deleted during the download"
                                            .formatted(name));
                        }
                        if (code.equals("BlobNotFound")) {
                            throw new NoSuchFileException(prefix + name);
                        }
                        requireCode(failed, BlobErrorCode.INVALID_RANGE);
                        return Optional.empty();
                    }
                });
    }

    private Range range(BlobDownloadContentResponse response, long offset) throws IOException {
        requireFlatNamespace(response.getHeaders());
        byte[] bytes = response.getValue().toBytes();
        String range = String.valueOf(response.getHeaders().getValue(HttpHeaderName.CONTENT_RANGE));
        String expected = "bytes %d-%d/".formatted(offset, offset + bytes.length - 1);
        if (!range.startsWith(expected)) {
            throw new IOException(
                    "the server returned %d bytes as the range '%s', for a read from byte %d"
                            .formatted(bytes.length, range, offset));
        }
        var headers = response.getDeserializedHeaders();
        return new Range(
                bytes,
                Long.parseLong(range.substring(expected.length())),
                headers.getETag(),
                headers.getLastModified().toInstant());
    }

    Write upload(String name, byte[] content, PutCondition condition) throws IOException {
        return write(
                name,
                content.length,
                condition,
                (blob, conditions) -> {
                    var options =
                            new BlockBlobSimpleUploadOptions(BinaryData.fromBytes(content))
                                    .setContentMd5(md5(content))
                                    .setRequestConditions(conditions);
                    blob.uploadWithResponse(options, null, attemptLimit(content.length));
                });
    }

    /// Stages a block. Azure checks its digest, so an attempt that arrives late cannot replace the
    /// block with what its buffer has by then.
    void stage(String name, String blockId, byte[] content) throws IOException {
        var options =
                new BlockBlobStageBlockOptions(blockId, BinaryData.fromBytes(content))
                        .setContentMd5(md5(content));
        // The blocks in flight share the network.
        long competing = (long) content.length * settings.partsInFlight();
        var _ =
                call(
                        Request.WRITE,
                        name,
                        competing,
                        container ->
                                blob(container, name)
                                        .stageBlockWithResponse(
                                                options, null, attemptLimit(competing)));
    }

    Write commit(String name, List<String> blockIds, PutCondition condition) throws IOException {
        return write(
                name,
                0,
                condition,
                (blob, conditions) ->
                        blob.commitBlockListWithResponse(
                                new BlockBlobCommitBlockListOptions(blockIds)
                                        .setRequestConditions(conditions),
                                null,
                                Context.NONE));
    }

    private Write write(
            String name,
            long bytes,
            PutCondition condition,
            BiConsumer<BlockBlobClient, BlobRequestConditions> request)
            throws IOException {
        boolean createOnly = condition == PutCondition.IF_ABSENT;
        var conditions = new BlobRequestConditions().setIfNoneMatch(createOnly ? "*" : null);
        return call(
                Request.WRITE,
                name,
                bytes,
                container -> {
                    try {
                        request.accept(blob(container, name), conditions);
                        return Write.DONE;
                    } catch (BlobStorageException failed) {
                        if (createOnly && NAME_TAKEN.contains(AzureFailures.codeOf(failed))) {
                            return Write.EXISTS;
                        }
                        requireCode(failed, BlobErrorCode.INVALID_BLOCK_LIST);
                        return Write.BLOCKS_GONE;
                    }
                });
    }

    /// Deletes a blob, but not its snapshots, which only the account's owner can have made.
    void delete(String name) throws IOException {
        var _ =
                call(
                        Request.DELETE,
                        name,
                        0,
                        container -> {
                            try {
                                blob(container, name).delete();
                            } catch (BlobStorageException failed) {
                                requireCode(failed, BlobErrorCode.BLOB_NOT_FOUND);
                            }
                            return name;
                        });
    }

    /// @param marker null for the first page
    Page list(String folder, @Nullable String marker, int pageKeys) throws IOException {
        var options =
                new ListBlobsOptions().setPrefix(prefix + folder).setMaxResultsPerPage(pageKeys);
        return call(
                Request.LIST,
                folder,
                0,
                container -> {
                    PagedIterable<BlobItem> blobs = container.listBlobs(options, marker, null);
                    PagedResponse<BlobItem> page = blobs.iterableByPage().iterator().next();
                    return new Page(
                            page.getValue(),
                            Optional.ofNullable(page.getContinuationToken())
                                    .filter(next -> !next.isEmpty()));
                });
    }

    List<String> folders() throws IOException {
        return call(
                Request.LIST,
                "",
                0,
                container ->
                        container
                                .listBlobsByHierarchy(
                                        "/", new ListBlobsOptions().setPrefix(prefix), null)
                                .stream()
                                .filter(item -> Boolean.TRUE.equals(item.isPrefix()))
                                .map(item -> relative(item.getName()).replaceFirst("/$", ""))
                                .filter(name -> ObjectKey.ofListed(name).isPresent())
                                .toList());
    }

    /// A hierarchical namespace lists its directories as blobs, in another order, and has no
    /// versions.
    void requireFlatNamespace(HttpHeaders headers) {
        if (Boolean.parseBoolean(headers.getValue(HIERARCHICAL))
                || headers.getValue(RESOURCE_TYPE) != null) {
            throw ErrorCode.CONFIG_INVALID.error(
                    "cannot use %s: the account has a hierarchical namespace (Data Lake Storage), which Quorate does not support"
                            .formatted(address),
                    "No backup was changed.",
                    Remedy.check(
                            "use a storage account without a hierarchical namespace; copy existing"
                                    + " backups there with azcopy"));
        }
    }

    private BlockBlobClient blob(BlobContainerClient container, String name) {
        return container.getBlobClient(prefix + name).getBlockBlobClient();
    }

    private static void requireCode(BlobStorageException failed, BlobErrorCode expected) {
        if (!AzureFailures.codeOf(failed).equals(expected.toString())) {
            throw failed;
        }
    }

    private Context attemptLimit(long bytes) {
        return new Context(
                ATTEMPT_TIMEOUT,
                settings.attemptTimeout().plusSeconds(bytes / BYTES_PER_SECOND_MIN));
    }

    private static byte[] md5(byte[] content) {
        try {
            return MessageDigest.getInstance("MD5").digest(content);
        } catch (NoSuchAlgorithmException e) {
            throw new IllegalStateException(e);
        }
    }

    private interface Call<T> {
        T on(BlobContainerClient container) throws IOException;
    }

    /// Runs a call on another thread. The SDK has no limit that includes its retries and the login,
    /// and it reports an interruption in several ways.
    private <T> T call(Request request, String name, long bytes, Call<T> call) throws IOException {
        AzureConnection connection = AzureConnection.of(address, settings, environment);
        BlobContainerClient client = connection.client();
        var failures = new AzureFailures(connection, settings.specOf(), request, prefix + name);
        Duration limit = settings.callTimeout().plusSeconds(bytes / BYTES_PER_SECOND_MIN);
        try (var _ = Waiting.on(failures.server())) {
            return LIMITER.callWithTimeout(() -> call.on(client), limit);
        } catch (TimeoutException _) {
            throw failures.timedOut();
        } catch (InterruptedException _) {
            Thread.currentThread().interrupt();
            throw new InterruptedIOException(
                    "interrupted during a request to " + failures.server());
        } catch (UncheckedExecutionException failed) {
            throw failures.of(failed);
        } catch (ExecutionException failed) {
            throw ThreadFailure.of(failed);
        }
    }
}
