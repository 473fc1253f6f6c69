package dev.quorate.app.backup;

import dev.quorate.ErrorCode;
import dev.quorate.NoticeListener;
import dev.quorate.OperatorException;
import dev.quorate.Remedy;
import dev.quorate.backup.catalog.RepositoryLayout;
import dev.quorate.backup.format.StoredInput;
import dev.quorate.backup.format.UnreadableException;
import dev.quorate.backup.repository.Stores;
import dev.quorate.backup.store.BackupStore;
import dev.quorate.backup.store.ObjectKey;
import dev.quorate.backup.store.ObjectSource;
import dev.quorate.backup.store.PutCondition;
import dev.quorate.backup.store.PutResult;
import dev.quorate.backup.store.StoreOpener;
import dev.quorate.backup.store.StoreProtection;
import dev.quorate.backup.store.StoreProvider;
import dev.quorate.backup.store.StoreSettings;
import dev.quorate.backup.store.StoredObject;
import dev.quorate.manager.spec.value.StoreAddress;

import java.io.IOException;
import java.io.InterruptedIOException;
import java.nio.channels.ClosedByInterruptException;
import java.nio.file.NoSuchFileException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/// Tries each kind of request that backups and restores send to a store.
///
/// A first backup shows too little: it may fit in one part and one page, and it replaces nothing.
/// The test objects are outside the cluster's folder and have fixed names, so that a rerun removes
/// those of a killed run.
public final class StoreTrial {
    private static final int SMALL_BYTES = 1000;
    private static final int OFFSET = 100;

    private final StoreOpener stores;
    private final StoreAddress address;
    private final String cluster;
    private final String folder;
    private final ObjectKey document;
    private final ObjectKey snapshot;
    private final Set<ObjectKey> written = new LinkedHashSet<>();

    private interface Step {
        void run() throws IOException, InterruptedException;
    }

    public StoreTrial(StoreOpener stores, StoreAddress address, String cluster) {
        this.stores = stores;
        this.address = address;
        this.cluster = cluster;
        // No cluster name has an underscore.
        this.folder = "quorate_access_check/" + cluster + "/";
        this.document = new ObjectKey(folder + "document.json");
        this.snapshot = new ObjectKey(folder + "snapshot/data.zst");
    }

    /// @param notices is warned of failures that prevent neither a backup nor an ordinary restore
    /// @throws OperatorException if the store cannot be used
    public void run(NoticeListener notices) throws IOException, InterruptedException {
        byte[] data =
                content(
                        address.isRemote()
                                ? StoreSettings.DEFAULT.partBytes() + SMALL_BYTES
                                : SMALL_BYTES);
        byte[] first = content(SMALL_BYTES);
        byte[] second = content(SMALL_BYTES + 1);
        try (BackupStore store = stores.open(address)) {
            try {
                step("write an object", () -> createFirst(store, first));
                step("read an object", () -> requireContent(store, document, first, 0));
                step("replace an object", () -> replace(store, second));
                step(
                        "read part of an object",
                        () -> requireContent(store, document, second, OFFSET));
                step("write a large object", () -> create(store, snapshot, data));
                step("read a large object", () -> requireContent(store, snapshot, data, 0));
                step(
                        "list objects",
                        () ->
                                requireListed(
                                        store,
                                        Map.of(
                                                document,
                                                (long) second.length,
                                                snapshot,
                                                (long) data.length)));
            } catch (OperatorException failed) {
                if (failed.code() != ErrorCode.STORE_UNREACHABLE) {
                    deleteWritten(store, notices);
                }
                throw failed;
            }
            try {
                step("read an earlier version", () -> readVersion(store, second));
            } catch (OperatorException failed) {
                notices.warning("--store-time will not work: " + failed.problem());
            }
            deleteWritten(store, notices);
        }
    }

    /// Sends only requests that change nothing.
    ///
    /// @return whether the store already has a repository of this name
    /// @throws OperatorException if the store cannot be read
    boolean runReadOnly() throws IOException, InterruptedException {
        try (BackupStore store = stores.open(address)) {
            step("list objects", () -> requireListed(store, Map.of()));
            var found = new ArrayList<StoredObject>();
            step(
                    "look up an object",
                    () ->
                            store.find(new RepositoryLayout(cluster).clusterManifest())
                                    .ifPresent(found::add));
            return !found.isEmpty();
        }
    }

    private void step(String action, Step step) throws IOException, InterruptedException {
        try {
            step.run();
        } catch (InterruptedIOException | ClosedByInterruptException interrupted) {
            throw interrupted;
        } catch (UnreadableException failed) {
            throw failure(action, Objects.requireNonNull(failed.getCause()));
        } catch (OperatorException | IOException failed) {
            throw failure(action, failed);
        }
    }

    private OperatorException failure(String action, Throwable cause) {
        String failed = "cannot %s in %s: ".formatted(action, address);
        if (cause instanceof OperatorException known) {
            return known.withProblem(failed + known.problem());
        }
        String reason =
                cause instanceof NoSuchFileException
                        ? "the store does not return an object that it has just accepted"
                        : String.valueOf(cause.getMessage());
        return ErrorCode.STORE_FAILED.error(
                failed + reason,
                "No backup was changed.",
                Remedy.check(
                        "bypass any cache or gateway in front of the store, or use another store;"
                                + " see docs/guide/stores.md"),
                cause);
    }

    /// Writes the trial's first object. A denial is explained if a write with other settings
    /// succeeds.
    private void createFirst(BackupStore store, byte[] content)
            throws IOException, InterruptedException {
        try {
            create(store, document, content);
        } catch (OperatorException denied) {
            List<StoreProvider.WriteVariant> variants =
                    Stores.provider(address).writeVariants(address);
            // Only the setting may differ between the write that fails and the one that succeeds.
            if (denied.code() != ErrorCode.STORE_DENIED
                    || variants.isEmpty()
                    || accepts(address, content)) {
                throw denied;
            }
            for (StoreProvider.WriteVariant variant : variants) {
                if (accepts(variant.address(), content)) {
                    throw denied.withProblem(denied.problem() + "; " + variant.finding())
                            .withRemedy(variant.remedy());
                }
            }
            throw denied;
        }
    }

    private boolean accepts(StoreAddress variant, byte[] content)
            throws IOException, InterruptedException {
        try (BackupStore store = stores.open(variant)) {
            store.put(document, ObjectSource.of(content), PutCondition.ALWAYS);
            written.add(document);
            return true;
        } catch (OperatorException _) {
            return false;
        }
    }

    private void create(BackupStore store, ObjectKey key, byte[] content)
            throws IOException, InterruptedException {
        PutResult result = store.put(key, ObjectSource.of(content), PutCondition.IF_ABSENT);
        written.add(key);
        if (result instanceof PutResult.AlreadyExists) {
            // An earlier run has left the object.
            store.put(key, ObjectSource.of(content), PutCondition.ALWAYS);
        }
    }

    private void replace(BackupStore store, byte[] content)
            throws IOException, InterruptedException {
        store.put(document, ObjectSource.of(content), PutCondition.ALWAYS);
        requireContent(store, document, content, 0);
    }

    private static void requireContent(BackupStore store, ObjectKey key, byte[] content, int offset)
            throws IOException {
        byte[] read = StoredInput.read(store, key, offset, content.length + 1);
        if (!Arrays.equals(read, 0, read.length, content, offset, content.length)) {
            throw new IOException("the content of %s differs from what was written".formatted(key));
        }
    }

    private void requireListed(BackupStore store, Map<ObjectKey, Long> sizes) throws IOException {
        try (Stream<StoredObject> objects = store.list(folder, /* pageKeys= */ 1)) {
            Map<ObjectKey, Long> listed =
                    objects.filter(object -> sizes.containsKey(object.key()))
                            .collect(Collectors.toMap(StoredObject::key, StoredObject::bytes));
            if (!listed.equals(sizes)) {
                throw new IOException("the listing lacks a new object, or shows a wrong size");
            }
        }
    }

    private void readVersion(BackupStore store, byte[] content) throws IOException {
        StoreProtection.Level level = store.protection().level();
        if (level != StoreProtection.Level.VERSIONED && level != StoreProtection.Level.LOCKED) {
            return;
        }
        try (BackupStore past = stores.open(address.asOf(Optional.of(Instant.MAX)))) {
            requireContent(past, document, content, 0);
        }
    }

    private void deleteWritten(BackupStore store, NoticeListener notices) throws IOException {
        try {
            for (ObjectKey key : written) {
                store.delete(key);
            }
        } catch (OperatorException denied) {
            notices.warning("retention cannot delete old backups: " + denied.problem());
        }
    }

    /// Returns bytes without a pattern, so that a wrong range or a misplaced part shows.
    private static byte[] content(int length) {
        var bytes = new byte[length];
        new Random(length).nextBytes(bytes);
        return bytes;
    }
}
