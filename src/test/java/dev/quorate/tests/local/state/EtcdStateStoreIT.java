package dev.quorate.tests.local.state;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.quorate.ErrorCode;
import dev.quorate.backup.encryption.AgeIdentities;
import dev.quorate.manager.state.LockManager.Role;
import dev.quorate.manager.state.StateStore.Durability;
import dev.quorate.manager.state.directory.ManagerState;
import dev.quorate.tests.support.InProcessCli;

import org.junit.jupiter.api.Test;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.HashMap;

class EtcdStateStoreIT extends EtcdStateContract {
    @Test
    void storesFilesAsAgeCiphertext() throws Exception {
        var store = open("a");
        store.changeFiles(PKI, () -> Files.writeString(store.files(PKI), "PRIVATE KEY"));

        assertThat(read(store, PKI))
                .startsWith("age-encryption.org/v1")
                .doesNotContain("PRIVATE KEY", "UFJJVkFURSBLRVk");
    }

    @Test
    void neverUnpacksThroughALink() throws Exception {
        var store = open("a");
        var outside = Files.createDirectory(directory.resolve("outside"));
        var archive = new ByteArrayOutputStream();
        try (var out = AgeIdentities.read(state.identity()).recipients().encrypt(archive)) {
            out.write(
                    """
                    {"format": 1, "items": [
                      {"path": "", "mode": "rwx------"},
                      {"path": "link", "mode": "rwxrwxrwx", "target": "%s"},
                      {"path": "link/planted", "mode": "rwxrwxrwx", "target": "x"}]}
                    """
                            .formatted(outside)
                            .getBytes(StandardCharsets.UTF_8));
        }

        store.write(PKI, archive.toByteArray(), Durability.SYNC);
        assertThatThrownBy(() -> store.files(PKI))
                .hasMessageContaining("leads out of its directory");
        state.put("/%s/data/%s".formatted(prefix, PKI), archive.toByteArray());
        assertFails(ErrorCode.STATE_NOT_AUTHENTIC, () -> store.files(PKI));

        assertThat(outside).isEmptyDirectory();
    }

    @Test
    void refusesAForgedLockOrEpochAndAValueOfAnotherState() throws Exception {
        var store = open("a");
        write(store, RECORD, "value");
        var lock = "/%s/locks/%s/operation".formatted(prefix, RECORDS);
        byte[] holder;
        try (var _ = locks(store).take(Role.OPERATION, "cluster scale", "ana")) {
            holder = state.get(lock);
        }

        state.put(lock.replace("/locks/", "/epochs/"), "1".getBytes(StandardCharsets.UTF_8));
        assertFails(
                ErrorCode.STATE_NOT_AUTHENTIC,
                () -> locks(store).take(Role.OPERATION, "daemon", "root"));
        state.put(
                lock,
                new String(holder, StandardCharsets.UTF_8)
                        .replace("ana", "ben")
                        .getBytes(StandardCharsets.UTF_8));
        assertFails(ErrorCode.STATE_NOT_AUTHENTIC, () -> locks(store).holder(Role.OPERATION));

        // The next write begins a new state, in which the remaining values are not valid.
        state.etcd().etcdctl("del", "/%s/check".formatted(prefix));
        var other = open("b");
        assertFails(ErrorCode.STATE_NOT_AUTHENTIC, () -> read(other, RECORD));
        write(other, "new", "value");
        assertFails(ErrorCode.STATE_NOT_AUTHENTIC, () -> read(other, RECORD));
    }

    @Test
    void discardsEditOfLocalCopy() throws IOException {
        var store = open("a");
        store.changeFiles("spec", () -> Files.writeString(store.files("spec"), "stored"));

        Files.writeString(store.files("spec"), "edited on one machine");

        assertThat(store.files("spec")).hasContent("stored");
    }

    @Test
    void savesNewerKeysWhenTheStateIsRestoredFromABackup() throws Exception {
        var store = open("a");
        store.changeFiles(PKI, () -> Files.writeString(store.files(PKI), "old CA"));
        var snapshot = directory.resolve("state.db");
        state.etcd().etcdctl("snapshot", "save", snapshot.toString());
        store.changeFiles(PKI, () -> Files.writeString(store.files(PKI), "new CA"));
        disconnect();

        state.etcd().restore(snapshot, "--bump-revision=1000", "--mark-compacted");

        assertThat(open("a").files(PKI)).hasContent("old CA");
        try (var saved = Files.list(directory.resolve("a/quarantine"))) {
            assertThat(saved.findAny().orElseThrow().resolve(PKI)).hasContent("new CA");
        }
        var restored = open("b");
        restored.changeFiles(PKI, () -> Files.writeString(restored.files(PKI), "third CA"));
        assertThat(open("a").files(PKI)).hasContent("third CA");
    }

    @Test
    void namesTheWrongSettingAndChangesNothing() throws Exception {
        write(open("a"), RECORD, "value");
        var before = state.etcd().etcdctl("get", "--prefix", "/", "--keys-only");
        var otherIdentity =
                Files.writeString(
                        directory.resolve("other.key"),
                        "AGE-SECRET-KEY-15RQHCLQ9TE9UAJNAVPVM4D0JNEWPQXQZQS3Z2TLDNKR8SXA3EWLQ6WHRKS");

        assertRefused("QUORATE_STATE", "etcd://127.0.0.1:2379", 2, "not a valid state URL");
        assertRefused("QUORATE_STATE", "etcd://127.0.0.1:1/quorate", 15, "Connection refused");
        assertRefused("QUORATE_STATE_CACERT", "", 2, "TLS failed");
        assertRefused("QUORATE_STATE_CERT", directory + "/none", 2, "not a readable file");
        assertRefused("QUORATE_STATE_KEY", otherIdentity.toString(), 2, "other.key");
        assertRefused("QUORATE_STATE_IDENTITY", "", 2, "is not set");
        assertRefused("QUORATE_STATE_IDENTITY", otherIdentity.toString(), 12, "cannot decrypt");

        assertThat(state.etcd().etcdctl("get", "--prefix", "/", "--keys-only")).isEqualTo(before);
        assertThat(directory.resolve("b")).doesNotExist();
    }

    @Test
    void namesARejectedClientCertificate() throws Exception {
        var expired =
                state.etcd().issue("expired", "root", Instant.now().minus(Duration.ofDays(400)));
        var variables = new HashMap<>(state.variables(prefix));
        variables.put("QUORATE_STATE_CERT", expired.certFile().toString());
        variables.put("QUORATE_STATE_KEY", expired.keyFile().toString());

        var run =
                new InProcessCli(directory.resolve("b"), InstantSource.system(), variables)
                        .run("cluster", "list");

        assertThat(run.exitCode()).isNotZero();
        assertThat(run.err()).contains("QUORATE_STATE_CERT", "Nothing was changed.");
    }

    private void assertRefused(String variable, String value, int exitCode, String cause) {
        var variables = new HashMap<>(state.variables(prefix));
        variables.put(variable, value);
        var run =
                new InProcessCli(directory.resolve("b"), InstantSource.system(), variables)
                        .run("cluster", "list");

        assertThat(run.expect(exitCode).err()).contains(variable, cause, "Nothing was changed.");
    }

    @Test
    void refusesDirectoryWithItsOwnClusters() throws IOException {
        var stateRoot = ManagerState.open(directory.resolve("b"));
        write(stateRoot.stateStore(), stateRoot.newCluster("prod").key("record.json"), "{}");

        assertRefused("QUORATE_STATE", state.url(prefix), 2, "has its own clusters");
    }
}
