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
import dev.quorate.backup.format.StoredInput;
import dev.quorate.backup.format.UnreadableException;
import dev.quorate.backup.log.segment.SegmentException;
import dev.quorate.backup.log.segment.SegmentFooter;
import dev.quorate.backup.log.segment.SegmentFormat;
import dev.quorate.backup.store.BackupStore;
import dev.quorate.backup.store.ObjectKey;
import dev.quorate.backup.store.StoredObject;
import dev.quorate.backup.store.fs.DirectoryCalls;
import dev.quorate.certs.SigningKey;
import dev.quorate.certs.VerifyingKey;
import dev.quorate.io.DigestSet;
import dev.quorate.io.Sha256;
import dev.quorate.manager.spec.value.StoreAddress;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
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

    /// What a scan has found. An object that is in several stores counts once.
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
    public boolean add(BackupStore store, StoreAddress address, RecordIndex index)
            throws IOException {
        var source = new Source(store, address, index, index.read());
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

    /// Also excludes what an earlier successor of the key has not endorsed. Call this before
    /// [#add].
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

    private record Source(
            BackupStore store, StoreAddress address, RecordIndex index, RecordIndex.Pass copies) {}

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
        try {
            if (signature(source, object) instanceof SignatureStatus.Signed signed
                    && signed.isSignedBy(current)) {
                return Optional.of(
                        new Found(
                                object.key(),
                                signed.content(),
                                successors.stream().anyMatch(signed::isRevokedBy)
                                        || writtenSinceLeak(source, object.key())));
            }
        } catch (UnreadableException failure) {
            unread.add(failure);
        } catch (NoSuchFileException | DocumentException | SegmentException _) {
            // The current key does not accept it either.
        }
        return Optional.empty();
    }

    private SignatureStatus signature(Source source, StoredObject object) throws IOException {
        String name = object.key().text();
        if (object.key().equals(layout.index())) {
            return source.index().signature().orElseGet(SignatureStatus.Unsigned::new);
        }
        boolean segment = name.startsWith(layout.log());
        boolean document = name.endsWith(".json") && !name.startsWith(layout.endorsements());
        if (!segment && !document) {
            // A document has the digest of each snapshot and of the escrow.
            return new SignatureStatus.Unsigned();
        }
        try {
            if (segment) {
                long from = Math.max(0, object.bytes() - SegmentFormat.FOOTER_BYTES_MAX);
                return ofFooter(
                        StoredInput.read(
                                source.store(),
                                object.key(),
                                from,
                                SegmentFormat.FOOTER_BYTES_MAX));
            }
            return SignedJson.read(source.store(), object.key()).signatureStatus();
        } catch (UnreadableException failure) {
            if (leakedSince.isPresent()) {
                // A forged index could give new content the time of an old object.
                throw failure;
            }
            byte[] copy = source.copies().findUnreadable(object).orElseThrow(() -> failure);
            return segment ? ofFooter(copy) : SignedJson.read(copy).signatureStatus();
        }
    }

    private static SignatureStatus ofFooter(byte[] tail) throws SegmentException {
        return SegmentFooter.signature(SegmentFooter.decode(tail));
    }

    /// Looks the time up after the content was read, because the object may have been replaced
    /// since the listing.
    private boolean writtenSinceLeak(Source source, ObjectKey key) throws IOException {
        if (leakedSince.isEmpty()) {
            return false;
        }
        if (source.address() instanceof StoreAddress.Directory(var root)) {
            // The owner of a file can set its modification time, but not its change time.
            Path file = root.resolve(key.text());
            var changed =
                    (FileTime)
                            DirectoryCalls.in(root)
                                    .get(() -> Files.getAttribute(file, "unix:ctime"));
            return !changed.toInstant().isBefore(leakedSince.get());
        }
        StoredObject stored =
                source.store().find(key).orElseThrow(() -> new NoSuchFileException(key.text()));
        // S3 reports whole seconds.
        return !stored.modified().isBefore(leakedSince.get().truncatedTo(ChronoUnit.SECONDS));
    }
}
