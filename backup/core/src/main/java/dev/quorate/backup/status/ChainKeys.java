package dev.quorate.backup.status;

import dev.quorate.backup.encryption.AgeRecipients;
import dev.quorate.backup.format.LineageId;
import dev.quorate.backup.log.segment.ChainKey;
import dev.quorate.backup.log.segment.SegmentEncryption;
import dev.quorate.certs.SigningKey;
import dev.quorate.certs.VerifyingKey;
import dev.quorate.io.DurableFiles;
import dev.quorate.io.Sha256;
import dev.quorate.manager.control.AdoptedCluster;
import dev.quorate.manager.control.Cluster;
import dev.quorate.manager.control.ManagedCluster;
import dev.quorate.manager.state.directory.StoredClusterState;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;

/// Stores the chain keys of an encrypted archive in the state, because only the recipients can read
/// them from the store. If a key is lost, a new chain starts from a snapshot.
///
/// Each lineage has one file: the key in hexadecimal, then one line per recipient, and after a
/// rotation one line for the signing key. A chain key may have leaked with the signing key, so it
/// is replaced too.
public final class ChainKeys {
    private static final HexFormat HEX = HexFormat.of();
    private static final String DIRECTORY = "chains";

    private final StoredClusterState state;
    private final AgeRecipients recipients;
    private Function<LineageId, ChainKey> newKey = _ -> ChainKey.random();
    private Optional<VerifyingKey> rotatedSigner = Optional.empty();

    /// @param recipients the age recipients, or none for an unencrypted archive
    public ChainKeys(StoredClusterState state, AgeRecipients recipients) {
        this.state = state;
        this.recipients = recipients;
    }

    /// Returns the chain keys of a cluster. Those of an adopted cluster are derived from its
    /// signing key, which is all the state that a new pod has. Ed25519 signatures are
    /// deterministic.
    public static ChainKeys of(Cluster cluster) throws IOException {
        var keys = new ChainKeys(cluster.state(), new AgeRecipients(cluster.recipients()));
        SigningKey signer = cluster.pki().signer();
        keys.rotatedSigner =
                Optional.of(signer.verifyingKey()).filter(VerifyingKey::restrictsPredecessors);
        switch (cluster) {
            case ManagedCluster _ -> {}
            case AdoptedCluster _ ->
                    keys.newKey =
                            lineage -> {
                                var purpose =
                                        "quorate chain key seed\n%s\n%s"
                                                .formatted(
                                                        lineage, String.join("\n", keys.sorted()));
                                return ChainKey.of(
                                        Sha256.newDigest()
                                                .digest(
                                                        signer.sign(
                                                                purpose.getBytes(
                                                                        StandardCharsets.UTF_8))));
                            };
        }
        return keys;
    }

    /// Returns a lookup of the existing keys, regardless of the current recipients. It never
    /// creates a key, and returns [ChainKey#NONE] for a missing or unreadable one.
    public static Function<LineageId, ChainKey> known(StoredClusterState state) {
        return lineage -> {
            try {
                return key(Files.readAllLines(file(directory(state), lineage)));
            } catch (IOException none) {
                return ChainKey.NONE;
            }
        };
    }

    public List<String> recipients() {
        return recipients.texts();
    }

    /// Returns the key that a lineage's segments most likely have, without storing one.
    public ChainKey likely(LineageId lineage) {
        var stored = known(state).apply(lineage);
        return stored.keyed() ? stored : newKey.apply(lineage);
    }

    /// Returns the encryption settings for a lineage. A change of recipients creates a new key, so
    /// that a removed recipient does not know the key for later changes.
    public synchronized SegmentEncryption of(LineageId lineage) throws IOException {
        if (!recipients.any()) {
            return SegmentEncryption.NONE;
        }
        var directory = directory(state);
        var file = file(directory, lineage);
        if (read(file).isEmpty()) {
            state.store()
                    .changeFiles(
                            state.key(DIRECTORY),
                            () -> create(directory, file, newKey.apply(lineage)));
        }
        return new SegmentEncryption(read(file).orElseThrow(), recipients);
    }

    private void create(Path directory, Path file, ChainKey key) throws IOException {
        // Another manager may have stored a key since the last read.
        if (read(file).isPresent()) {
            return;
        }
        var lines = new ArrayList<String>();
        lines.add(HEX.formatHex(key.bytes()));
        lines.addAll(validFor());
        DurableFiles.directory(directory);
        DurableFiles.replace(
                file, (String.join("\n", lines) + "\n").getBytes(StandardCharsets.US_ASCII));
    }

    private Optional<ChainKey> read(Path file) throws IOException {
        if (!Files.exists(file)) {
            return Optional.empty();
        }
        var lines = Files.readAllLines(file);
        return lines.isEmpty() || !lines.subList(1, lines.size()).equals(validFor())
                ? Optional.empty()
                : Optional.of(key(lines)).filter(ChainKey::keyed);
    }

    private static ChainKey key(List<String> lines) {
        try {
            return lines.isEmpty() ? ChainKey.NONE : ChainKey.of(HEX.parseHex(lines.getFirst()));
        } catch (IllegalArgumentException damaged) {
            return ChainKey.NONE;
        }
    }

    private static Path directory(StoredClusterState state) {
        return state.store().files(state.key(DIRECTORY));
    }

    private static Path file(Path directory, LineageId lineage) {
        return directory.resolve(lineage + ".key");
    }

    private List<String> sorted() {
        return recipients.texts().stream().sorted().distinct().toList();
    }

    private List<String> validFor() {
        var lines = new ArrayList<>(sorted());
        rotatedSigner.ifPresent(signer -> lines.add("signer " + signer.toBase64()));
        return lines;
    }
}
