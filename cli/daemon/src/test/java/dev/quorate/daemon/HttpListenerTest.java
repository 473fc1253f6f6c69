package dev.quorate.daemon;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.quorate.ErrorCode;
import dev.quorate.MonotonicClock;
import dev.quorate.OperatorException;
import dev.quorate.app.TestState;
import dev.quorate.backup.encryption.AgeIdentities;
import dev.quorate.daemon.metrics.Metrics;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.file.Path;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.Map;
import java.util.Optional;

/// Tests when the daemon opens its HTTP port.
class HttpListenerTest {
    private long nanos;
    @TempDir Path root;

    static HttpListener listener(Path root, ListenAddress address) {
        return listener(root, address, MonotonicClock.SYSTEM);
    }

    private static HttpListener listener(Path root, ListenAddress address, MonotonicClock clock) {
        var services =
                TestState.services(Map.of("QUORATE_HOME", root.toString()), InstantSource.system());
        return HttpListener.of(
                services,
                new Metrics("1", services.clock()),
                AgeIdentities.NONE,
                address,
                Optional.empty(),
                clock);
    }

    @Test
    void failsWithARemedyIfTheRequestedPortIsInUse() throws IOException {
        try (var taken = new ServerSocket(0, 1, InetAddress.getLoopbackAddress());
                var port = listener(root, at(taken.getLocalPort(), true))) {
            assertThatThrownBy(port::start)
                    .isInstanceOfSatisfying(
                            OperatorException.class,
                            refused -> {
                                assertThat(refused.code()).isEqualTo(ErrorCode.LISTEN_FAILED);
                                assertThat(refused.failure().exitCode()).isEqualTo(2);
                                assertThat(refused.problem())
                                        .contains("127.0.0.1:" + taken.getLocalPort());
                                assertThat(refused.remedy().text()).contains("--listen off");
                            });
        }
    }

    @Test
    void retriesTheDefaultPortUntilItIsFree() throws IOException {
        var taken = new ServerSocket(0, 1, InetAddress.getLoopbackAddress());
        var number = taken.getLocalPort();
        try (var port = listener(root, at(number, false), () -> nanos)) {
            port.start();
            taken.close();
            port.retry();
            assertThat(serves(number)).as("before the retry interval has passed").isFalse();

            nanos += 6_000_000_000L;
            port.retry();
            assertThat(serves(number)).isTrue();
        }
        assertThat(serves(number)).as("after closing").isFalse();
    }

    @Test
    void opensNoPortWhenListeningIsOff() throws IOException {
        var attempts = new ArrayList<InetSocketAddress>();
        HttpListener.Opener opener =
                address -> {
                    attempts.add(address);
                    throw new IOException("not expected");
                };
        try (var port = new HttpListener(new ListenAddress.Off(), opener, () -> nanos)) {
            port.start();
            nanos += 6_000_000_000L;
            port.retry();
        }
        assertThat(attempts).isEmpty();
    }

    private static ListenAddress at(int port, boolean required) {
        return new ListenAddress.At(
                new InetSocketAddress(InetAddress.getLoopbackAddress(), port), required);
    }

    private static boolean serves(int port) {
        try (var socket = new Socket(InetAddress.getLoopbackAddress(), port)) {
            return socket.isConnected();
        } catch (IOException refused) {
            return false;
        }
    }
}
