package dev.quorate.backup.log;

import dev.quorate.backup.catalog.RecordIndex;
import dev.quorate.backup.catalog.RepositoryLayout;
import dev.quorate.backup.encryption.AgeIdentities;
import dev.quorate.backup.format.DocumentException;
import dev.quorate.backup.format.StoredInput;
import dev.quorate.backup.format.UnreadableException;
import dev.quorate.backup.log.LogCatalog.Unusable;
import dev.quorate.backup.log.segment.EncryptedBody;
import dev.quorate.backup.log.segment.Segment;
import dev.quorate.backup.log.segment.SegmentCursor;
import dev.quorate.backup.log.segment.SegmentException;
import dev.quorate.backup.log.segment.SegmentException.Kind;
import dev.quorate.backup.log.segment.SegmentFile;
import dev.quorate.backup.log.segment.SegmentFooter;
import dev.quorate.backup.log.segment.SegmentFormat;
import dev.quorate.backup.log.segment.SegmentHeader;
import dev.quorate.backup.store.BackupStore;
import dev.quorate.backup.store.StoredObject;
import dev.quorate.certs.VerifyingKey;
import dev.quorate.io.DiskReserve;

import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;

/// Reads segments from a store: only the footer for the catalog, or the whole object for its
/// events.
final class SegmentFetcher {
    /// Enough for the segment header plus an age header with the maximum number of recipients.
    private static final int HEAD_BYTES = 64 << 10;

    private final BackupStore store;
    private final VerifyingKey trusted;
    private final AgeIdentities identities;
    private final Map<List<String>, Boolean> opened = new ConcurrentHashMap<>();
    private final SegmentReuse reuse = new SegmentReuse();

    SegmentFetcher(BackupStore store, VerifyingKey trusted, AgeIdentities identities) {
        this.store = store;
        this.trusted = trusted;
        this.identities = identities;
    }

    /// The result of reading a segment's footer.
    sealed interface FooterResult {
        record Usable(LogCatalog.Entry entry) implements FooterResult {}

        record Rejected(Unusable why) implements FooterResult {}

        /// The segment is revoked, was deleted after it was listed, or the store did not return it.
        record Gone() implements FooterResult {}
    }

    /// @param records the index to take the footer from and to keep it in
    FooterResult readFooter(
            StoredObject listed,
            RepositoryLayout.SegmentLocation location,
            RecordIndex.Pass records)
            throws IOException {
        var copy =
                records.find(listed).flatMap(bytes -> parseCopy(listed, location, bytes, records));
        return copy.isPresent() ? copy.get() : readFooterFromStore(listed, location, records);
    }

    private Optional<FooterResult> parseCopy(
            StoredObject listed,
            RepositoryLayout.SegmentLocation location,
            byte[] copy,
            RecordIndex.Pass records) {
        try {
            return Optional.of(usable(listed, location, copy, records));
        } catch (SegmentException damagedCopy) {
            return Optional.empty();
        }
    }

    /// Like [#readFooter], but uses the index only if the store does not return the segment.
    FooterResult readFooterFromStore(
            StoredObject listed,
            RepositoryLayout.SegmentLocation location,
            RecordIndex.Pass records)
            throws IOException {
        try {
            return fetchFooter(listed, location, records);
        } catch (UnreadableException failure) {
            return records.findUnreadable(listed)
                    .flatMap(bytes -> parseCopy(listed, location, bytes, records))
                    .orElseGet(() -> unread(listed, failure, records));
        } catch (SegmentException unusable) {
            if (unusable.kind() == Kind.REVOKED) {
                return new FooterResult.Gone();
            }
            return new FooterResult.Rejected(new Unusable(listed.key(), unusable));
        } catch (NoSuchFileException gone) {
            return new FooterResult.Gone();
        }
    }

    /// @param tail bytes that end with the footer
    private FooterResult usable(
            StoredObject listed,
            RepositoryLayout.SegmentLocation location,
            byte[] tail,
            RecordIndex.Pass records)
            throws SegmentException {
        var segment = SegmentFooter.decode(tail);
        SegmentFile.requireSigner(segment, trusted);
        SegmentFile.requireName(segment, listed.bytes(), location.lineage(), location.name());
        int from = tail.length - SegmentFooter.length(tail);
        records.keep(listed, from == 0 ? tail : Arrays.copyOfRange(tail, from, tail.length));
        return new FooterResult.Usable(
                new LogCatalog.Entry(listed.key(), location.name(), segment));
    }

    private FooterResult fetchFooter(
            StoredObject listed,
            RepositoryLayout.SegmentLocation location,
            RecordIndex.Pass records)
            throws IOException {
        var key = listed.key();
        long size = listed.bytes();
        try {
            long from = Math.max(0, size - SegmentFormat.FOOTER_BYTES_MAX);
            return usable(
                    listed,
                    location,
                    StoredInput.read(store, key, from, SegmentFormat.FOOTER_BYTES_MAX),
                    records);
        } catch (SegmentException unusable) {
            if (unusable.kind() == Kind.CORRUPT) {
                // The header gives a better diagnosis: the object may be truncated or not a
                // segment.
                var head = StoredInput.read(store, key, 0, SegmentFormat.HEADER_BYTES_MAX);
                SegmentFile.requireSize(SegmentHeader.decode(head), size);
            }
            throw unusable;
        }
    }

    private static FooterResult unread(
            StoredObject listed, UnreadableException failure, RecordIndex.Pass records) {
        try {
            records.addUnread(listed, failure);
            return new FooterResult.Gone();
        } catch (DocumentException overwritten) {
            return new FooterResult.Rejected(
                    new Unusable(listed.key(), String.valueOf(overwritten.getMessage())));
        }
    }

    /// Downloads a segment and checks all of it. The download stops just past the size in the
    /// signed footer, because a store could return unlimited data.
    ///
    /// @param file created by this method; the caller deletes it
    SegmentFile fetch(LogCatalog.Entry entry, Path file) throws IOException {
        var ownerOnly =
                PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString("rw-------"));
        Files.deleteIfExists(file);
        Files.createFile(file, ownerOnly);

        try (var in = StoredInput.open(store, entry.key(), entry.segment().objectBytes());
                var out = DiskReserve.output(file, StandardOpenOption.TRUNCATE_EXISTING)) {
            in.transferTo(out);
        }
        return SegmentFile.open(file, entry.lineage(), entry.name(), trusted);
    }

    SegmentReuse reuse() {
        return reuse;
    }

    SegmentCursor read(SegmentFile fetched) throws IOException {
        return fetched.read(identities);
    }

    /// Returns whether the body is unencrypted or one of the identities opens it.
    boolean decryptable(Segment segment) {
        return segment.encryption()
                .map(with -> opened.computeIfAbsent(with.recipients(), identities::opens))
                .orElse(true);
    }

    /// Tests the identities against the age header of an encrypted segment.
    ///
    /// @throws dev.quorate.OperatorException [dev.quorate.Failure#WRONG_KEY] if none can decrypt it
    void requireDecryptable(LogCatalog.Entry entry) throws IOException {
        var head = StoredInput.read(store, entry.key(), 0, HEAD_BYTES);
        int bodyAt = SegmentHeader.decode(head).encode().length;
        EncryptedBody.open(
                new ByteArrayInputStream(head, bodyAt, head.length - bodyAt),
                entry.segment(),
                identities);
    }
}
