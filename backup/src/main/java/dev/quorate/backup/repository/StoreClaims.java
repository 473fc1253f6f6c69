package dev.quorate.backup.repository;

import dev.quorate.backup.catalog.Backup;
import dev.quorate.backup.catalog.ClusterManifest;
import dev.quorate.backup.catalog.RepositoryLayout;
import dev.quorate.backup.format.DocumentException;
import dev.quorate.backup.format.SignedJson;
import dev.quorate.backup.format.UnreadableException;
import dev.quorate.backup.format.Versioned;
import dev.quorate.backup.store.BackupStore;
import dev.quorate.backup.store.ObjectKey;
import dev.quorate.backup.store.ObjectSource;
import dev.quorate.backup.store.PutCondition;
import dev.quorate.certs.SigningKey;
import dev.quorate.certs.VerifyingKey;
import dev.quorate.manager.host.fence.FencingToken;
import dev.quorate.manager.spec.ClusterSpec;
import dev.quorate.manager.spec.codec.SpecWriter;

import java.io.IOException;
import java.nio.file.NoSuchFileException;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/// Reads and writes the tokens of one cluster in a store. `claim.json` has the newest, with its
/// spec. Every backup has one too, which reveals a `claim.json` that was deleted or put back.
public record StoreClaims(
        BackupStore store, BackupRepository repository, VerifyingKey trusted, String uid) {
    /// No manager counts this far. Without a limit, a leaked key could sign a claim that no
    /// takeover exceeds.
    private static final long NUMBER_MAX = 1_000_000_000;

    /// The content of `claim.json`.
    ///
    /// @param uid the UID of the cluster
    /// @param spec as YAML, without hooks
    @Versioned(format = 1)
    public record Stored(String uid, FencingToken token, String spec) {}

    private ObjectKey key() {
        return new RepositoryLayout(repository.cluster()).claim();
    }

    /// Reads `claim.json`. An invalid or untrusted one counts as missing.
    public Optional<Stored> read() throws IOException {
        try {
            Stored stored = SignedJson.readTrusted(store, key(), trusted).as(Stored.class);
            return Optional.of(stored).filter(this::counts);
        } catch (NoSuchFileException | DocumentException | UnreadableException _) {
            return Optional.empty();
        }
    }

    private boolean counts(Stored stored) {
        return stored.uid().equals(uid) && plausible(stored.token());
    }

    private static boolean plausible(FencingToken token) {
        return Math.max(token.claim().number(), token.settings().number()) < NUMBER_MAX;
    }

    /// Returns the later of the specs in `cluster.json` and `claim.json`.
    public Optional<Stored> newestSpec() throws IOException {
        return newestSpec(repository.clusterManifest(trusted));
    }

    private Optional<Stored> newestSpec(Optional<ClusterManifest> found) throws IOException {
        Optional<Stored> withLastBackup =
                found.flatMap(manifest ->
                                manifest.token()
                                        .map(token ->
                                                new Stored(manifest.uid(), token, manifest.spec())))
                        .filter(this::counts);
        return Stream.concat(withLastBackup.stream(), read().stream())
                .max(Comparator.comparing(Stored::token, FencingToken.ORDER));
    }

    /// Returns the newest spec, or empty if a backup has later settings.
    Optional<String> currentSpec(ClusterManifest manifest) throws IOException {
        Optional<Stored> stored = newestSpec(Optional.of(manifest));
        Optional<FencingToken> newest =
                newest(stored, repository.trusting(trusted).catalog().backups());
        if (newest.isEmpty()) {
            return Optional.of(manifest.spec());
        }
        return stored.filter(found -> found.token().settings().equals(newest.get().settings()))
                .map(Stored::spec);
    }

    /// Returns the newest token in the store, which needs a listing of the backups.
    public Optional<FencingToken> newestToken() throws IOException {
        return newest(newestSpec(), repository.trusting(trusted).catalog().backups());
    }

    /// Returns the newest token of `claim.json` and these backups. A replaced manager keeps adding
    /// backups, so the older tokens mean nothing.
    public Optional<FencingToken> newestToken(List<Backup> backups) throws IOException {
        return newest(read(), backups);
    }

    private Optional<FencingToken> newest(Optional<Stored> stored, List<Backup> backups) {
        Stream<FencingToken> ofBackups =
                backups.stream()
                        .filter(backup -> backup.signatureStatus().isSignedBy(trusted))
                        .map(Backup::manifest)
                        .filter(manifest -> manifest.clusterUid().equals(uid))
                        .flatMap(manifest -> manifest.token().stream())
                        .filter(StoreClaims::plausible);
        return Stream.concat(stored.map(Stored::token).stream(), ofBackups).max(FencingToken.ORDER);
    }

    /// Writes `claim.json` unless it is current.
    ///
    /// @param token read before the spec, so that the spec is never older
    /// @throws OperatorException if the store is a [FencedStore] that does not admit this manager
    public void publish(FencingToken token, ClusterSpec spec, SigningKey signer)
            throws IOException, InterruptedException {
        if (read().map(Stored::token).equals(Optional.of(token))) {
            return;
        }
        // The arguments of a hook may be secret, and this is not encrypted.
        var stored = new Stored(uid, token, SpecWriter.yaml(spec.withEndpointsHook(List.of())));
        store.put(key(), ObjectSource.of(SignedJson.write(stored, signer)), PutCondition.ALWAYS);
    }
}
