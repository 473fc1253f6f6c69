package dev.quorate.backup.repository;

import dev.quorate.ErrorCode;
import dev.quorate.Failure;
import dev.quorate.OperatorException;
import dev.quorate.Remedy;
import dev.quorate.Subcommand;
import dev.quorate.backup.catalog.CatalogReader;
import dev.quorate.backup.catalog.RecordIndex;
import dev.quorate.backup.catalog.RepositoryLayout;
import dev.quorate.backup.format.ConcurrentReads;
import dev.quorate.backup.format.DocumentException;
import dev.quorate.backup.format.SignatureStatus;
import dev.quorate.backup.format.SignedJson;
import dev.quorate.backup.format.SmallObject;
import dev.quorate.backup.format.UnreadableException;
import dev.quorate.backup.store.BackupStore;
import dev.quorate.backup.store.ObjectKey;
import dev.quorate.certs.SigningKey;
import dev.quorate.certs.VerifyingKey;

import java.io.IOException;
import java.nio.file.NoSuchFileException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Optional;
import java.util.function.Predicate;

/// Reads and writes the records in which a signing key endorses the keys that it replaced.
///
/// The replaced key is lost, so only the new key signs a record, and anyone who can write to the
/// store can add one. Trust therefore extends only from a key to its predecessors, never to a
/// successor. The only effect on a replaced key is that its manager stops writing and reports it.
public record Successions(BackupStore store, RepositoryLayout layout) {
    /// The content of a succession record.
    ///
    /// @param predecessors public keys in base64
    public record Stored(int format, List<String> predecessors) {}

    /// The claim that a key was replaced.
    public record Replacement(ObjectKey record) {
        /// Describes the claim for the operator. It does not name the new key, which may be an
        /// attacker's.
        public String text() {
            return "another manager took over the backups with a new signing key";
        }

        /// Returns the remedy for a forged record.
        public Remedy undo() {
            return Remedy.check(
                    "if the cluster was not adopted on another machine, delete %s from the store, and check who can write there"
                            .formatted(record));
        }
    }

    /// Returns a key that accepts the signers with these fingerprints and their predecessors, or
    /// empty if none of them has signed anything in the repository.
    public Optional<VerifyingKey> trust(List<String> fingerprints) throws IOException {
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
        return signers.stream()
                .filter(signer -> fingerprints.contains(signer.fingerprint()))
                .reduce((one, other) -> one.succeeding(other.accepted()));
    }

    /// Returns the key with the predecessors that it has endorsed.
    VerifyingKey withPredecessors(VerifyingKey key) throws IOException {
        return successors(key::equals).stream()
                .reduce(key, (one, other) -> one.succeeding(other.accepted()));
    }

    /// Returns each wanted signer once, with the predecessors of all its records.
    private List<VerifyingKey> successors(Predicate<VerifyingKey> wanted) throws IOException {
        var successors = new HashMap<VerifyingKey, VerifyingKey>();
        try (var objects = store.list(layout.successions())) {
            ConcurrentReads.forEach(
                    objects,
                    object -> readableSuccessor(object.key()).filter(wanted),
                    found ->
                            found.ifPresent(key ->
                                    successors.merge(
                                            key,
                                            key,
                                            (one, other) -> one.succeeding(other.accepted()))));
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
            var earlier = json.as(Stored.class).predecessors().stream().map(VerifyingKey::parse);
            return json.signatureStatus() instanceof SignatureStatus.Signed(var signer)
                    ? Optional.of(signer.succeeding(earlier.toList()))
                    : Optional.empty();
        } catch (NoSuchFileException | DocumentException | IllegalArgumentException invalid) {
            return Optional.empty();
        }
    }

    /// Finds a record that replaces the trusted key or a predecessor with an untrusted key. Of two
    /// managers that take over at once, the second finds the record of the first.
    public Optional<Replacement> replacement(VerifyingKey trusted) throws IOException {
        for (var key : trusted.accepted()) {
            var record = layout.succession(key);
            if (store.find(record).isPresent() && !isOwnSuccession(key, trusted)) {
                return Optional.of(new Replacement(record));
            }
        }
        return Optional.empty();
    }

    private boolean isOwnSuccession(VerifyingKey replaced, VerifyingKey trusted)
            throws IOException {
        try {
            return successor(layout.succession(replaced))
                    .filter(next -> trusted.accepts(next) && next.predecessors().contains(replaced))
                    .isPresent();
        } catch (UnreadableException _) {
            // Each predecessor has a record, and the current key has none until it is replaced.
            return trusted.predecessors().contains(replaced);
        }
    }

    /// @throws OperatorException [Failure#REFUSED] if another key has replaced this one
    void requireCurrent(VerifyingKey own) throws IOException {
        var replaced = replacement(own);
        if (replaced.isPresent()) {
            throw ErrorCode.SIGNER_REPLACED.error(
                    "this manager has stopped writing to the store: " + replaced.get().text(),
                    "The backups are unchanged.",
                    replaced.get()
                            .undo()
                            .then(
                                    Remedy.check(
                                            "to take the backups back, run cluster adopt again with"
                                                + " --trust FINGERPRINT, which the other manager"
                                                + " printed"))
                            .then(
                                    Subcommand.CLUSTER_FORGET
                                            .on(layout.cluster())
                                            .comment(
                                                    "if it was adopted: leaves the backups to the"
                                                            + " other manager")));
        }
    }

    /// Stores the missing records of a key's predecessors.
    void publish(SigningKey key) throws IOException, InterruptedException {
        var earlier = key.verifyingKey().predecessors();
        var names = earlier.stream().map(VerifyingKey::toBase64).toList();
        for (var predecessor : earlier) {
            var record = layout.succession(predecessor);
            var content = SignedJson.write(new Stored(1, names), key);
            if (store.find(record).isEmpty() && !SmallObject.publish(store, record, content)) {
                requireCurrent(key.verifyingKey());
            }
        }
    }
}
