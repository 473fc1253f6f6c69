package dev.quorate.app.adoption;

import dev.quorate.ErrorCode;
import dev.quorate.Failure;
import dev.quorate.OperatorException;
import dev.quorate.Remedy;
import dev.quorate.backup.catalog.LineageManifest;
import dev.quorate.backup.repository.BackupRepository;
import dev.quorate.certs.VerifyingKey;
import dev.quorate.manager.spec.Capability;
import dev.quorate.manager.spec.ClusterSpec;
import dev.quorate.manager.spec.ClusterSpec.BackupSettings;
import dev.quorate.manager.spec.codec.SpecReader;
import dev.quorate.manager.spec.codec.SpecResult;

import java.io.IOException;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;

/// The continuation of a repository whose signing key is not in the state directory.
///
/// @param earlier the key that the operator trusts, with its predecessors
/// @param lineage the newest lineage, which continues if etcd still has the same history
/// @param spec the spec as of the last backup
/// @param encrypted whether the newest trusted backup is encrypted
record Takeover(
        VerifyingKey earlier,
        Optional<LineageManifest> lineage,
        Optional<ClusterSpec> spec,
        boolean encrypted) {
    /// @throws OperatorException if nothing in the repository has one of these fingerprints
    static VerifyingKey trusted(BackupRepository repository, List<String> fingerprints)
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
    static Takeover of(BackupRepository repository, VerifyingKey earlier, SpecReader reader)
            throws IOException {
        var replaced = repository.successions().replacement(earlier);
        if (replaced.isPresent()) {
            throw refused(
                    ErrorCode.SIGNER_REPLACED,
                    "the trusted key is outdated: " + replaced.get().text(),
                    Remedy.check("pass the fingerprint that the other manager printed with --trust")
                            .then(replaced.get().undo()));
        }
        // Without the earlier settings, the new manager would prune by the default retention.
        var _ = repository.untrustedClusterManifest(earlier);
        var lineages = repository.lineages(earlier);
        lineages.unread().requireNone("cannot continue the backups");
        var spec =
                repository
                                        .spec(earlier)
                                        .map(text -> reader.readStored("cluster.json", text))
                                        .orElse(null)
                                instanceof SpecResult.Valid(var valid)
                        ? Optional.of(valid)
                        : Optional.<ClusterSpec>empty();
        if (spec.filter(
                        old ->
                                old.can(Capability.ISSUE_CERTIFICATES)
                                        && !old.backup().escrow().isEmpty())
                .isPresent()) {
            throw refused(
                    ErrorCode.NOT_APPLICABLE,
                    "the backups belong to a managed cluster, and adopting it would overwrite the"
                            + " escrow of its CA keys",
                    Remedy.check(
                            "recover its manager with dr recover-manager, or use another store"
                                    + " prefix"));
        }
        return new Takeover(
                earlier,
                lineages.manifests().stream().max(Comparator.comparing(LineageManifest::openedAt)),
                spec,
                repository
                        .trusting(earlier)
                        .catalog()
                        .latest(earlier)
                        .filter(backup -> backup.manifest().encryption().isPresent())
                        .isPresent());
    }

    /// Refuses to stop encrypting because `cluster.json` was deleted or damaged in the store.
    void requireEncryption(ClusterSpec next) {
        if (encrypted && spec.isEmpty() && next.backup().recipients().isEmpty()) {
            throw refused(
                    ErrorCode.STORE_DOCUMENT_DAMAGED,
                    "the backups are encrypted, but their settings in cluster.json are missing or"
                            + " not trusted",
                    Remedy.repeat().with("--recipient", "AGE_KEY"));
        }
    }

    private static OperatorException refused(ErrorCode code, String problem, Remedy remedy) {
        var failure = code == ErrorCode.SIGNER_NOT_KNOWN ? Failure.WRONG_KEY : Failure.REFUSED;
        return code.error(problem, remedy).as(failure);
    }

    /// Keeps the earlier backup settings that no option names. The defaults would stop encrypting,
    /// and prune backups that the earlier retention kept.
    static ClusterSpec inherit(ClusterSpec requested, BackupSettings earlier) {
        var given = requested.backup();
        return requested.withBackup(
                new BackupSettings(
                        given.store(),
                        given.secondary().or(earlier::secondary),
                        given.recipients().isEmpty() ? earlier.recipients() : given.recipients(),
                        given.escrow().isEmpty() ? earlier.escrow() : given.escrow(),
                        earlier.snapshots(),
                        earlier.archive(),
                        earlier.retention(),
                        earlier.verification()));
    }
}
