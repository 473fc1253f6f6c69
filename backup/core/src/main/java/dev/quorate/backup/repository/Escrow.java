package dev.quorate.backup.repository;

import dev.quorate.ErrorCode;
import dev.quorate.ErrorText;
import dev.quorate.OperatorException;
import dev.quorate.Problem;
import dev.quorate.Remedy;
import dev.quorate.Subcommand;
import dev.quorate.Text;
import dev.quorate.backup.catalog.Catalog.Unreadable;
import dev.quorate.backup.catalog.RepositoryLayout;
import dev.quorate.backup.encryption.AgeIdentities;
import dev.quorate.backup.encryption.AgeRecipients;
import dev.quorate.backup.encryption.DecryptionException;
import dev.quorate.backup.format.DocumentException;
import dev.quorate.backup.format.SignedJson;
import dev.quorate.backup.format.StoredInput;
import dev.quorate.backup.format.UnreadableException;
import dev.quorate.backup.format.Versioned;
import dev.quorate.backup.store.BackupStore;
import dev.quorate.backup.store.ObjectSource;
import dev.quorate.backup.store.PutCondition;
import dev.quorate.certs.ClusterPki;
import dev.quorate.certs.VerifyingKey;
import dev.quorate.io.ContentDigest;
import dev.quorate.io.Sha256;
import dev.quorate.manager.claim.ClaimState;
import dev.quorate.manager.claim.model.FencingToken;
import dev.quorate.manager.host.ssh.HostKey;
import dev.quorate.manager.host.ssh.SshConnection;
import dev.quorate.manager.spec.AdoptedSpec;
import dev.quorate.manager.spec.ClusterSpec;
import dev.quorate.manager.spec.ManagedSpec;
import dev.quorate.manager.state.StateRecord;
import dev.quorate.manager.state.StateStore;
import dev.quorate.manager.state.directory.ManagerState;
import dev.quorate.manager.state.directory.StoredClusterState;

import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeMap;

/// Writes and reads `escrow.age`, from which a new machine recovers a cluster's state. It is an
/// [EscrowArchive] that is encrypted for the escrow recipients only. The signed `escrow.json` next
/// to it has its sequence number, because a manager cannot decrypt the escrow.
public final class Escrow {
    private static final String FAILURE = "records/escrow-failure";

    private final BackupStore store;
    private final RepositoryLayout layout;

    Escrow(BackupStore store, RepositoryLayout layout) {
        this.store = store;
        this.layout = layout;
    }

    /// The last upload to the cluster's configured store.
    ///
    /// @param content the result of [#digest]; empty while an upload is incomplete
    /// @param encrypted the SHA-256 of the stored object
    record LastUpload(int format, long sequence, String content, String encrypted) {
        static StateRecord<LastUpload> file(StoredClusterState state) {
            return state.record("escrow.json", LastUpload.class);
        }

        static LastUpload read(StoredClusterState state) throws IOException {
            return file(state).readIfValid().orElse(new LastUpload(1, 0, "", ""));
        }
    }

    /// The content of `escrow.json`.
    ///
    /// @param createdAt when the cluster was created
    /// @param sha256 the digest of `escrow.age`
    @Versioned(format = 1)
    public record Position(
            long sequence,
            Instant createdAt,
            Instant writtenAt,
            String sha256,
            long bytes,
            FencingToken fencingToken) {
        public Position {
            sha256 = new Sha256(sha256).hex();
        }
    }

    /// An escrow that a trusted key has signed.
    ///
    /// @param encrypted the SHA-256 of the stored object
    public record Opened(EscrowArchive.Signed signed, String encrypted) {
        /// Records this escrow as the last upload of a recovered state.
        public void recordIn(StoredClusterState state) throws IOException {
            LastUpload.file(state).write(new LastUpload(1, signed.sequence(), "", encrypted));
        }
    }

    /// Returns whether the spec asks for an escrow and the state has changed since the last upload.
    /// Does not contact the store.
    public static boolean outdated(StoredClusterState state, ClusterSpec spec) throws IOException {
        return !spec.backup().escrow().isEmpty()
                && !LastUpload.read(state).content().equals(digest(state, spec));
    }

    /// Returns a digest of the escrow's content. It covers whole `known_hosts` files, because only
    /// ssh can tell which lines apply to a host.
    private static String digest(StoredClusterState state, ClusterSpec spec) throws IOException {
        var archive = EscrowArchive.of(state);
        for (var connection : connections(state, spec).entrySet()) {
            var file = connection.getValue().knownHosts();
            if (Files.isRegularFile(file)) {
                archive.add(connection.getKey(), Files.readAllBytes(file));
            }
        }
        return archive.digest();
    }

    /// Returns the connection of each server, by the name of its keys in the archive.
    public static Map<String, SshConnection> connections(
            StoredClusterState state, ClusterSpec spec) {
        var root = state.store().files(ManagerState.KNOWN_HOSTS).resolveSibling("");
        var connections = new TreeMap<String, SshConnection>();
        for (var host : spec.accessibleHosts()) {
            if (!host.local()) {
                connections.put(
                        EscrowArchive.HOST_KEYS + host.name(), new SshConnection(host, root));
            }
        }
        return connections;
    }

    /// Uploads the escrow if the state has changed, or if the stored object was replaced. The
    /// caller has checked that the repository belongs to this cluster.
    ///
    /// @param configured whether this is the store in the spec
    /// @return why the stored escrow may be outdated
    public Optional<Problem> update(
            StoredClusterState state, ClusterSpec spec, boolean configured, Instant now)
            throws InterruptedException {
        try (var _ = state.store().mutex(state.key("records/escrow.lock"))) {
            return upload(state, spec, configured, now);
        } catch (IOException | UncheckedIOException | OperatorException failed) {
            return Optional.of(new Problem(ErrorText.of(failed)));
        }
    }

    private Optional<Problem> upload(
            StoredClusterState state, ClusterSpec spec, boolean configured, Instant now)
            throws IOException, InterruptedException {
        FencingToken token = new ClaimState(state).current().token();
        // Taken first, so that a concurrent change causes another upload.
        var content = digest(state, spec);
        var last = LastUpload.read(state);
        Optional<String> stored;
        try {
            stored = storedDigest();
        } catch (UnreadableException _) {
            // A recovery cannot wait for cold storage, so the escrow is uploaded again.
            stored = Optional.of("unreadable");
        }
        if (last.content().equals(content) && stored.equals(Optional.of(last.encrypted()))) {
            if (configured && failure(state).isPresent()) {
                state.store().delete(state.key(FAILURE));
            }
            return Optional.empty();
        }
        var pki = state.openPki();
        var key = pki.signer();
        var record = state.record();
        var newest = newest(key.verifyingKey(), record.createdAt());
        if (newest > last.sequence()
                && !outranksStored(token, key.verifyingKey(), record.createdAt())) {
            return Optional.of(
                    new Problem(
                            "the store has a newer escrow, so a copy of this state is in use, or"
                                + " this state is an old copy; if this state is the right one, run:"
                                + " "
                                    + Subcommand.CLUSTER_TAKE_OVER.on(state.name())));
        }
        String missing =
                switch (spec) {
                    case ManagedSpec _ -> stored.isEmpty() ? "" : missingCaKey(pki);
                    case AdoptedSpec _ -> "";
                };
        if (!missing.isEmpty()) {
            return Optional.of(
                    new Problem(
                            "the stored escrow may hold the last copy of a CA key: " + missing));
        }
        var archive = EscrowArchive.of(state);
        for (var connection : connections(state, spec).entrySet()) {
            var lines = HostKey.recorded(connection.getValue());
            archive.add(connection.getKey(), lines.getBytes(StandardCharsets.UTF_8));
        }
        var sequence = Math.max(last.sequence(), configured ? newest + 1 : 0);
        var bytes = new ByteArrayOutputStream();
        try (var out = new AgeRecipients(spec.backup().escrow()).encrypt(bytes)) {
            out.write(archive.pack(layout.cluster(), sequence, now, key));
        }
        if (bytes.size() > EscrowArchive.BYTES_MAX) {
            return Optional.of(
                    new Problem(
                            "the state has more than %s of keys and certificates"
                                    .formatted(Text.size(EscrowArchive.BYTES_MAX))));
        }
        if (configured) {
            // Otherwise a crash or a concurrent check would make the new object look foreign.
            LastUpload.file(state).write(new LastUpload(1, sequence, "", ""));
        }
        store.put(layout.escrow(), ObjectSource.of(bytes.toByteArray()), PutCondition.ALWAYS);
        var encrypted = sha256(bytes.toByteArray());
        var position =
                new Position(sequence, record.createdAt(), now, encrypted, bytes.size(), token);
        store.put(
                layout.escrowSequence(),
                ObjectSource.of(SignedJson.write(position, key)),
                PutCondition.ALWAYS);

        if (!storedDigest().equals(Optional.of(encrypted))) {
            return Optional.of(new Problem("escrow.age failed the read-back check after upload"));
        }
        if (configured) {
            LastUpload.file(state).write(new LastUpload(1, sequence, content, encrypted));
            state.store().delete(state.key(FAILURE));
        }
        return Optional.empty();
    }

    /// Returns why the last upload failed, if none has succeeded since.
    public static Optional<Problem> failure(StoredClusterState state) throws IOException {
        return state.store()
                .read(state.key(FAILURE))
                .map(bytes -> new String(bytes, StandardCharsets.UTF_8))
                .map(Problem::new);
    }

    public static void recordFailure(StoredClusterState state, String problem) throws IOException {
        state.store()
                .write(
                        state.key(FAILURE),
                        problem.getBytes(StandardCharsets.UTF_8),
                        StateStore.Durability.SYNC);
    }

    /// Returns the sequence number of the newest escrow according to `escrow.json`, or 0. A cluster
    /// that is restored under its name keeps the signing key and starts a new sequence.
    ///
    /// @throws OperatorException if the key has signed a newer format
    public long newest(VerifyingKey key, Instant createdAt) throws IOException {
        try {
            Position position =
                    SignedJson.readTrusted(store, layout.escrowSequence(), key)
                            .requireSupported(Position.class, layout.escrowSequence().text())
                            .as(Position.class);
            var order = position.createdAt().compareTo(createdAt);
            if (order < 0) {
                return 0;
            }
            return order > 0 ? Long.MAX_VALUE : position.sequence();
        } catch (NoSuchFileException | DocumentException | UnreadableException none) {
            return 0;
        }
    }

    /// Returns whether a takeover or a change of settings has followed the stored escrow.
    private boolean outranksStored(FencingToken own, VerifyingKey key, Instant createdAt)
            throws IOException {
        Position position =
                SignedJson.readTrusted(store, layout.escrowSequence(), key).as(Position.class);
        if (!position.createdAt().equals(createdAt)) {
            return false;
        }
        return FencingToken.ORDER.compare(own, position.fencingToken()) > 0;
    }

    public boolean exists() throws IOException {
        return store.find(layout.escrow()).isPresent();
    }

    /// Decrypts and authenticates the escrow in memory. Anyone can encrypt a file for the
    /// recipients, so only the signature shows that the cluster's manager wrote it.
    ///
    /// @param trusted the fingerprints of the keys that may have signed it
    public Opened open(AgeIdentities identities, List<String> trusted) throws IOException {
        AuthenticVersions.expect(store, trusted);
        var bytes = read();
        EscrowArchive.Signed signed;
        try (var in = identities.decrypt(new ByteArrayInputStream(bytes))) {
            signed = EscrowArchive.unpack(in.readAllBytes(), layout.cluster());
        } catch (IOException | IllegalArgumentException damaged) {
            if (damaged instanceof DecryptionException failed
                    && failed.reason() == DecryptionException.Reason.WRONG_IDENTITY) {
                throw refused(
                        ErrorCode.WRONG_IDENTITY,
                        "it is encrypted for other recipients",
                        Remedy.check(
                                "pass the newest --recovery-kit, or the identity of an escrow"
                                    + " recipient with --identity FILE; it usually differs from the"
                                    + " identity of the backups"));
            }
            throw refused(
                    ErrorCode.ESCROW_DAMAGED,
                    Text.printable(Objects.toString(damaged.getMessage(), "it is corrupt")),
                    Remedy.check(
                            "restore the object from a copy or an earlier version, then run the"
                                    + " same command again"));
        }
        if (!trusted.contains(signed.signer().fingerprint())) {
            throw refused(
                    ErrorCode.SIGNER_NOT_KNOWN,
                    "it is signed by a key that neither a kit nor --trust names",
                    Remedy.check(
                            "pass the newest --recovery-kit, or the fingerprint from your copy of"
                                + " the runbook with --trust FINGERPRINT; if you did, the signing"
                                + " key was rotated since, or the escrow is forged"));
        }
        return new Opened(signed, sha256(bytes));
    }

    private OperatorException refused(ErrorCode code, String cause, Remedy remedy) {
        var problem = "cannot use %s: %s".formatted(layout.escrow(), cause);
        return code.error(problem, remedy);
    }

    /// Reports the stored escrow if it differs from the last upload. A missing escrow is not
    /// reported, because the next backup uploads it again.
    ///
    /// @throws UnreadableException if the store does not return the escrow
    public Optional<Unreadable> foreign(StoredClusterState state) throws IOException {
        var last = LastUpload.read(state);
        if (last.encrypted().isEmpty()
                || storedDigest().orElse(last.encrypted()).equals(last.encrypted())
                // A concurrent upload replaced the escrow.
                || !LastUpload.read(state).equals(last)) {
            return Optional.empty();
        }
        return Optional.of(
                new Unreadable(
                        layout.escrow(),
                        "differs from the escrow that this manager last uploaded"));
    }

    /// Truncates an oversized object, which then fails to decrypt.
    private byte[] read() throws IOException {
        return StoredInput.read(store, layout.escrow(), 0, EscrowArchive.BYTES_MAX);
    }

    private Optional<String> storedDigest() throws IOException {
        try {
            return Optional.of(
                    StoredInput.digest(store, layout.escrow(), EscrowArchive.BYTES_MAX).sha256());
        } catch (NoSuchFileException none) {
            return Optional.empty();
        }
    }

    private static String sha256(byte[] bytes) throws IOException {
        return ContentDigest.of(new ByteArrayInputStream(bytes)).sha256();
    }

    /// Returns why a CA key is unusable, or an empty string.
    private static String missingCaKey(ClusterPki pki) throws IOException {
        try {
            pki.peerCa();
            pki.clientCa();
            return "";
        } catch (OperatorException unusable) {
            return unusable.problem();
        }
    }
}
