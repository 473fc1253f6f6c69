package dev.quorate.backup.store.remote;

import dev.quorate.ErrorCode;
import dev.quorate.OperatorException;
import dev.quorate.Remedy;
import dev.quorate.backup.store.BackupStore;
import dev.quorate.backup.store.ObjectKey;
import dev.quorate.backup.store.PutResult;
import dev.quorate.backup.store.StoredObject;
import dev.quorate.io.ContentDigest;
import dev.quorate.manager.spec.value.StoreAddress;

import java.io.IOException;
import java.io.InputStream;
import java.nio.file.NoSuchFileException;
import java.util.Optional;

/// Finds out whose content a key has after a write was refused. A client retries a request whose
/// response was lost, so the refusal can result from its own successful attempt.
///
/// @param digest that of the uploaded content
public record WriteCheck(BackupStore store, ObjectKey key, ContentDigest digest) {
    /// Returns the result of a write that has succeeded.
    public PutResult stored() {
        return new PutResult.Stored(digest.bytes(), digest.sha256());
    }

    /// Compares the existing object with the uploaded content. Returns empty if there is no object.
    public Optional<PutResult> compare() throws IOException {
        Optional<StoredObject> existing = store.find(key);
        if (existing.isEmpty()) {
            return Optional.empty();
        }
        PutResult different = new PutResult.AlreadyExists(existing.get());
        if (existing.get().bytes() != digest.bytes()) {
            return Optional.of(different);
        }
        try (InputStream in = store.open(key, 0)) {
            return Optional.of(ContentDigest.of(in).equals(digest) ? stored() : different);
        } catch (NoSuchFileException _) {
            return Optional.empty();
        } catch (OperatorException failed) {
            if (failed.code() != ErrorCode.OBJECT_IN_COLD_STORAGE) {
                throw failed;
            }
            // The object is too old to be the result of this write.
            return Optional.of(different);
        }
    }

    /// Returns the error for an upload whose content the store does not have.
    public OperatorException vanished(StoreAddress address) {
        return ErrorCode.STORE_FAILED.error(
                "%s/%s was uploaded, but the store does not return it".formatted(address, key),
                "No other object was changed.",
                Remedy.check("run the command again"));
    }
}
