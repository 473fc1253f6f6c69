package dev.quorate.backup.repository;

import com.google.common.io.ByteStreams;

import dev.quorate.backup.catalog.Manifest;
import dev.quorate.backup.catalog.RepositoryLayout;
import dev.quorate.backup.catalog.RepositoryLayout.BackupObject;
import dev.quorate.backup.catalog.RepositoryLayout.SegmentLocation;
import dev.quorate.backup.format.DocumentException;
import dev.quorate.backup.format.SignatureStatus;
import dev.quorate.backup.format.SignedJson;
import dev.quorate.backup.format.StoredInput;
import dev.quorate.backup.format.UnreadableException;
import dev.quorate.backup.log.segment.Segment;
import dev.quorate.backup.log.segment.SegmentException;
import dev.quorate.backup.log.segment.SegmentFile;
import dev.quorate.backup.log.segment.SegmentFooter;
import dev.quorate.backup.log.segment.SegmentFormat;
import dev.quorate.backup.store.BackupStore;
import dev.quorate.backup.store.ObjectKey;
import dev.quorate.backup.store.PastStore.Version;
import dev.quorate.io.ContentDigest;

import java.io.IOException;
import java.nio.file.NoSuchFileException;
import java.util.Optional;
import java.util.Set;

/// Tells the versions of one object that Quorate wrote from those of another writer. It only
/// chooses among versions: the readers still check whatever they get.
///
/// @param signers the fingerprints of the expected keys; empty for any valid signature
record VersionCheck(ObjectKey key, Set<String> signers) {
    RepositoryLayout layout() {
        return new RepositoryLayout(key.text().split("/", 2)[0]);
    }

    /// Returns the digest that a signed document gives for a snapshot or the escrow. Returns empty
    /// for other objects, and if that document is unusable.
    Optional<ContentDigest> signedDigest(BackupStore store) throws IOException {
        try {
            if (key.equals(layout().escrow())) {
                var position =
                        SignedJson.read(store, layout().escrowSequence()).as(Escrow.Position.class);
                return Optional.of(new ContentDigest(position.sha256(), position.bytes()));
            }
            Optional<BackupObject> place = inBackup();
            if (place.isEmpty() || isDocument()) {
                return Optional.empty();
            }
            ObjectKey manifest = layout().manifest(place.get().lineage(), place.get().id());
            return Optional.of(SignedJson.read(store, manifest).as(Manifest.class).stored());
        } catch (NoSuchFileException | DocumentException | UnreadableException _) {
            return Optional.empty();
        }
    }

    /// Returns whether the object carries its own signature. The index does too, but a repository
    /// works without it.
    boolean isSigned() {
        return isDocument() || segmentLocation().isPresent();
    }

    /// Returns whether Quorate itself may have replaced the object with newer content.
    boolean mayBeUpdated() {
        return isDocument() && !isManifest();
    }

    /// Checks a version of an object that [#isSigned].
    ///
    /// @throws UnreadableException if the store does not return it
    boolean hasSignature(Version version) throws IOException {
        try {
            return isDocument() ? isOwnDocument(version) : isOwnSegment(version);
        } catch (NoSuchFileException
                | DocumentException
                | SegmentException
                | IllegalArgumentException _) {
            return false;
        }
    }

    private boolean isOwnDocument(Version version) throws IOException {
        SignedJson json = SignedJson.read(version.view(), key);
        if (!isExpected(json.signatureStatus())) {
            return false;
        }
        if (!isManifest()) {
            return true;
        }
        Manifest manifest = json.as(Manifest.class);
        return new RepositoryLayout(manifest.cluster())
                .manifest(manifest.lineage(), manifest.id())
                .equals(key);
    }

    private boolean isOwnSegment(Version version) throws IOException {
        long size = version.object().bytes();
        long from = Math.max(0, size - SegmentFormat.FOOTER_BYTES_MAX);
        byte[] tail = StoredInput.read(version.view(), key, from, SegmentFormat.FOOTER_BYTES_MAX);
        Segment segment = SegmentFooter.decode(tail);
        SegmentLocation location = segmentLocation().orElseThrow();
        SegmentFile.requireName(segment, size, location.lineage(), location.name());
        if (!isExpected(SegmentFooter.signature(segment))) {
            return false;
        }
        // Anyone can put the genuine footer behind another body.
        try (var in = StoredInput.open(version.view(), key, size)) {
            var body = ContentDigest.of(ByteStreams.limit(in, size - SegmentFooter.length(tail)));
            return body.sha256().equals(segment.contentSha256().hex());
        }
    }

    private boolean isExpected(SignatureStatus signature) {
        return signature instanceof SignatureStatus.Signed(var signer, _)
                && (signers.isEmpty() || signers.contains(signer.fingerprint()));
    }

    private boolean isDocument() {
        return key.text().endsWith(".json");
    }

    private boolean isManifest() {
        return inBackup()
                .filter(place -> place.name().equals(RepositoryLayout.MANIFEST))
                .isPresent();
    }

    private Optional<BackupObject> inBackup() {
        if (!key.text().startsWith(layout().snapshots())) {
            return Optional.empty();
        }
        return RepositoryLayout.parseBackupKey(key, layout().snapshots());
    }

    private Optional<SegmentLocation> segmentLocation() {
        if (!key.text().startsWith(layout().log())) {
            return Optional.empty();
        }
        return RepositoryLayout.parseSegmentKey(key, layout().log());
    }
}
