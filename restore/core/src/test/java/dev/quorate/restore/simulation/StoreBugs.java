package dev.quorate.restore.simulation;

import dev.quorate.backup.store.BackupStore;
import dev.quorate.backup.store.ForwardingStore;
import dev.quorate.backup.store.ObjectKey;
import dev.quorate.backup.store.ObjectSource;
import dev.quorate.backup.store.PutCondition;
import dev.quorate.backup.store.PutResult;
import dev.quorate.backup.store.StoredObject;

import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.HashMap;
import java.util.HexFormat;
import java.util.Map;
import java.util.stream.Stream;

/// Planted bugs in the use of the backup store.
final class StoreBugs {
    private StoreBugs() {}

    private static byte[] bytes(ObjectSource source) throws IOException, InterruptedException {
        var written = new ByteArrayOutputStream();
        source.writeTo(written);
        return written.toByteArray();
    }

    /// Verifies an upload against its own buffer instead of the store.
    static BackupStore skipsReadBack(BackupStore store) {
        return new ForwardingStore(store) {
            private final Map<ObjectKey, byte[]> sent = new HashMap<>();

            @Override
            public PutResult put(ObjectKey key, ObjectSource source, PutCondition condition)
                    throws IOException, InterruptedException {
                var bytes = bytes(source);
                sent.put(key, bytes);
                return super.put(key, ObjectSource.of(bytes), condition);
            }

            @Override
            public InputStream open(ObjectKey key, long offset) throws IOException {
                var bytes = sent.get(key);
                return bytes == null || offset > 0
                        ? super.open(key, offset)
                        : new ByteArrayInputStream(bytes);
            }
        };
    }

    /// Uploads the data after its manifest.
    static BackupStore publishesManifestFirst(BackupStore store) {
        return new ForwardingStore(store) {
            private final Map<ObjectKey, byte[]> later = new HashMap<>();

            @Override
            public PutResult put(ObjectKey key, ObjectSource source, PutCondition condition)
                    throws IOException, InterruptedException {
                var bytes = bytes(source);
                if (key.text().endsWith("/data.zst")) {
                    later.put(key, bytes);
                    return new PutResult.Stored(bytes.length, sha256(bytes));
                }
                var put = super.put(key, ObjectSource.of(bytes), condition);
                for (var data : later.entrySet()) {
                    var _ = super.put(data.getKey(), ObjectSource.of(data.getValue()), condition);
                }
                later.clear();
                return put;
            }

            @Override
            public InputStream open(ObjectKey key, long offset) throws IOException {
                var bytes = later.get(key);
                return bytes == null ? super.open(key, offset) : new ByteArrayInputStream(bytes);
            }
        };
    }

    private static String sha256(byte[] bytes) {
        try {
            return HexFormat.of().formatHex(MessageDigest.getInstance("SHA-256").digest(bytes));
        } catch (NoSuchAlgorithmException e) {
            throw new IllegalStateException(e);
        }
    }

    static BackupStore dropsGapRecords(BackupStore store) {
        return new ForwardingStore(store) {
            @Override
            public PutResult put(ObjectKey key, ObjectSource source, PutCondition condition)
                    throws IOException, InterruptedException {
                var bytes = bytes(source);
                return key.text().contains("/gaps/")
                        ? new PutResult.Stored(bytes.length, sha256(bytes))
                        : super.put(key, ObjectSource.of(bytes), condition);
            }

            @Override
            public InputStream open(ObjectKey key, long offset) throws IOException {
                return key.text().contains("/gaps/")
                        ? InputStream.nullInputStream()
                        : super.open(key, offset);
            }
        };
    }

    /// Hides the lineage records, so that a rollback never starts a new lineage.
    static BackupStore ignoresRollback(BackupStore store) {
        return new ForwardingStore(store) {
            @Override
            public Stream<StoredObject> list(String folder) throws IOException {
                return folder.endsWith("/lineages/") ? Stream.empty() : super.list(folder);
            }
        };
    }
}
