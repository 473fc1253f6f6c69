package dev.quorate.backup.format;

import dev.quorate.backup.store.BackupStore;
import dev.quorate.backup.store.ObjectKey;
import dev.quorate.backup.store.ObjectSource;
import dev.quorate.backup.store.PutCondition;
import dev.quorate.backup.store.PutResult;

import java.io.IOException;
import java.util.Arrays;

/// Reads and writes objects that fit in memory, such as JSON documents.
public final class SmallObject {
    /// One byte more than a document may have, so that the parser rejects a larger one.
    public static final int READ_BYTES = CanonicalJson.BYTES_MAX + 1;

    private SmallObject() {}

    static byte[] read(BackupStore store, ObjectKey key) throws IOException {
        return StoredInput.read(store, key, 0, READ_BYTES);
    }

    /// Creates an object unless it exists, then reads it back.
    ///
    /// @return whether the object now contains exactly these bytes; false if it already existed
    public static boolean publish(BackupStore store, ObjectKey key, byte[] bytes)
            throws IOException, InterruptedException {
        return switch (store.put(key, ObjectSource.of(bytes), PutCondition.IF_ABSENT)) {
            case PutResult.Stored _ -> Arrays.equals(read(store, key), bytes);
            case PutResult.AlreadyExists _ -> false;
        };
    }
}
