package dev.quorate.manager.etcd.grpc;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.quorate.manager.etcd.Endpoint;
import dev.quorate.manager.etcd.EtcdException;
import dev.quorate.manager.spec.local.TestPorts;

import io.grpc.Status;

import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;

/// Tests which of etcd's errors make the client repeat a request.
class KeyValueClientTest {
    private final AtomicInteger attempts = new AtomicInteger();

    @AutoClose
    private final KeyValueClient client =
            KeyValueClient.of(
                    List.of(new Endpoint("127.0.0.1", TestPorts.free())),
                    new ClientCredentials(
                            false, Optional.empty(), Optional.empty(), Optional.empty()),
                    Duration.ofSeconds(30));

    KeyValueClientTest() throws Exception {}

    @ParameterizedTest
    @ValueSource(strings = {"too many requests", "leader changed"})
    void repeatsARequestThatHadNoEffect(String error) throws Exception {
        assertThat(client.await("write", () -> failTwice(error))).isEqualTo("done");
        assertThat(attempts).hasValue(3);
    }

    @Test
    void doesNotRepeatAWriteThatMayHaveBeenApplied() {
        assertThatThrownBy(() -> client.await("write", () -> failTwice("request timed out")))
                .isInstanceOf(EtcdException.class);
        assertThat(attempts).hasValue(1);
    }

    @Test
    void reportsEtcdsErrorWhenNoTimeIsLeft() {
        assertThatThrownBy(() ->
                        client.await(
                                "write",
                                Duration.ofMillis(1),
                                () -> failTwice("too many requests")))
                .hasMessageEndingWith("write: etcdserver: too many requests");
    }

    private CompletableFuture<String> failTwice(String error) {
        if (attempts.incrementAndGet() > 2) {
            return CompletableFuture.completedFuture("done");
        }
        return CompletableFuture.failedFuture(
                Status.UNKNOWN.withDescription("etcdserver: " + error).asRuntimeException());
    }
}
