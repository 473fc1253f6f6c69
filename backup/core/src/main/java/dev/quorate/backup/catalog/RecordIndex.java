package dev.quorate.backup.catalog;

import static java.nio.charset.StandardCharsets.US_ASCII;

import com.google.common.primitives.Bytes;

import dev.quorate.OperatorException;
import dev.quorate.backup.format.DocumentException;
import dev.quorate.backup.format.SignatureStatus;
import dev.quorate.backup.format.StoredInput;
import dev.quorate.backup.format.UnreadableException;
import dev.quorate.backup.store.BackupStore;
import dev.quorate.backup.store.ObjectKey;
import dev.quorate.backup.store.ObjectSource;
import dev.quorate.backup.store.PutCondition;
import dev.quorate.backup.store.StoredObject;
import dev.quorate.certs.SigningKey;
import dev.quorate.certs.VerifyingKey;
import dev.quorate.io.DurableFiles;
import dev.quorate.io.Sha256;

import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.time.Instant;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;

/// Keeps copies of a repository's immutable records (documents and segment footers), so that a
/// catalog costs only its listings. The copies are in a local file, and in the signed object
/// `index` for machines that lack this file.
///
/// The index is never trusted more than the store. A copy is used only while the listing shows its
/// object with the same size and modification time, and readers check its signature as if it came
/// from the store. A missing or damaged index only costs requests.
public final class RecordIndex {
    /// Reading this many records one by one is cheaper than transferring the index.
    private static final int MISSING_MAX = 16;

    /// Ten times the index of a busy cluster with the default retention.
    private static final int BYTES_MAX = 16 << 20;

    private static final int ENTRY_HEAD_BYTES_MAX =
            Short.BYTES + ObjectKey.LENGTH_MAX + 2 * Long.BYTES + Integer.BYTES;
    private static final int SIGNATURE_BYTES = 64;

    /// The most that is read of the stored index.
    public static final int READ_BYTES = SIGNATURE_BYTES + BYTES_MAX;

    private static final byte[] MAGIC = "QUORIDX1".getBytes(US_ASCII);

    private final BackupStore store;
    private final RepositoryLayout layout;
    private final Optional<VerifyingKey> signer;
    private final Optional<Path> file;

    /// Takes the place of the file, if there is none.
    private volatile byte[] unsaved = new byte[0];

    /// @param signer the key that must have signed the stored index; empty to read every record
    ///   from the store
    /// @param file the local copy, which is created on demand
    public RecordIndex(
            BackupStore store,
            RepositoryLayout layout,
            Optional<VerifyingKey> signer,
            Optional<Path> file) {
        this.store = store;
        this.layout = layout;
        this.signer = signer;
        this.file = file;
    }

    /// Returns an index that has no records and keeps none.
    public static RecordIndex none(BackupStore store, RepositoryLayout layout) {
        return new RecordIndex(store, layout, Optional.empty(), Optional.empty());
    }

    /// Returns an index that accepts this signer instead, unless this one is [#none].
    public RecordIndex signedBy(VerifyingKey key) {
        return new RecordIndex(store, layout, signer.map(_ -> key), file);
    }

    /// @param modified milliseconds since the epoch
    private record Version(String key, long bytes, long modified) {
        static Version of(StoredObject listed) {
            return new Version(
                    listed.key().text(), listed.bytes(), listed.modified().toEpochMilli());
        }
    }

    /// Starts to read all records in these folders.
    public Pass read(String... folders) {
        return new Pass(List.of(folders));
    }

    /// One pass over the listings of some folders. It is thread-safe.
    public final class Pass {
        private final List<String> folders;
        private final Map<Version, byte[]> saved = load();
        private final Map<Version, byte[]> known = new HashMap<>(saved);
        private final Map<ObjectKey, Map.Entry<Version, byte[]>> kept = new HashMap<>();
        private final Map<String, Version> savedVersions = new HashMap<>();
        private final UnreadObjects.Collector unread = new UnreadObjects.Collector();
        private int missesUntilDownload = 1;

        private Pass(List<String> folders) {
            this.folders = folders;
            for (var version : saved.keySet()) {
                savedVersions.put(version.key(), version);
                if (!version.key().startsWith(layout.lineages())) {
                    missesUntilDownload = MISSING_MAX;
                }
            }
        }

        /// Returns the copy of a listed object's record. The caller checks its signature.
        public synchronized Optional<byte[]> find(StoredObject listed) throws IOException {
            var version = Version.of(listed);
            if (!known.containsKey(version) && --missesUntilDownload == 0) {
                download().forEach(known::putIfAbsent);
            }
            return Optional.ofNullable(known.get(version));
        }

        /// Like [#find], but always tries the stored index, because there is no other source.
        public synchronized Optional<byte[]> findUnreadable(StoredObject listed)
                throws IOException {
            missesUntilDownload = Math.min(missesUntilDownload, 1);
            return find(listed);
        }

        /// Records that neither the store nor the index has returned an object.
        ///
        /// @throws DocumentException if the listing shows that a known record was overwritten, as
        ///   ransomware does with an encryption key of its own
        public synchronized void addUnread(StoredObject listed, UnreadableException failure)
                throws DocumentException {
            var earlier = savedVersions.get(listed.key().text());
            if (earlier != null && !earlier.equals(Version.of(listed))) {
                // The old copy is the evidence for the next scan.
                kept.put(
                        listed.key(),
                        Map.entry(earlier, Objects.requireNonNull(saved.get(earlier))));
                throw new DocumentException(
                        "was overwritten, and now Quorate " + failure.problem());
            }
            unread.add(failure);
        }

        public UnreadObjects unread() {
            return unread.result();
        }

        /// Keeps a record that the trusted key has signed for this name, without any padding.
        public synchronized void keep(StoredObject listed, byte[] record) {
            if (signer.isPresent()) {
                kept.put(listed.key(), Map.entry(Version.of(listed), record));
            }
        }

        public synchronized void forget(ObjectKey key) {
            kept.remove(key);
        }

        /// Replaces the copies from the folders with those that were kept.
        public synchronized void save() throws IOException {
            known.keySet().removeIf(at -> folders.stream().anyMatch(at.key()::startsWith));
            kept.values().forEach(record -> known.put(record.getKey(), record.getValue()));
            if (known.size() != saved.size()
                    || known.entrySet().stream()
                            .anyMatch(
                                    at -> !Arrays.equals(at.getValue(), saved.get(at.getKey())))) {
                write(known);
            }
        }
    }

    /// Drops the copy of an object that has changed without a change in its listing.
    public void evict(ObjectKey key) throws IOException {
        var records = new HashMap<>(load());
        if (records.keySet().removeIf(at -> at.key().equals(key.text()))) {
            write(records);
        }
    }

    private void write(Map<Version, byte[]> records) throws IOException {
        if (file.isEmpty()) {
            unsaved = encode(records);
            return;
        }
        try {
            DurableFiles.directory(file.get().resolveSibling(""));
            DurableFiles.replaceWithoutSync(file.get(), encode(records));
        } catch (IOException | OperatorException readOnlyOrFull) {
            // The records are fetched again next time.
        }
    }

    /// Uploads the local copies if many of them are newer than the stored index. A failure is
    /// ignored, because the index is optional.
    public void publish(SigningKey key) throws InterruptedException {
        var records = load();
        try {
            if (records.size() < MISSING_MAX) {
                return;
            }
            long written =
                    store.find(layout.index())
                            .map(StoredObject::modified)
                            .orElse(Instant.EPOCH)
                            .toEpochMilli();
            if (records.keySet().stream().filter(at -> at.modified() > written).count()
                    >= MISSING_MAX) {
                var content = encode(records);
                var signed = Bytes.concat(key.sign(message(content)), content);
                store.put(layout.index(), ObjectSource.of(signed), PutCondition.ALWAYS);
            }
        } catch (IOException | OperatorException refused) {
            // The next backup tries again.
        }
    }

    private Map<Version, byte[]> download() throws IOException {
        if (signer.isEmpty()) {
            return Map.of();
        }
        try (var in = StoredInput.open(store, layout.index(), READ_BYTES)) {
            byte[] signature = in.readNBytes(SIGNATURE_BYTES);
            byte[] content = in.readNBytes(BYTES_MAX);
            return trusted(signature, content).isPresent() ? decode(content) : Map.of();
        } catch (NoSuchFileException | UnreadableException none) {
            return Map.of();
        }
    }

    /// Returns the signature of a stored index, if it is trusted.
    public Optional<SignatureStatus> signature(byte[] stored) {
        int split = Math.min(SIGNATURE_BYTES, stored.length);
        return trusted(
                Arrays.copyOf(stored, split), Arrays.copyOfRange(stored, split, stored.length));
    }

    private Optional<SignatureStatus> trusted(byte[] signature, byte[] content) {
        byte[] message = message(content);
        return signer.stream()
                .flatMap(key -> key.andPredecessors().stream())
                .filter(key -> key.verify(message, signature))
                .map(key -> new SignatureStatus.Signed(key, Sha256.ofBytes(message)))
                .filter(signed -> signed.isSignedBy(signer.orElseThrow()))
                .map(SignatureStatus.class::cast)
                .findFirst();
    }

    /// Returns the bytes that an index's signature covers: the magic and the digest of the content.
    /// No document or footer starts with the magic, so the signature is valid only for an index.
    private static byte[] message(byte[] content) {
        return Bytes.concat(MAGIC, Sha256.newDigest().digest(content));
    }

    private Map<Version, byte[]> load() {
        try {
            if (file.isEmpty()) {
                return decode(unsaved);
            }
            return Files.size(file.get()) > BYTES_MAX
                    ? Map.of()
                    : decode(Files.readAllBytes(file.get()));
        } catch (IOException missing) {
            return Map.of();
        }
    }

    private static byte[] encode(Map<Version, byte[]> records) throws IOException {
        var bytes = new ByteArrayOutputStream();
        var out = new DataOutputStream(bytes);
        out.write(MAGIC);
        for (var record : records.entrySet()) {
            if (out.size() + ENTRY_HEAD_BYTES_MAX + record.getValue().length > BYTES_MAX) {
                // The other records are fetched from the store.
                break;
            }
            out.writeUTF(record.getKey().key());
            out.writeLong(record.getKey().bytes());
            out.writeLong(record.getKey().modified());
            out.writeInt(record.getValue().length);
            out.write(record.getValue());
        }
        return bytes.toByteArray();
    }

    private static Map<Version, byte[]> decode(byte[] content) {
        var records = new HashMap<Version, byte[]>();
        var in = new DataInputStream(new ByteArrayInputStream(content));
        try {
            if (Arrays.equals(in.readNBytes(MAGIC.length), MAGIC)) {
                while (in.available() > 0) {
                    var version = new Version(in.readUTF(), in.readLong(), in.readLong());
                    records.put(version, in.readNBytes(Math.max(0, in.readInt())));
                }
            }
        } catch (IOException damaged) {
            // The remaining records are fetched from the store.
        }
        return records;
    }
}
