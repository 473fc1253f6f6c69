package dev.quorate.backup.repository;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.backup.store.StoreSettings;
import dev.quorate.certs.ClusterPki;
import dev.quorate.manager.spec.value.StoreAddress;
import dev.quorate.manager.state.ClusterRecord;
import dev.quorate.manager.state.directory.StateDirectory;
import dev.quorate.manager.state.directory.StoredClusterState;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.Arrays;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;

/// Tests the escrow from which a lost state directory is recovered.
class EscrowTest {
    private static final int TAR_DEADLINE_SECONDS = 30;

    @TempDir private Path root;

    private StoredClusterState home() throws IOException {
        var directory = StateDirectory.open(root.resolve("home")).newCluster("prod").directory();
        ClusterPki.create(
                directory.resolve("pki"),
                "prod",
                new ClusterPki.Validity(Duration.ofDays(9), Duration.ofDays(9)),
                Instant.now());
        Files.createDirectories(directory.resolve("records"));
        Files.createDirectories(directory.resolve("scratch"));
        Files.writeString(directory.resolve("cluster.yaml"), "kind: EtcdCluster\n");
        Files.writeString(directory.resolve("pki/signer/key.pem"), "a secret\n");
        Files.createSymbolicLink(directory.resolve("pki/current"), Path.of("signer"));
        Files.writeString(directory.resolve("records/indexes.json"), "x".repeat(513));
        Files.writeString(directory.resolve("records/segments"), "a cache");
        Files.writeString(directory.resolve("scratch/large.db"), "not this");
        var state =
                StateDirectory.open(directory.resolve("../..").normalize())
                        .clusterDirectory(directory.getFileName().toString());
        state.write(
                new ClusterRecord(
                        ClusterRecord.FORMAT,
                        "prod",
                        "uid",
                        "prod-1",
                        Instant.EPOCH,
                        ClusterRecord.State.ACTIVE,
                        ""));
        return state;
    }

    @Test
    void recoveryRecipientsCanUnpackEscrowWithTar() throws Exception {
        var home = home();
        try (var store =
                Stores.openOrCreate(
                        new StoreAddress.Directory(root.resolve("store")), StoreSettings.DEFAULT)) {
            var backups = BackupRepository.open(store, "prod");

            var object = root.resolve("store/prod/escrow.age");

            assertThat(replaces(backups, home, object)).isTrue();
            assertThat(replaces(backups, home, object)).isFalse();

            assertThat(Files.readString(object, StandardCharsets.ISO_8859_1))
                    .startsWith("age-encryption.org/v1")
                    .doesNotContain("a secret");
            var unpacked = unpack(object);
            assertThat(unpacked.resolve("pki/signer/key.pem")).hasContent("a secret\n");
            assertThat(unpacked.resolve("pki/current/key.pem")).hasContent("a secret\n");
            assertThat(Files.readSymbolicLink(unpacked.resolve("pki/current")))
                    .isEqualTo(Path.of("signer"));
            assertThat(unpacked.resolve("cluster.yaml")).hasContent("kind: EtcdCluster\n");
            assertThat(unpacked.resolve("records/indexes.json")).hasSize(513);
            assertThat(unpacked.resolve("records/segments")).doesNotExist();
            assertThat(unpacked.resolve("scratch")).doesNotExist();

            Files.writeString(home.directory().resolve("pki/signer/key.pem"), "another\n");
            assertThat(replaces(backups, home, object)).isTrue();
            Files.delete(object);
            Files.writeString(object, "replaced outside Quorate");
            assertThat(replaces(backups, home, object)).isTrue();
            Files.delete(object);
            assertThat(replaces(backups, home, object)).isTrue();
        }
    }

    /// Members would treat a new state directory as a foreign manager.
    @Test
    void unpackedEscrowRestoresManagerIdentity() throws Exception {
        var lost = home();
        Files.writeString(lost.directory().resolve("record.json"), "{}");
        var known = StateDirectory.open(root.resolve("home")).managerUid();
        var next = StateDirectory.open(root.resolve("next"));
        try (var store =
                Stores.openOrCreate(
                        new StoreAddress.Directory(root.resolve("store")), StoreSettings.DEFAULT)) {
            var backups = BackupRepository.open(store, "prod");
            backups.updateEscrow(lost, AgeTestKeys.RECIPIENTS);
            Files.createDirectories(next.root().resolve("clusters"));
            Files.move(
                    unpack(root.resolve("store/prod/escrow.age")),
                    next.root().resolve("clusters/prod"));
            var found = next.cluster("prod").orElseThrow();

            assertThat(next.managerUid(found)).isEqualTo(known);
            assertThat(next.managerUid(next.newCluster("other")))
                    .isEqualTo(next.managerUid())
                    .isNotEqualTo(known);

            Files.delete(root.resolve("store/prod/escrow.age"));
            backups.updateEscrow(found, AgeTestKeys.RECIPIENTS);
            assertThat(unpack(root.resolve("store/prod/escrow.age")).resolve("manager.json"))
                    .content()
                    .contains(known);
        }
    }

    @Test
    void toleratesRecordsThatChangeConcurrently() throws Exception {
        var home = home();
        var records = home.directory().resolve("records");
        Files.writeString(records.resolve(".reconcile-status.json.1.partial"), "half of it");
        var done = new AtomicBoolean();
        try (var store =
                        Stores.openOrCreate(
                                new StoreAddress.Directory(root.resolve("store")),
                                StoreSettings.DEFAULT);
                var daemon = Executors.newSingleThreadExecutor()) {
            var writing =
                    daemon.submit(() -> {
                        var claim = records.resolve("operation.claim.json");
                        while (!done.get()) {
                            Files.writeString(claim, "{}");
                            Files.delete(claim);
                        }
                        return claim;
                    });
            try {
                var backups = BackupRepository.open(store, "prod");
                for (int time = 0; time < 50; time++) {
                    assertThat(backups.updateEscrow(home, AgeTestKeys.RECIPIENTS)).isEmpty();
                }
            } finally {
                done.set(true);
            }
            assertThat(writing.get()).doesNotExist();
        }

        assertThat(unpack(root.resolve("store/prod/escrow.age")).resolve("records"))
                .isDirectoryContaining("glob:**/indexes.json")
                .isDirectoryNotContaining("glob:**.partial");
    }

    /// Detects an upload by comparing bytes, because encryption is randomized.
    private static boolean replaces(BackupRepository backups, StoredClusterState home, Path object)
            throws Exception {
        var before = Files.exists(object) ? Files.readAllBytes(object) : new byte[0];
        assertThat(backups.updateEscrow(home, AgeTestKeys.RECIPIENTS)).isEmpty();
        return !Arrays.equals(before, Files.readAllBytes(object));
    }

    @Test
    void doesNotOverwriteLastCopyOfCaKey() throws Exception {
        var home = home();
        try (var store =
                Stores.openOrCreate(
                        new StoreAddress.Directory(root.resolve("store")), StoreSettings.DEFAULT)) {
            var backups = BackupRepository.open(store, "prod");
            backups.updateEscrow(home, AgeTestKeys.RECIPIENTS);
            var object = root.resolve("store/prod/escrow.age");
            var whole = Files.readAllBytes(object);
            Files.delete(home.pki().resolve("peer-ca/current/key.pem"));

            var warning = backups.updateEscrow(home, AgeTestKeys.RECIPIENTS);

            assertThat(warning).hasValueSatisfying(lost -> assertThat(lost).contains("key.pem"));
            assertThat(object).hasBinaryContent(whole);
            // An incomplete escrow is better than none.
            Files.delete(object);
            assertThat(backups.updateEscrow(home, AgeTestKeys.RECIPIENTS)).isEmpty();
            assertThat(object).exists();
        }
    }

    private Path unpack(Path object) throws Exception {
        var tar = root.resolve("escrow.tar");
        try (var in = Files.newInputStream(object);
                var opened = AgeTestKeys.right(root).decrypt(in)) {
            Files.write(tar, opened.readAllBytes());
        }
        var target = Files.createDirectory(root.resolve("unpacked"));
        var process =
                new ProcessBuilder("tar", "xf", tar.toString(), "-C", target.toString())
                        .redirectErrorStream(true)
                        .redirectOutput(root.resolve("tar.log").toFile())
                        .start();
        assertThat(process.waitFor(TAR_DEADLINE_SECONDS, TimeUnit.SECONDS)).isTrue();
        assertThat(process.exitValue()).as(Files.readString(root.resolve("tar.log"))).isZero();
        return target;
    }
}
