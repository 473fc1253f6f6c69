package dev.quorate.backup.store.azure;

import com.azure.storage.blob.models.BlobItem;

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
import dev.quorate.backup.store.azure.AzureContainer.Page;
import dev.quorate.backup.store.azure.AzureContainer.Range;
import dev.quorate.backup.store.azure.AzureContainer.Write;
import dev.quorate.backup.store.remote.SortedListing;
import dev.quorate.backup.store.remote.WriteCheck;
import dev.quorate.io.DigestingOutput;
import dev.quorate.manager.spec.value.AzureAddress;

import org.jspecify.annotations.Nullable;

import java.io.IOException;
import java.io.InputStream;
import java.nio.file.NoSuchFileException;
import java.time.Duration;
import java.time.Instant;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.BiConsumer;
import java.util.stream.Stream;

/// A backup store in a container of Azure Blob Storage. Each object is a block blob.
final class AzureStore implements BackupStore {
    /// The most that Azure returns. Its API version has no start for a listing, so [#listAfter]
    /// reads the whole folder, which is one page for the default recovery window.
    private static final int PAGE_KEYS = 5000;

    private final AzureAddress address;
    private final StoreSettings settings;
    private final AzureContainer container;

    private volatile boolean accountChecked;

    /// @param environment the variables of this process
    AzureStore(AzureAddress address, StoreSettings settings, Map<String, String> environment) {
        this.address = address;
        this.settings = settings;
        this.container = new AzureContainer(address, settings, environment);
    }

    @Override
    public PutResult put(ObjectKey key, ObjectSource source, PutCondition condition)
            throws IOException, InterruptedException {
        checkAccount();
        try (var upload =
                new AzureUpload(container, key.text(), settings, source.expectedBytes())) {
            var out = new DigestingOutput(upload.content());
            source.writeTo(out);
            upload.content().finish();
            return publish(upload, condition, new WriteCheck(this, key, out.digest()));
        }
    }

    private PutResult publish(AzureUpload upload, PutCondition condition, WriteCheck check)
            throws IOException {
        if (upload.publish(condition) == Write.DONE) {
            return check.stored();
        }
        Optional<PutResult> found = check.compare();
        if (found.isEmpty()) {
            // The other blob has been deleted, or the name has only the blocks of a failed upload.
            // Azurite refuses a single create-only request for those.
            if (upload.publishAsBlocks(condition) == Write.DONE) {
                return check.stored();
            }
            found = check.compare();
        }
        return found.filter(result ->
                        condition == PutCondition.IF_ABSENT || result.equals(check.stored()))
                .orElseThrow(() -> check.vanished(address));
    }

    @Override
    public InputStream open(ObjectKey key, long offset) throws IOException {
        return download(key, offset, AzureDownload.FIRST_RANGE_BYTES);
    }

    @Override
    public DatedBytes readDated(ObjectKey key, long offset, int length) throws IOException {
        return download(key, offset, Math.clamp(length, 1, AzureDownload.FIRST_RANGE_BYTES))
                .readDated(length);
    }

    private AzureDownload download(ObjectKey key, long offset, int firstBytes) throws IOException {
        checkAccount();
        checkOffset(offset >= 0, offset, key);
        Optional<Range> first = container.read(key.text(), offset, firstBytes, null);
        if (first.isPresent()) {
            return new AzureDownload(container, key.text(), offset, first.get());
        }
        // Azure refuses a range that starts at the end, and so every range of an empty blob.
        StoredObject blob = find(key).orElseThrow(() -> new NoSuchFileException(key.text()));
        checkOffset(offset <= blob.bytes(), offset, key);
        if (offset < blob.bytes()) {
            throw new IOException("%s was replaced during the download".formatted(key));
        }
        return new AzureDownload(
                container, key.text(), offset, new Range(new byte[0], offset, "", blob.modified()));
    }

    private static void checkOffset(boolean inside, long offset, ObjectKey key) {
        if (!inside) {
            throw new IllegalArgumentException(
                    "offset %d is out of range for %s".formatted(offset, key));
        }
    }

    @Override
    public Stream<StoredObject> list(String folder) throws IOException {
        return list(folder, PAGE_KEYS);
    }

    @Override
    public Stream<StoredObject> list(String folder, int pageKeys) throws IOException {
        if (!folder.isEmpty()) {
            KeyPrefix.key(folder);
        }
        checkAccount();
        return SortedListing.of(new Listing(folder, pageKeys), (first, _) -> first);
    }

    /// Fetches the blobs under a folder, page by page.
    private final class Listing implements SortedListing.Pages<StoredObject> {
        private final String folder;
        private final int pageKeys;
        private final Set<String> markers = new HashSet<>();
        private @Nullable String marker;

        Listing(String folder, int pageKeys) {
            this.folder = folder;
            this.pageKeys = pageKeys;
        }

        @Override
        public boolean fetch(BiConsumer<ObjectKey, StoredObject> entries) throws IOException {
            Page page = container.list(folder, marker, pageKeys);
            for (BlobItem blob : page.items()) {
                long bytes = blob.getProperties().getContentLength();
                Instant modified = blob.getProperties().getLastModified().toInstant();
                ObjectKey.ofListed(container.relative(blob.getName()))
                        .ifPresent(
                                key -> entries.accept(key, new StoredObject(key, bytes, modified)));
            }
            if (page.next().isPresent() && !markers.add(page.next().get())) {
                throw SortedListing.unusable(
                        "the server returned the same page twice",
                        "bypass any cache or gateway in front of the store");
            }
            marker = page.next().orElse(null);
            return marker != null;
        }
    }

    @Override
    public List<String> folders() throws IOException {
        checkAccount();
        return container.folders();
    }

    @Override
    public Optional<StoredObject> find(ObjectKey key) throws IOException {
        checkAccount();
        return container
                .properties(key.text())
                .map(blob ->
                        new StoredObject(
                                key, blob.getBlobSize(), blob.getLastModified().toInstant()));
    }

    @Override
    public void delete(ObjectKey key) throws IOException {
        checkAccount();
        container.delete(key.text());
    }

    /// Checks the kind of the account once.
    private void checkAccount() throws IOException {
        if (accountChecked) {
            return;
        }
        container.requireFlatNamespace(container.accountHeaders());
        accountChecked = true;
    }

    @Override
    public StoreCapabilities capabilities() {
        return new StoreCapabilities(
                StoreCapabilities.ConditionalWrites.HONORED,
                StoreCapabilities.ConditionalWrites.HONORED);
    }

    @Override
    public Optional<Duration> clockAhead() {
        return container.clockAhead();
    }

    /// Only Azure's management API shows versioning and immutability. The listing reports a store
    /// that cannot be used at all.
    @Override
    public StoreProtection protection() throws IOException {
        checkAccount();
        var _ = container.list("", null, 1);
        return StoreProtection.UNKNOWN;
    }

    /// Does nothing, because the stores of a process share their clients.
    @Override
    public void close() {}
}
