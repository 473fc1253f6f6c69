package dev.quorate.backup.repository;

import com.google.common.collect.Sets;

import dev.quorate.backup.catalog.RecordIndex;
import dev.quorate.backup.catalog.RepositoryLayout;
import dev.quorate.backup.catalog.UnreadObjects;
import dev.quorate.backup.format.BackupId;
import dev.quorate.backup.format.ConcurrentReads;
import dev.quorate.backup.format.DocumentException;
import dev.quorate.backup.format.SignatureStatus;
import dev.quorate.backup.format.SignedJson;
import dev.quorate.backup.format.SmallObject;
import dev.quorate.backup.format.StoredInput;
import dev.quorate.backup.format.UnreadableException;
import dev.quorate.backup.log.segment.SegmentException;
import dev.quorate.backup.log.segment.SegmentFooter;
import dev.quorate.backup.log.segment.SegmentFormat;
import dev.quorate.backup.store.BackupStore;
import dev.quorate.backup.store.DatedBytes;
import dev.quorate.backup.store.ObjectKey;
import dev.quorate.backup.store.StoredObject;
import dev.quorate.certs.SigningKey;
import dev.quorate.certs.VerifyingKey;
import dev.quorate.io.DigestSet;
import dev.quorate.io.Sha256;

import java.io.IOException;
import java.nio.file.NoSuchFileException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.Stream;

/// Collects the signed objects of a repository that a new key will endorse: those that the current
/// key accepts, unless they were written since a leak.
///
/// The holder of a leaked key can sign any time, so only the time at which the store received an
/// object counts.
public final class EndorsementScan {
    private final RepositoryLayout layout;
    private final VerifyingKey current;
    private final Optional<Instant> leakedSince;
    private final List<VerifyingKey> successors = new ArrayList<>();
    private final Set<Sha256> endorsed = new HashSet<>();
    private final Set<BackupId> backups = new HashSet<>();
    private final Set<BackupId> excludedBackups = new TreeSet<>();
    private final Set<Sha256> excluded = new HashSet<>();
    private final UnreadObjects.Collector unread = new UnreadObjects.Collector();

    public EndorsementScan(String cluster, VerifyingKey current, Optional<Instant> leakedSince) {
        this.layout = new RepositoryLayout(cluster);
        this.current = current;
        this.leakedSince = leakedSince;
    }

    /// The totals of a scan. An object that is in several stores counts once.
    public record Summary(
            int endorsedObjects,
            int endorsedBackups,
            int excludedObjects,
            List<String> excludedBackups) {}

    private record Found(ObjectKey key, Sha256 content, boolean excluded) {}

    /// Adds the objects of one store.
    ///
    /// @param index provides the records that the store does not return
    /// @return whether the current key accepts any object there
    public boolean add(BackupStore store, RecordIndex index) throws IOException {
        var source = new Source(store, index, index.read());
        var any = new AtomicBoolean();
        try (Stream<StoredObject> objects = store.list(layout.cluster() + "/")) {
            ConcurrentReads.forEach(
                    objects,
                    object -> inspect(source, object),
                    found -> {
                        if (found.isPresent()) {
                            any.set(true);
                            record(found.get());
                        }
                    });
        }
        return any.get();
    }

    /// Excludes what an earlier successor of the key has not endorsed. Call this before [#add].
    public void respect(VerifyingKey successor) {
        successors.add(successor);
    }

    public DigestSet endorsed() {
        return DigestSet.of(endorsed);
    }

    /// Returns the objects that cannot be endorsed because their content is unknown.
    public UnreadObjects unread() {
        return unread.result();
    }

    public Summary summary() {
        return new Summary(
                endorsed.size(),
                backups.size(),
                Sets.difference(excluded, endorsed).size(),
                Sets.difference(excludedBackups, backups).stream()
                        .map(BackupId::toString)
                        .toList());
    }

    private record Source(BackupStore store, RecordIndex index, RecordIndex.Pass copies) {}

    /// The forms in which an object carries its signature.
    private enum Kind {
        INDEX,
        SEGMENT,
        DOCUMENT
    }

    private void record(Found found) {
        Set<Sha256> digests = found.excluded() ? excluded : endorsed;
        if (digests.size() > SigningKey.ENDORSED_MAX) {
            // A forger can add any number of objects. The caller refuses a list of this size.
            return;
        }
        digests.add(found.content());
        if (found.key().text().startsWith(layout.snapshots())) {
            Set<BackupId> ids = found.excluded() ? excludedBackups : backups;
            RepositoryLayout.parseBackupKey(found.key(), layout.snapshots())
                    .filter(place -> place.name().equals(RepositoryLayout.MANIFEST))
                    .ifPresent(place -> ids.add(place.id()));
        }
    }

    private Optional<Found> inspect(Source source, StoredObject object) throws IOException {
        Optional<Kind> kind = kindOf(object.key());
        if (kind.isEmpty()) {
            return Optional.empty();
        }
        try {
            return read(source, object, kind.get());
        } catch (UnreadableException failure) {
            // A repository works without its index.
            if (kind.get() != Kind.INDEX) {
                unread.add(failure);
            }
        } catch (NoSuchFileException | DocumentException | SegmentException _) {
            // The current key does not accept it either.
        }
        return Optional.empty();
    }

    /// Returns empty for a snapshot or the escrow, whose digest is in a document.
    private Optional<Kind> kindOf(ObjectKey key) {
        String name = key.text();
        if (key.equals(layout.index())) {
            return Optional.of(Kind.INDEX);
        }
        if (name.startsWith(layout.log())) {
            return Optional.of(Kind.SEGMENT);
        }
        if (name.endsWith(".json") && !name.startsWith(layout.endorsements())) {
            return Optional.of(Kind.DOCUMENT);
        }
        return Optional.empty();
    }

    private Optional<Found> read(Source source, StoredObject object, Kind kind) throws IOException {
        int length =
                switch (kind) {
                    case INDEX -> RecordIndex.READ_BYTES;
                    case SEGMENT -> SegmentFormat.FOOTER_BYTES_MAX;
                    case DOCUMENT -> SmallObject.READ_BYTES;
                };
        long from = kind == Kind.SEGMENT ? Math.max(0, object.bytes() - length) : 0;
        if (leakedSince.isPresent()) {
            // Neither a separate lookup nor a copy in the index will do: a forger could use them to
            // give new content the time of an old object.
            DatedBytes dated = StoredInput.readDated(source.store(), object.key(), from, length);
            boolean sinceLeak = !dated.received().isBefore(leakedSince.get());
            return accept(object, signature(source, kind, dated.bytes()), sinceLeak);
        }
        byte[] bytes;
        try {
            bytes = StoredInput.read(source.store(), object.key(), from, length);
        } catch (UnreadableException failure) {
            bytes = source.copies().findUnreadable(object).orElseThrow(() -> failure);
        }
        return accept(object, signature(source, kind, bytes), false);
    }

    private static SignatureStatus signature(Source source, Kind kind, byte[] bytes)
            throws IOException {
        return switch (kind) {
            case INDEX -> source.index().signature(bytes).orElseGet(SignatureStatus.Unsigned::new);
            case SEGMENT -> SegmentFooter.signature(SegmentFooter.decode(bytes));
            case DOCUMENT -> SignedJson.read(bytes).signatureStatus();
        };
    }

    private Optional<Found> accept(
            StoredObject object, SignatureStatus signature, boolean sinceLeak) {
        if (signature instanceof SignatureStatus.Signed signed && signed.isSignedBy(current)) {
            boolean revoked = successors.stream().anyMatch(signed::isRevokedBy);
            return Optional.of(new Found(object.key(), signed.content(), revoked || sinceLeak));
        }
        return Optional.empty();
    }
}
