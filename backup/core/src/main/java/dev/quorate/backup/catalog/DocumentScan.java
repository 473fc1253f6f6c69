package dev.quorate.backup.catalog;

import dev.quorate.Text;
import dev.quorate.backup.format.DocumentException;
import dev.quorate.backup.format.SignatureStatus;
import dev.quorate.backup.format.SignedJson;
import dev.quorate.backup.format.UnreadableException;
import dev.quorate.backup.store.BackupStore;
import dev.quorate.backup.store.ObjectKey;
import dev.quorate.backup.store.StoredObject;
import dev.quorate.certs.VerifyingKey;

import java.io.IOException;
import java.nio.file.NoSuchFileException;
import java.time.DateTimeException;
import java.util.Optional;
import java.util.function.Function;

/// Reads the listed documents of a repository through its [RecordIndex]. A document is kept only in
/// its canonical form, and only if the trusted key has signed it for the name that it has. Padding
/// and copies therefore take no memory. It is thread-safe.
///
/// @param trusted empty if no document may be kept or taken from the index
public record DocumentScan(
        BackupStore store, RecordIndex.Pass records, Optional<VerifyingKey> trusted) {
    /// A type of document.
    ///
    /// @param name the only key under which a document counts
    public record Type<T extends Record>(Class<T> content, Function<T, ObjectKey> name) {}

    /// A valid document under its own name, with any signer.
    public record Document<T>(T content, SignatureStatus signature) {}

    /// Eight times the size of a usual manifest.
    private static final int UNTRUSTED_BYTES_MAX = 16 << 10;

    /// Reads a document from the index if possible, and otherwise from the store.
    ///
    /// @return empty if it was deleted, or if it is among the [RecordIndex.Pass#unread] objects
    /// @throws DocumentException if it is invalid or misplaced
    public <T extends Record> Optional<Document<T>> read(StoredObject listed, Type<T> type)
            throws IOException {
        var copy = records.find(listed).flatMap(bytes -> parseCopy(listed, type, bytes));
        return copy.isPresent() ? copy : readFromStore(listed, type);
    }

    /// Like [#read], but uses the index only if the store does not return the document.
    public <T extends Record> Optional<Document<T>> readFromStore(StoredObject listed, Type<T> type)
            throws IOException {
        try {
            return Optional.of(parse(listed, type, SignedJson.read(store, listed.key())));
        } catch (NoSuchFileException deleted) {
            return Optional.empty();
        } catch (UnreadableException failure) {
            var copy =
                    records.findUnreadable(listed).flatMap(bytes -> parseCopy(listed, type, bytes));
            if (copy.isEmpty()) {
                records.addUnread(listed, failure);
            }
            return copy;
        }
    }

    /// Returns the content of a document that was read, unless it is revoked.
    ///
    /// @throws DocumentException if the trusted key has not signed it
    public <T extends Record> Optional<T> readTrusted(StoredObject listed, Type<T> type)
            throws IOException {
        Optional<Document<T>> document = read(listed, type);
        return document.isPresent() ? requireTrusted(document.get()) : Optional.empty();
    }

    /// Like [#readTrusted], but as [#readFromStore] reads.
    public <T extends Record> Optional<T> readTrustedFromStore(StoredObject listed, Type<T> type)
            throws IOException {
        Optional<Document<T>> document = readFromStore(listed, type);
        return document.isPresent() ? requireTrusted(document.get()) : Optional.empty();
    }

    private <T> Optional<T> requireTrusted(Document<T> document) throws DocumentException {
        if (revokes(document.signature())) {
            return Optional.empty();
        }
        var problem = document.signature().problem("the document", trusted.orElseThrow());
        if (problem.isPresent()) {
            throw new DocumentException(problem.get().text());
        }
        return Optional.of(document.content());
    }

    /// Returns whether a document is as some key has signed it. An unusable one is then a forgery
    /// or a copy, and not a damaged record of the cluster.
    public boolean hasValidSignature(ObjectKey key) throws IOException {
        try {
            return SignedJson.read(store, key).signatureStatus() instanceof SignatureStatus.Signed;
        } catch (NoSuchFileException | DocumentException | UnreadableException _) {
            return false;
        }
    }

    boolean revokes(SignatureStatus signature) {
        return trusted.filter(signature::isRevokedBy).isPresent();
    }

    boolean trusts(SignatureStatus signature) {
        return trusted.filter(signature::isSignedBy).isPresent();
    }

    private <T extends Record> Optional<Document<T>> parseCopy(
            StoredObject listed, Type<T> type, byte[] copy) {
        try {
            return Optional.of(parse(listed, type, SignedJson.read(copy)))
                    .filter(document -> trusts(document.signature()));
        } catch (DocumentException damagedCopy) {
            return Optional.empty();
        }
    }

    private <T extends Record> Document<T> parse(StoredObject listed, Type<T> type, SignedJson json)
            throws DocumentException {
        boolean authentic = trusts(json.signatureStatus());
        var canonical = json.canonical();
        if (!authentic && canonical.length > UNTRUSTED_BYTES_MAX) {
            throw new DocumentException(
                    "the document is not signed by a trusted key, and is unusually large (%s)"
                            .formatted(Text.size(canonical.length)));
        }
        var content = json.as(type.content());
        requireName(listed.key(), type, content);
        if (authentic) {
            records.keep(listed, canonical);
        }
        return new Document<>(content, json.signatureStatus());
    }

    private static <T extends Record> void requireName(ObjectKey key, Type<T> type, T content)
            throws DocumentException {
        try {
            var name = type.name().apply(content);
            if (!name.equals(key)) {
                throw new DocumentException("stored under the wrong name: it belongs at " + name);
            }
        } catch (IllegalArgumentException | DateTimeException invalid) {
            throw new DocumentException("stored under the wrong name", invalid);
        }
    }
}
