package dev.quorate.backup.repository;

import dev.quorate.backup.catalog.RepositoryLayout;
import dev.quorate.backup.format.DocumentException;
import dev.quorate.backup.format.SignatureStatus;
import dev.quorate.backup.format.SignedJson;
import dev.quorate.backup.format.UnreadableException;
import dev.quorate.backup.format.Versioned;
import dev.quorate.backup.store.BackupStore;
import dev.quorate.backup.store.ObjectKey;
import dev.quorate.backup.store.ObjectSource;
import dev.quorate.backup.store.PutCondition;
import dev.quorate.certs.SigningKey;
import dev.quorate.certs.VerifyingKey;
import dev.quorate.io.DigestSet;

import java.io.IOException;
import java.nio.file.NoSuchFileException;
import java.util.Base64;
import java.util.List;
import java.util.Optional;
import java.util.stream.IntStream;

/// Reads and writes the lists in which a signing key endorses objects of the keys that it replaced.
/// Only readers without the state need them.
///
/// Each key has its own list, so a later takeover does not change what a fingerprint can restore.
public record Endorsements(BackupStore store, RepositoryLayout layout) {
    /// In base64, this fits into a document. A part with fewer digests is the last.
    private static final int PART_DIGESTS = 30_000;

    /// @param predecessors public keys in base64
    /// @param digests a [DigestSet] in base64
    @Versioned(format = 1)
    record Part(String cluster, int part, List<String> predecessors, String digests) {}

    /// Returns the keys of the objects that hold a key's list.
    public List<ObjectKey> objects(VerifyingKey key) {
        if (!key.restrictsPredecessors()) {
            return List.of();
        }
        return IntStream.rangeClosed(0, key.endorsed().size() / PART_DIGESTS)
                .mapToObj(part -> layout.endorsement(key, part))
                .toList();
    }

    /// Stores the parts of a key's list that are missing or unusable.
    public void publish(SigningKey key) throws IOException, InterruptedException {
        VerifyingKey own = key.verifyingKey();
        List<String> predecessors =
                own.predecessors().stream().map(VerifyingKey::toBase64).toList();
        List<ObjectKey> objects = objects(own);
        for (int part = 0; part < objects.size(); part++) {
            if (read(objects.get(part)).isEmpty()) {
                byte[] digests = own.endorsed().slice(part * PART_DIGESTS, PART_DIGESTS).encoded();
                var content =
                        new Part(
                                layout.cluster(),
                                part,
                                predecessors,
                                Base64.getEncoder().encodeToString(digests));
                store.put(
                        objects.get(part),
                        ObjectSource.of(SignedJson.write(content, key)),
                        PutCondition.ALWAYS);
            }
        }
    }

    public boolean isPublished(VerifyingKey key) throws IOException {
        return key.restrictsPredecessors() && read(layout.endorsement(key, 0)).isPresent();
    }

    /// Returns a key with the endorsements that it has stored.
    public VerifyingKey addTo(VerifyingKey key) throws IOException {
        VerifyingKey complete = key;
        for (int part = 0; part <= SigningKey.ENDORSED_MAX / PART_DIGESTS; part++) {
            Optional<VerifyingKey> found = read(layout.endorsement(key, part));
            if (found.isEmpty()) {
                break;
            }
            complete = complete.or(found.get());
        }
        return complete;
    }

    /// Returns the signer of a part with the endorsements in it, or empty if the part is unusable.
    private Optional<VerifyingKey> read(ObjectKey object) throws IOException {
        try {
            return Optional.of(parse(object, SignedJson.read(store, object)));
        } catch (NoSuchFileException | DocumentException | UnreadableException _) {
            return Optional.empty();
        }
    }

    /// Returns the signer of a part with the endorsements in it.
    ///
    /// @throws DocumentException if the part is invalid, or its name is not that of its signer
    public VerifyingKey parse(ObjectKey object, SignedJson json) throws DocumentException {
        Part part = json.as(Part.class);
        if (!(json.signatureStatus() instanceof SignatureStatus.Signed(var signer, _))
                || !part.cluster().equals(layout.cluster())
                || !layout.endorsement(signer, part.part()).equals(object)) {
            throw new DocumentException("not signed for this name");
        }
        try {
            return signer.replacing(
                    part.predecessors().stream().map(VerifyingKey::parse).toList(),
                    DigestSet.decode(Base64.getDecoder().decode(part.digests())));
        } catch (IllegalArgumentException invalid) {
            throw new DocumentException("invalid list: " + invalid.getMessage(), invalid);
        }
    }
}
