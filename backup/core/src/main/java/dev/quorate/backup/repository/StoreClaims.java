package dev.quorate.backup.repository;

import dev.quorate.backup.catalog.Backup;
import dev.quorate.backup.catalog.Catalog;
import dev.quorate.backup.catalog.ClusterManifest;
import dev.quorate.backup.catalog.Manifest;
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
import dev.quorate.manager.claim.SettingsGate;
import dev.quorate.manager.claim.SignedSettings;
import dev.quorate.manager.claim.SignedSettings.Version;
import dev.quorate.manager.claim.model.FencingToken;
import dev.quorate.manager.spec.codec.SpecReader;

import java.io.IOException;
import java.nio.file.NoSuchFileException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/// Reads and writes the fencing tokens of one cluster in a store. `claim.json` has the newest, with
/// its spec. Every backup has one too, which reveals a `claim.json` that was deleted or put back.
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
    public record Stored(String uid, FencingToken fencingToken, String spec) {}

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

    /// Like [#read], for a manager that is about to change the repository.
    ///
    /// @throws OperatorException if a trusted key has signed a newer format, which may depose this
    ///   manager
    Optional<Stored> readBeforeChange() throws IOException {
        try {
            SignedJson json = SignedJson.readTrusted(store, key(), trusted);
            Stored stored = json.requireSupported(Stored.class, key().text()).as(Stored.class);
            return Optional.of(stored).filter(this::counts);
        } catch (NoSuchFileException | DocumentException | UnreadableException _) {
            return Optional.empty();
        }
    }

    private boolean counts(Stored stored) {
        return stored.uid().equals(uid) && plausible(stored.fencingToken());
    }

    private static boolean plausible(FencingToken token) {
        return Math.max(token.claim().number(), token.settings().number()) < NUMBER_MAX;
    }

    /// Returns the later of the specs in `cluster.json` and `claim.json`.
    public Optional<Stored> newestSpec() throws IOException {
        Optional<ClusterManifest> manifest = repository.clusterManifest(trusted);
        return manifest.isPresent() ? newestSpec(manifest.get()) : read();
    }

    private Optional<Stored> newestSpec(ClusterManifest manifest) throws IOException {
        Optional<Stored> withLastBackup =
                Optional.of(new Stored(manifest.uid(), manifest.fencingToken(), manifest.spec()))
                        .filter(this::counts);
        return Stream.concat(withLastBackup.stream(), read().stream())
                .max(Comparator.comparing(Stored::fencingToken, FencingToken.ORDER));
    }

    /// The result of one read of both documents.
    ///
    /// @param claim as [#read] returns it
    record Documents(Optional<Stored> claim, SignedSettings signed) {}

    /// Reads the newest signed settings. Those of a predecessor count until this cluster has its
    /// own.
    public SignedSettings settings() throws IOException {
        return documents().signed();
    }

    Documents documents() throws IOException {
        var versions = new ArrayList<Version>();
        Optional<Stored> own = Optional.empty();
        boolean claimUnreadable = false;
        try {
            Stored claim = SignedJson.readTrusted(store, key(), trusted).as(Stored.class);
            Optional<Version> version = version(claim);
            own = Optional.of(claim).filter(this::counts);
            version.ifPresent(versions::add);
            claimUnreadable = version.isEmpty();
        } catch (NoSuchFileException _) {
            // A copy of a repository has only cluster.json.
        } catch (DocumentException | UnreadableException _) {
            claimUnreadable = true;
        }
        repository.clusterManifest(trusted).flatMap(StoreClaims::version).ifPresent(versions::add);

        Optional<Version> newest = versions.stream().reduce(this::later);
        if (newest.isPresent()) {
            return new Documents(own, new SignedSettings(newest, claimUnreadable, List.of()));
        }
        return new Documents(own, withoutDocuments());
    }

    /// Like [#settings], for a reader without a state. If the documents are of two clusters with
    /// one key, it returns `claim.json`, because a cluster that has left the store writes only
    /// that.
    public SignedSettings settingsOfAnyCluster() throws IOException {
        try {
            Stored claim = SignedJson.readTrusted(store, key(), trusted).as(Stored.class);
            return new StoreClaims(store, repository, trusted, claim.uid()).settings();
        } catch (NoSuchFileException | DocumentException | UnreadableException _) {
            return settings();
        }
    }

    /// Like [#settings], but also notices that both documents were put back. It lists the backups.
    public SignedSettings currentSettings() throws IOException {
        SignedSettings signed = settings();
        Optional<FencingToken> newest = newestToken();
        boolean putBack =
                signed.token().isPresent()
                        && newest.isPresent()
                        && FencingToken.ORDER.compare(signed.token().get(), newest.get()) < 0
                        && !signed.token()
                                .get()
                                .settings()
                                .recipients()
                                .equals(newest.get().settings().recipients());
        return putBack ? withoutDocuments() : signed;
    }

    private static Optional<Version> version(Stored claim) {
        if (!plausible(claim.fencingToken())) {
            return Optional.empty();
        }
        return SpecReader.readPublished(claim.spec())
                .map(spec -> new Version(claim.uid(), claim.fencingToken(), spec));
    }

    private static Optional<Version> version(ClusterManifest manifest) {
        if (!plausible(manifest.fencingToken())) {
            return Optional.empty();
        }
        return SpecReader.readPublished(manifest.spec())
                .map(spec -> new Version(manifest.uid(), manifest.fencingToken(), spec));
    }

    private Version later(Version claim, Version manifest) {
        if (!claim.uid().equals(manifest.uid())) {
            // A backup writes cluster.json first.
            return claim.uid().equals(uid) ? claim : manifest;
        }
        boolean manifestIsLater = FencingToken.ORDER.compare(manifest.token(), claim.token()) > 0;
        return manifestIsLater ? manifest : claim;
    }

    /// Derives what it can of the settings from the backups, if the signed documents are missing. A
    /// backup with a fencing token shows that the repository has had settings.
    private SignedSettings withoutDocuments() throws IOException {
        Catalog catalog = repository.trusting(trusted).catalog();
        boolean hadSettings =
                catalog.unread().any()
                        || catalog.backups().stream()
                                .anyMatch(backup ->
                                        backup.trusted()
                                                && backup.manifest().fencingToken().isPresent());
        List<String> recipients =
                catalog.latest()
                        .flatMap(backup -> backup.manifest().encryption())
                        .map(Manifest.Encryption::recipients)
                        .orElse(List.of());
        return new SignedSettings(Optional.empty(), hadSettings, recipients);
    }

    /// Returns the newest spec, or empty if a backup has later settings.
    Optional<String> currentSpec(ClusterManifest manifest) throws IOException {
        Optional<Stored> stored = newestSpec(manifest);
        Optional<FencingToken> newest =
                newest(stored.stream(), repository.trusting(trusted).catalog().backups());
        if (newest.isEmpty()) {
            return Optional.of(manifest.spec());
        }
        return stored.filter(
                        found -> found.fencingToken().settings().equals(newest.get().settings()))
                .map(Stored::spec);
    }

    /// Returns the newest fencing token in the store, which needs a listing of the backups.
    public Optional<FencingToken> newestToken() throws IOException {
        return newest(newestSpec().stream(), repository.trusting(trusted).catalog().backups());
    }

    /// Returns the newest fencing token of the signed settings and these backups. A replaced
    /// manager keeps adding backups, so the older tokens mean nothing.
    Optional<FencingToken> newestToken(Documents documents, List<Backup> backups) {
        Optional<FencingToken> ofSettings =
                documents
                        .signed()
                        .newest()
                        .filter(version -> version.uid().equals(uid))
                        .map(Version::token);
        return Stream.concat(
                        ofSettings.stream(), newest(documents.claim().stream(), backups).stream())
                .max(FencingToken.ORDER);
    }

    private Optional<FencingToken> newest(Stream<Stored> specs, List<Backup> backups) {
        // A caller may have listed the backups with a key that has been replaced since.
        Stream<FencingToken> ofBackups =
                backups.stream()
                        .filter(backup -> backup.signatureStatus().isSignedBy(trusted))
                        .map(Backup::manifest)
                        .filter(manifest -> manifest.clusterUid().equals(uid))
                        .flatMap(manifest -> manifest.fencingToken().stream())
                        .filter(StoreClaims::plausible);
        return Stream.concat(specs.map(Stored::fencingToken), ofBackups).max(FencingToken.ORDER);
    }

    /// Writes `claim.json` unless it is current.
    ///
    /// @param known the documents as they were just read
    /// @throws OperatorException if the store is a [FencedStore] that does not admit this manager
    void publish(SettingsGate.Released settings, Documents known, SigningKey signer)
            throws IOException, InterruptedException {
        var stored = new Stored(uid, settings.token(), settings.publicYaml());
        if (known.claim().equals(Optional.of(stored))) {
            return;
        }

        store.put(key(), ObjectSource.of(SignedJson.write(stored, signer)), PutCondition.ALWAYS);
    }
}
