package dev.quorate.tests.state;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.quorate.ErrorCode;
import dev.quorate.manager.state.LockManager.Role;
import dev.quorate.manager.state.StateStore;
import dev.quorate.manager.state.StateStore.Durability;

import org.junit.jupiter.api.Test;

import java.io.IOException;
import java.nio.file.Files;

class CachedEtcdStateStoreIT extends EtcdStateContract {
    @Override
    StateStore open(String manager) throws IOException {
        var store = super.open(manager);
        store.cache();
        return store;
    }

    @Test
    void readsAndDeferredWritesContinueDuringOutage() throws Exception {
        var store = open("a");
        write(store, RECORD, "before");
        store.changeFiles(PKI, () -> Files.writeString(store.files(PKI), "key"));
        var leader = locks(store).take(Role.LEADER, "daemon", "root");
        var operation = locks(store).take(Role.OPERATION, "daemon", "root");

        state.member().kill();
        try {
            await().until(() -> store.problem().isPresent());
            assertThat(read(store, RECORD)).isEqualTo("before");
            assertThat(store.files(PKI)).hasContent("key");
            store.write(RECORD, "during".getBytes(UTF_8), Durability.DEFERRED);
            assertThat(read(store, RECORD)).isEqualTo("during");
            assertFails(ErrorCode.STATE_UNAVAILABLE, operation::check);
            assertFails(ErrorCode.STATE_UNAVAILABLE, () -> store.append(RECORDS + "/log", "line"));
            operation.close();
        } finally {
            state.member().start();
            state.etcd().awaitReady();
        }

        await().until(() -> store.problem().isEmpty());
        leader.check();
        var other = open("b");
        await().until(() -> locks(other).holder(Role.OPERATION).isEmpty());
        try (var _ = locks(other).take(Role.OPERATION, "cluster scale", "ben")) {
            assertThat(read(other, RECORD)).isEqualTo("during");
            write(other, RECORD, "after");
        }
        await().until(() -> read(store, RECORD).equals("after"));
    }
}
