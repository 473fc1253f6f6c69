package dev.quorate.tests.local.state;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.quorate.ErrorCode;
import dev.quorate.Problem;
import dev.quorate.manager.state.LockManager.Role;
import dev.quorate.manager.state.StateStore;
import dev.quorate.manager.state.StateStore.Durability;
import dev.quorate.tests.support.TestServices;
import dev.quorate.tests.support.UnmanagedEtcd;

import org.junit.jupiter.api.Test;

import java.io.IOException;
import java.nio.file.Files;
import java.time.Duration;
import java.time.InstantSource;
import java.util.Map;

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

    @Test
    void keepsLockAndCacheWhileOneMemberHangs() throws Exception {
        try (var three =
                UnmanagedEtcd.start(
                        "3.6.18", directory.resolve("etcd"), 3, UnmanagedEtcd.Transport.PLAIN)) {
            var addresses = three.endpoints().stream().map(Object::toString).toList();
            var services =
                    TestServices.system(
                            Map.of(
                                    "QUORATE_HOME",
                                    directory.resolve("a").toString(),
                                    "QUORATE_STATE_IDENTITY",
                                    state.identity().toString()),
                            InstantSource.system());
            try {
                var store =
                        services.clusters()
                                .managerState("etcd+http://" + String.join(",", addresses) + "/q")
                                .stateStore();
                store.cache();
                var lock = locks(store).take(Role.LEADER, "daemon", "root");

                three.member(1).freeze();
                // A lease that is not renewed expires before this one.
                var lease =
                        await().atMost(Duration.ofSeconds(30))
                                .ignoreExceptions()
                                .until(
                                        () ->
                                                three.etcdctl(
                                                                three.member(2),
                                                                "lease",
                                                                "grant",
                                                                "12")
                                                        .split(" ", -1)[1],
                                        _ -> true);
                three.etcdctl(
                        three.member(2), "put", "/q/data/timer", "running", "--lease=" + lease);
                await().atMost(Duration.ofSeconds(30)).until(() -> store.exists("timer"));
                await().atMost(Duration.ofSeconds(30)).until(() -> !store.exists("timer"));

                await().until(() -> store.problem().isEmpty());
                lock.check();
            } finally {
                services.clusters().close();
            }
        }
    }

    @Test
    void reportsFullDatabase() throws Exception {
        try (var small =
                UnmanagedEtcd.start(
                        "3.6.18",
                        directory.resolve("etcd"),
                        1,
                        UnmanagedEtcd.Transport.PLAIN,
                        "--quota-backend-bytes=500000")) {
            var services =
                    TestServices.system(
                            Map.of(
                                    "QUORATE_HOME",
                                    directory.resolve("a").toString(),
                                    "QUORATE_STATE_IDENTITY",
                                    state.identity().toString()),
                            InstantSource.system());
            try {
                var store =
                        services.clusters()
                                .managerState("etcd+http://" + small.member(1).endpoint() + "/q")
                                .stateStore();

                store.write(RECORD, new byte[600_000], Durability.DEFERRED);

                await().untilAsserted(() ->
                        assertThat(store.problem().map(Problem::text))
                                .contains(
                                        new Problem("etcdserver: mvcc: database space exceeded")
                                                .text()));
            } finally {
                services.clusters().close();
            }
        }
    }
}
