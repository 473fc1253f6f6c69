package dev.quorate.backup.repository;

import dev.quorate.ErrorCode;
import dev.quorate.Remedy;
import dev.quorate.backup.catalog.CatalogReader;
import dev.quorate.backup.catalog.RecordIndex;
import dev.quorate.backup.catalog.RepositoryLayout;
import dev.quorate.backup.format.ConcurrentReads;
import dev.quorate.backup.format.DocumentException;
import dev.quorate.backup.format.SignatureStatus;
import dev.quorate.backup.format.SignedJson;
import dev.quorate.backup.format.SmallObject;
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
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;

/// Reads and writes the records in which a signing key names the keys that it replaced.
///
/// The replaced key may be lost or leaked, so only the new key signs a record, and anyone who can
/// write to the store can add one. Trust therefore extends only from a key to its [Endorsements],
/// never to a successor. The only effect on a replaced key is that its manager stops deleting and
/// overwriting, and reports it.
public record Successions(BackupStore store, RepositoryLayout layout) {
    /// Anyone who can write to the store can make a chain of records longer.
    private static final int RIVALS_MAX = 32;

    /// The content of a succession record.
    ///
    /// @param predecessors public keys in base64
    @Versioned(format = 1)
    public record Stored(List<String> predecessors) {}

    /// A signed statement that a key was replaced.
    public record Replacement(ObjectKey record) {
        /// Describes the succession for the operator. It does not name the new key, which may be an
        /// attacker's.
        public String text() {
            return "a rotation or a takeover has continued the backups with a new signing key";
        }

        /// Returns the remedy for a forged record.
        public Remedy undo() {
            return Remedy.check(
                    "if no operator has rotated the key or adopted the cluster elsewhere, delete %s from the store, and check who can write there"
                            .formatted(record));
        }
    }

    /// Returns a key that accepts the signers with these fingerprints and their endorsements, or
    /// empty if none of them has signed anything in the repository.
    public Optional<VerifyingKey> trust(List<String> fingerprints) throws IOException {
        AuthenticVersions.expect(store, fingerprints);
        var signers = successors(key -> fingerprints.contains(key.fingerprint()));
        new RepositoryOwnership(store, layout, RecordIndex.none(store, layout), false)
                .signer()
                .ifPresent(signers::add);
        if (!signers.stream().map(VerifyingKey::fingerprint).toList().containsAll(fingerprints)) {
            signers.addAll(
                    new CatalogReader(store, layout, Optional.empty())
                            .signers(
                                    fingerprints,
                                    signers.stream()
                                            .map(VerifyingKey::fingerprint)
                                            .noneMatch(fingerprints::contains)));
        }
        var named = new LinkedHashSet<VerifyingKey>();
        for (VerifyingKey signer : signers) {
            if (fingerprints.contains(signer.fingerprint()) && !named.contains(signer)) {
                named.add(endorsements().addTo(signer));
            }
        }
        return withoutReplaced(named).stream().reduce(VerifyingKey::or);
    }

    /// Returns the keys that none of the others has replaced. Naming a replaced key beside its
    /// successor must not make it trusted again.
    private static List<VerifyingKey> withoutReplaced(Set<VerifyingKey> named) {
        var current = new ArrayList<>(named);
        named.forEach(key -> current.removeAll(key.predecessors()));
        if (current.isEmpty() && !named.isEmpty()) {
            throw ErrorCode.SIGNER_NOT_KNOWN.error(
                    "the trusted keys say that they have replaced each other, so one of them has"
                            + " leaked",
                    Remedy.check("pass only the newest fingerprint with --trust"));
        }
        return current;
    }

    private Endorsements endorsements() {
        return new Endorsements(store, layout);
    }

    /// Returns the key with the predecessors and the endorsements that it has stored.
    public VerifyingKey withPredecessors(VerifyingKey key) throws IOException {
        return endorsements().addTo(successors(key::equals).stream().reduce(key, VerifyingKey::or));
    }

    /// Returns the fingerprints of the keys whose records name one of these as replaced.
    List<String> claimants(Set<String> fingerprints) throws IOException {
        return successors(next ->
                        next.predecessors().stream()
                                .map(VerifyingKey::fingerprint)
                                .anyMatch(fingerprints::contains))
                .stream()
                .map(VerifyingKey::fingerprint)
                .toList();
    }

    /// Returns each wanted signer once, with the predecessors of all its records.
    private List<VerifyingKey> successors(Predicate<VerifyingKey> wanted) throws IOException {
        var successors = new HashMap<VerifyingKey, VerifyingKey>();
        try (var objects = layout.list(store, layout.successions())) {
            ConcurrentReads.forEach(
                    objects,
                    object -> readableSuccessor(object.key()).filter(wanted),
                    found -> found.ifPresent(key -> successors.merge(key, key, VerifyingKey::or)));
        }
        return new ArrayList<>(successors.values());
    }

    private Optional<VerifyingKey> readableSuccessor(ObjectKey record) throws IOException {
        try {
            return successor(record);
        } catch (UnreadableException _) {
            return Optional.empty();
        }
    }

    /// Returns the signer of a record with its predecessors, or empty if the record is invalid.
    private Optional<VerifyingKey> successor(ObjectKey record) throws IOException {
        try {
            var json = SignedJson.read(store, record);
            Stored stored = json.as(Stored.class);
            List<VerifyingKey> earlier =
                    stored.predecessors().stream().map(VerifyingKey::parse).toList();
            if (!(json.signatureStatus() instanceof SignatureStatus.Signed(var signer, _))) {
                return Optional.empty();
            }
            return Optional.of(signer.replacing(earlier, DigestSet.EMPTY));
        } catch (NoSuchFileException | DocumentException | IllegalArgumentException invalid) {
            return Optional.empty();
        }
    }

    /// Finds a record that replaces the trusted key or a predecessor with an untrusted key. Of two
    /// managers that take over at once, the second finds the record of the first.
    ///
    /// In a [FencedStore], the manager's state keeps the result, so that its status shows it.
    public Optional<Replacement> replacement(VerifyingKey trusted) throws IOException {
        Optional<Replacement> found = findReplacement(trusted);
        if (store instanceof FencedStore fenced && fenced.isConfiguredFor(trusted)) {
            fenced.claimState()
                    .recordUnknownSuccessor(found.map(replacement -> replacement.record().text()));
        }
        return found;
    }

    private Optional<Replacement> findReplacement(VerifyingKey trusted) throws IOException {
        for (var key : trusted.andPredecessors()) {
            var record = layout.succession(key);
            if (store.find(record).isPresent() && !isOwnSuccession(key, trusted)) {
                return Optional.of(new Replacement(record));
            }
        }
        return Optional.empty();
    }

    private boolean isOwnSuccession(VerifyingKey replaced, VerifyingKey trusted)
            throws IOException {
        if (replaced.equals(trusted)) {
            return false;
        }
        try {
            return successor(layout.succession(replaced))
                    .filter(next ->
                            trusted.andPredecessors().contains(next)
                                    && next.predecessors().contains(replaced))
                    .isPresent();
        } catch (UnreadableException _) {
            // Each predecessor has a record.
            return true;
        }
    }

    /// Stores a key's endorsements, and the missing records of its predecessors.
    public void publish(SigningKey key) throws IOException, InterruptedException {
        if (key.verifyingKey().restrictsPredecessors()
                && replacement(key.verifyingKey()).isEmpty()) {
            endorsements().publish(key);
        }
        var earlier = key.verifyingKey().predecessors();
        for (var predecessor : earlier) {
            var record = layout.succession(predecessor);
            var content = signedRecord(key);
            if (store.find(record).isEmpty()) {
                // If another key is faster, the next comparison reports it.
                var _ = SmallObject.publish(store, record, content);
            }
        }
    }

    /// Returns the unknown keys which say that they have replaced a key or its predecessors,
    /// directly or not.
    public List<VerifyingKey> rivals(VerifyingKey own) throws IOException {
        var keys = new ArrayList<>(own.andPredecessors());
        int known = keys.size();
        for (int i = 0; i < keys.size() && keys.size() < known + RIVALS_MAX; i++) {
            readableSuccessor(layout.succession(keys.get(i)))
                    .filter(next -> !keys.contains(next))
                    .ifPresent(keys::add);
        }
        return List.copyOf(keys.subList(known, keys.size()));
    }

    /// Returns those of the [#rivals] that have stored their endorsements, with that list. What a
    /// replaced key has signed since is not on it.
    public List<VerifyingKey> withEndorsements(List<VerifyingKey> rivals) throws IOException {
        var found = new ArrayList<VerifyingKey>();
        for (VerifyingKey rival : rivals) {
            if (endorsements().isPublished(rival)) {
                found.add(endorsements().addTo(rival));
            }
        }
        return found;
    }

    /// Stores the records of a key's predecessors, and overwrites those that [#replacement] would
    /// report.
    public void impose(SigningKey key) throws IOException, InterruptedException {
        for (VerifyingKey predecessor : key.verifyingKey().predecessors()) {
            if (!isOwnSuccession(predecessor, key.verifyingKey())) {
                store.put(
                        layout.succession(predecessor),
                        ObjectSource.of(signedRecord(key)),
                        PutCondition.ALWAYS);
            }
        }
    }

    private static byte[] signedRecord(SigningKey key) {
        List<String> predecessors =
                key.verifyingKey().predecessors().stream().map(VerifyingKey::toBase64).toList();
        return SignedJson.write(new Stored(predecessors), key);
    }
}
