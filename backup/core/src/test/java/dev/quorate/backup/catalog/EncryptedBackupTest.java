package dev.quorate.backup.catalog;

import static dev.quorate.backup.repository.GoldenBackup.CLUSTER;
import static dev.quorate.backup.repository.GoldenBackup.NOON;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.quorate.Failure;
import dev.quorate.OperatorException;
import dev.quorate.TransferListener;
import dev.quorate.backup.catalog.Manifest.Encryption;
import dev.quorate.backup.encryption.AgeIdentities;
import dev.quorate.backup.encryption.AgeRecipients;
import dev.quorate.backup.format.PublishedDigest;
import dev.quorate.backup.format.VerificationLevel;
import dev.quorate.backup.format.WriterId;
import dev.quorate.backup.repository.BackupRepository;
import dev.quorate.backup.repository.GoldenBackup;
import dev.quorate.backup.repository.Stores;
import dev.quorate.backup.store.BackupStore;
import dev.quorate.backup.verify.BackupVerifier;
import dev.quorate.backup.verify.VerifyOptions;
import dev.quorate.certs.SigningKey;
import dev.quorate.manager.host.local.ScratchDirectory;
import dev.quorate.manager.spec.value.StoreAddress;

import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.InstantSource;
import java.util.List;
import java.util.Optional;

class EncryptedBackupTest {
    private static final String RECIPIENT =
            "age1zvkyg2lqzraa2lnjvqej32nkuu0ues2s82hzrye869xeexvn73equnujwj";
    private static final String RIGHT =
            "AGE-SECRET-KEY-1GFPYYSJZGFPYYSJZGFPYYSJZGFPYYSJZGFPYYSJZGFPYYSJZGFPQ4EGAEX";
    private static final String WRONG =
            "AGE-SECRET-KEY-15RQHCLQ9TE9UAJNAVPVM4D0JNEWPQXQZQS3Z2TLDNKR8SXA3EWLQ6WHRKS";

    @TempDir private Path directory;

    private final SigningKey key = SigningKey.create();
    private BackupStore store;
    private BackupRepository backups;
    private Path file;
    private Manifest manifest;

    @BeforeEach
    void publish() throws Exception {
        Files.createDirectory(directory.resolve("store"));
        store = Stores.open(new StoreAddress.Directory(directory.resolve("store")));
        backups = BackupRepository.open(store, CLUSTER);
        file = GoldenBackup.unpack("3.6.16-history", directory);
        manifest =
                backups.publish(
                        file,
                        GoldenBackup.draft(file, NOON, new AgeRecipients(List.of(RECIPIENT))),
                        key,
                        GoldenBackup.context());
    }

    @AfterEach
    void close() {
        store.close();
    }

    /// The upload cannot decrypt the object to detect this afterward.
    @Test
    void failsWhenSnapshotFileChangesOnDisk() throws Exception {
        var later =
                GoldenBackup.draft(
                        file, NOON.plusSeconds(60), new AgeRecipients(List.of(RECIPIENT)));
        var bytes = Files.readAllBytes(file);
        bytes[5000] ^= 1;
        Files.write(file, bytes);

        assertThatThrownBy(() -> backups.publish(file, later, key, GoldenBackup.context()))
                .hasMessageContaining("changed on the local disk");
        assertThat(backups.catalog().backups()).hasSize(1);
    }

    @Test
    void storeContainsNoPlaintext() throws Exception {
        var secret = "k/020".getBytes(StandardCharsets.UTF_8);
        assertThat(contains(Files.readAllBytes(file), secret)).isTrue();

        try (var objects = Files.walk(directory.resolve("store"))) {
            for (var object : objects.filter(Files::isRegularFile).toList()) {
                assertThat(object.getFileName().toString()).isIn("data.zst.age", "manifest.json");
                assertThat(contains(Files.readAllBytes(object), secret)).isFalse();
            }
        }
    }

    @Test
    void manifestListsRecipientsAndRoundTrips() throws Exception {
        assertThat(manifest.encryption().map(Encryption::recipients)).contains(List.of(RECIPIENT));
        assertThat(backups.catalog().backups().getFirst().manifest()).isEqualTo(manifest);
    }

    @Test
    void fetchesWithCorrectIdentity() throws Exception {
        var target = directory.resolve("out.db");

        backups.withIdentities(identity(RIGHT))
                .reader()
                .fetch(manifest, target, TransferListener.none());

        assertThat(target).hasSameBinaryContentAs(file);
    }

    @Test
    void fetchesNothingWithMissingOrWrongIdentity() throws Exception {
        var target = directory.resolve("out.db");

        for (var others : List.of(AgeIdentities.NONE, identity(WRONG))) {
            assertThatThrownBy(() ->
                            backups.withIdentities(others)
                                    .reader()
                                    .fetch(manifest, target, TransferListener.none()))
                    .isInstanceOfSatisfying(
                            OperatorException.class,
                            refused -> {
                                assertThat(refused.failure()).isEqualTo(Failure.WRONG_KEY);
                                assertThat(refused.problem()).contains(RECIPIENT);
                            });
        }
        assertThat(target).doesNotExist();
    }

    @Test
    void verifiesChecksumWithoutIdentityAndKeepsLevel() throws Exception {
        var verdict = verify(AgeIdentities.NONE);

        assertThat(verdict.ok()).isTrue();
        assertThat(verdict.level()).isEqualTo(VerificationLevel.CHECKSUM);
        assertThat(backups.catalog().backups().getFirst().level())
                .isEqualTo(VerificationLevel.STRUCTURE);
        assertThat(verify(identity(RIGHT)).level()).isEqualTo(VerificationLevel.STRUCTURE);
    }

    @Test
    void detectsFlippedBitWithAndWithoutIdentity() throws Exception {
        var data =
                directory
                        .resolve("store")
                        .resolve(backups.location(manifest))
                        .resolve("data.zst.age");
        var bytes = Files.readAllBytes(data);
        bytes[bytes.length / 2] ^= 1;
        Files.delete(data);
        Files.write(data, bytes);

        assertThat(verify(AgeIdentities.NONE).level()).isEqualTo(VerificationLevel.CORRUPT);
        assertThat(verify(identity(RIGHT)).level()).isEqualTo(VerificationLevel.CORRUPT);
    }

    @Test
    void rejectsKeyCheckValueOfAnotherBackup() throws Exception {
        var other =
                backups.publish(
                        file,
                        GoldenBackup.draft(
                                file, NOON.plusSeconds(1), new AgeRecipients(List.of(RECIPIENT))),
                        key,
                        GoldenBackup.context());
        var swapped =
                new Manifest(
                        manifest.cluster(),
                        manifest.clusterUid(),
                        manifest.lineage(),
                        manifest.clusterId(),
                        manifest.etcdVersion(),
                        manifest.storageVersion(),
                        manifest.source(),
                        manifest.revision(),
                        manifest.compactRevision(),
                        manifest.keys(),
                        manifest.hashKv(),
                        manifest.raw(),
                        manifest.stored(),
                        other.encryption(),
                        manifest.auth(),
                        manifest.toolVersion(),
                        manifest.takenAt(),
                        manifest.verifiedAt(),
                        manifest.suspicions(),
                        new Manifest.Keyspace(
                                PublishedDigest.NONE, false, new WriterId("0a0b0c0d", "ops1")),
                        Optional.empty());
        var opened = backups.withIdentities(identity(RIGHT));

        assertThatThrownBy(() -> opened.reader().requireDecryptable(swapped))
                .isInstanceOfSatisfying(
                        OperatorException.class,
                        refused -> assertThat(refused.failure()).isEqualTo(Failure.MISMATCH));
    }

    private BackupVerifier.Verdict verify(AgeIdentities identities) throws Exception {
        var verifier =
                new BackupVerifier(
                        backups.withIdentities(identities),
                        key.verifyingKey(),
                        new VerifyOptions(
                                Optional.of(key), "test", InstantSource.system(), () -> {}));
        return verifier.verify(
                backups.catalog().backups().getFirst(),
                VerificationLevel.STRUCTURE,
                ScratchDirectory.at(directory.resolve("scratch")),
                TransferListener.none());
    }

    private AgeIdentities identity(String text) throws IOException {
        return AgeIdentities.read(Files.writeString(directory.resolve("identity"), text));
    }

    private static boolean contains(byte[] content, byte[] part) {
        return new String(content, StandardCharsets.ISO_8859_1)
                .contains(new String(part, StandardCharsets.ISO_8859_1));
    }
}
