package dev.quorate.tests.local.state;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.quorate.ErrorCode;
import dev.quorate.app.wiring.Services;
import dev.quorate.manager.state.LockManager.Role;
import dev.quorate.manager.state.StateStore;
import dev.quorate.manager.state.StateStore.Durability;
import dev.quorate.tests.support.StateEtcd;
import dev.quorate.tests.support.TestServices;

import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.UUID;

/// The behavior of the etcd store with and without its cache. The managers share no directory.
abstract class EtcdStateContract extends StateStoreContract {
    @SuppressWarnings("NullAway.Init") // set before all tests
    static StateEtcd state;

    final String prefix = UUID.randomUUID().toString();
    private final List<Services> managers = new ArrayList<>();

    @BeforeAll
    static void startEtcd(@TempDir Path etcdDirectory) throws IOException {
        state = StateEtcd.start(etcdDirectory);
    }

    @AfterAll
    static void stopEtcd() {
        state.close();
    }

    @AfterEach
    void disconnect() {
        managers.forEach(manager -> manager.clusters().close());
    }

    @Override
    StateStore open(String manager) throws IOException {
        var variables = new HashMap<>(state.variables(prefix));
        variables.put("QUORATE_HOME", directory.resolve(manager).toString());
        managers.add(TestServices.system(variables, InstantSource.system()));
        return managers.getLast().clusters().managerState().stateStore();
    }

    @Test
    void holderThatLostItsLeaseWritesNothing() throws Exception {
        var store = open("a");
        write(store, RECORD, "before");
        store.changeFiles(PKI, () -> Files.writeString(store.files(PKI), "before"));
        var lost = locks(store).take(Role.OPERATION, "member replace", "ana");
        for (var lease : state.etcd().etcdctl("lease", "list").lines().skip(1).toList()) {
            state.etcd().etcdctl("lease", "revoke", lease);
        }

        assertFails(ErrorCode.LOCK_LOST, lost::check);
        assertFails(ErrorCode.LOCK_LOST, () -> lost.raiseAbove(99));
        assertFails(ErrorCode.LOCK_LOST, () -> write(store, RECORD, "late"));
        assertFails(ErrorCode.LOCK_LOST, () -> store.append(RECORD, "late"));
        assertFails(ErrorCode.LOCK_LOST, () -> store.delete("clusters/prod"));
        assertFails(ErrorCode.LOCK_LOST, () -> store.move(RECORD, "elsewhere"));
        assertFails(
                ErrorCode.LOCK_LOST,
                () -> store.changeFiles(PKI, () -> Files.writeString(store.files(PKI), "late")));
        assertFails(ErrorCode.LOCK_LOST, () -> locks(store).take(Role.BACKUP, "prune", "ana"));
        var other = open("b");
        try (var successor = locks(other).take(Role.OPERATION, "daemon", "root")) {
            store.write(RECORD, "late".getBytes(UTF_8), Durability.DEFERRED);
            store.write("clusters/prod2/status", "unaffected".getBytes(UTF_8), Durability.DEFERRED);
            lost.close();
            successor.check();
        }

        await().until(() -> read(other, "clusters/prod2/status").equals("unaffected"));
        for (var manager : List.of(store, other)) {
            assertThat(read(manager, RECORD)).isEqualTo("before");
            assertThat(manager.files(PKI)).hasContent("before");
        }
    }

    @Test
    void refusesAValueThatWasReplayedForgedOrMoved() throws Exception {
        var store = open("a");
        var key = "/%s/data/%s".formatted(prefix, RECORD);
        write(store, RECORD, "old");
        var old = state.get(key);
        write(store, RECORD, "new");
        write(store, "other", "moved");
        var forged = new String(state.get(key), UTF_8).replace("new", "bad").getBytes(UTF_8);

        for (var value :
                List.of(
                        old,
                        forged,
                        "plain".getBytes(UTF_8),
                        state.get("/%s/data/other".formatted(prefix)))) {
            state.put(key, value);
            await().untilAsserted(() ->
                    assertFails(ErrorCode.STATE_NOT_AUTHENTIC, () -> read(store, RECORD)));
            assertFails(ErrorCode.STATE_NOT_AUTHENTIC, () -> store.append(RECORD, "line"));
            write(store, RECORD, "repaired");
            assertThat(read(store, RECORD)).isEqualTo("repaired");
        }

        // A delete resets the key's version. A manager that has never seen the key still notices.
        state.etcd().etcdctl("del", key);
        state.put(key, old);
        state.put(key, old);
        var other = open("b");
        assertFails(ErrorCode.STATE_NOT_AUTHENTIC, () -> read(other, RECORD));
        assertThat(read(other, "other")).isEqualTo("moved");
    }

    @Test
    void closingFreesLocksAndSendsDeferredWrites() throws IOException {
        var store = open("a");
        var _ = locks(store).take(Role.OPERATION, "member replace", "ana");
        store.write(RECORD, "last".getBytes(UTF_8), Durability.DEFERRED);

        disconnect();

        var other = open("b");
        assertThat(locks(other).holder(Role.OPERATION)).isEmpty();
        assertThat(read(other, RECORD)).isEqualTo("last");
    }
}
