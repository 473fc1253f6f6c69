package dev.quorate.app.takeover;

import dev.quorate.ErrorCode;
import dev.quorate.Failure;
import dev.quorate.OperatorException;
import dev.quorate.Remedy;
import dev.quorate.backup.catalog.LineageManifest;
import dev.quorate.backup.repository.BackupRepository;
import dev.quorate.backup.repository.EndorsementScan;
import dev.quorate.certs.VerifyingKey;
import dev.quorate.manager.claim.SignedSettings;
import dev.quorate.manager.spec.ClusterSpec;
import dev.quorate.manager.spec.ManagedSpec;
import dev.quorate.manager.spec.codec.SpecReader;
import dev.quorate.manager.spec.codec.SpecResult;

import java.io.IOException;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;

/// The backups that an adoption continues, because their signing key is not in the state. They come
/// from [ManagerTakeover#inherit].
///
/// @param earlier the key that the operator trusts, with its predecessors
/// @param successor the new key. The lineage and the spec come only from objects that it endorses.
/// @param lineage the newest lineage, which continues if etcd still has the same history
/// @param spec the spec as of the last backup
/// @param encrypted whether the newest trusted backup is encrypted
/// @param signed the settings that the new key endorses
/// @param state the registration that the adoption would replace
public record InheritedBackups(
        VerifyingKey earlier,
        SuccessorKey successor,
        Optional<LineageManifest> lineage,
        Optional<ClusterSpec> spec,
        boolean encrypted,
        SignedSettings signed,
        StateVersion state) {
    /// @throws OperatorException if nothing in the repository has one of these fingerprints
    public static VerifyingKey trusted(BackupRepository repository, List<String> fingerprints)
            throws IOException {
        return repository
                .successions()
                .trust(fingerprints)
                .orElseThrow(() ->
                        refused(
                                ErrorCode.SIGNER_NOT_KNOWN,
                                "the store has no backups of cluster %s that are signed by %s"
                                        .formatted(
                                                repository.cluster(),
                                                String.join(" or ", fingerprints)),
                                Remedy.check(
                                        "check the name and the store, and pass the fingerprint"
                                            + " that cluster adopt printed as \"Signing key\"")));
    }

    /// @throws OperatorException if the key was replaced before, the store does not return the
    ///   earlier settings, or the cluster must be recovered from its escrow
    static InheritedBackups of(
            BackupRepository repository,
            VerifyingKey earlier,
            SuccessorKey successor,
            SpecReader reader,
            StateVersion state)
            throws IOException {
        var replaced = repository.successions().replacement(earlier);
        if (replaced.isPresent()) {
            throw refused(
                    ErrorCode.UNKNOWN_SUCCESSOR,
                    "the trusted key is outdated: " + replaced.get().text(),
                    Remedy.check("pass the fingerprint that the other manager printed with --trust")
                            .then(replaced.get().undo()));
        }
        // Without the earlier settings, the new manager would prune by the default retention.
        var _ = repository.untrustedClusterManifest(earlier);
        Optional<ClusterSpec> spec = storedSpec(repository, successor.key().verifyingKey(), reader);
        spec.flatMap(found -> found.backup().secondary()).ifPresent(successor::scanSecondary);
        VerifyingKey next = successor.key().verifyingKey();
        Optional<LineageManifest> lineage = newestLineage(repository, next);
        if (storedSpec(repository, earlier, reader)
                .filter(old ->
                        old instanceof ManagedSpec managed && !managed.backup().escrow().isEmpty())
                .isPresent()) {
            throw ofManagedCluster();
        }
        return new InheritedBackups(
                earlier,
                successor,
                lineage,
                spec,
                isEncrypted(repository, next) || isEncrypted(repository, earlier),
                repository.claims(next, "").settings(),
                state);
    }

    /// @throws OperatorException if the store does not return every lineage
    static Optional<LineageManifest> newestLineage(BackupRepository repository, VerifyingKey key)
            throws IOException {
        var lineages = repository.lineages(key);
        lineages.unread().requireNone("cannot continue the backups");
        return lineages.manifests().stream().max(Comparator.comparing(LineageManifest::openedAt));
    }

    /// Returns the refusal to adopt the backups of a managed cluster that has an escrow.
    public static OperatorException ofManagedCluster() {
        return refused(
                ErrorCode.NOT_APPLICABLE,
                "the backups belong to a managed cluster, and adopting it would overwrite the"
                        + " escrow of its CA keys",
                Remedy.check(
                        "recover its manager with dr recover-manager, or use another store"
                                + " prefix"));
    }

    /// Returns what the new key would endorse.
    public EndorsementScan.Summary endorsement() {
        return successor.summary();
    }

    /// Describes the objects that the new key cannot endorse, because they could not be read.
    public List<String> warnings() {
        return successor.warnings();
    }

    private static boolean isEncrypted(BackupRepository repository, VerifyingKey trusted)
            throws IOException {
        return repository
                .trusting(trusted)
                .catalog()
                .latest()
                .filter(backup -> backup.manifest().encryption().isPresent())
                .isPresent();
    }

    private static Optional<ClusterSpec> storedSpec(
            BackupRepository repository, VerifyingKey trusted, SpecReader reader)
            throws IOException {
        return repository.spec(trusted).flatMap(text -> readSigned(text, reader));
    }

    /// Reads the spec in a signed document. An invalid one counts as missing.
    public static Optional<ClusterSpec> readSigned(String text, SpecReader reader) {
        if (reader.readStored("cluster.json", text) instanceof SpecResult.Valid(var spec)) {
            return Optional.of(spec);
        }
        return Optional.empty();
    }

    /// Refuses to stop encrypting because `cluster.json` was deleted or damaged in the store.
    public void requireEncryption(ClusterSpec next) {
        if (encrypted && spec.isEmpty() && next.backup().recipients().isEmpty()) {
            throw refused(
                    ErrorCode.STORE_DOCUMENT_DAMAGED,
                    "the backups are encrypted, but their settings in cluster.json are missing,"
                            + " outdated or not trusted",
                    Remedy.repeat().with("--recipient", "AGE_KEY"));
        }
    }

    private static OperatorException refused(ErrorCode code, String problem, Remedy remedy) {
        var failure = code == ErrorCode.SIGNER_NOT_KNOWN ? Failure.WRONG_KEY : Failure.REFUSED;
        return code.error(problem, remedy).as(failure);
    }
}
