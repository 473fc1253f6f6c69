package dev.quorate.daemon;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.quorate.ErrorCode;
import dev.quorate.OperatorException;
import dev.quorate.daemon.metrics.Metrics;
import dev.quorate.daemon.metrics.MetricsServer;

import org.junit.jupiter.api.Test;

import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.time.InstantSource;
import java.util.ArrayList;

/// Tests when the daemon opens its metrics port.
class MetricsListenerTest {
    private final Metrics metrics = new Metrics("1", InstantSource.system());

    @Test
    void failsWithARemedyIfTheRequestedPortIsInUse() throws IOException {
        try (var taken = new ServerSocket(0, 1, InetAddress.getLoopbackAddress());
                var port = new MetricsListener(at(taken.getLocalPort(), true), metrics)) {
            assertThatThrownBy(port::start)
                    .isInstanceOfSatisfying(
                            OperatorException.class,
                            refused -> {
                                assertThat(refused.code()).isEqualTo(ErrorCode.LISTEN_FAILED);
                                assertThat(refused.failure().exitCode()).isEqualTo(2);
                                assertThat(refused.problem())
                                        .contains("127.0.0.1:" + taken.getLocalPort());
                                assertThat(refused.remedy()).contains("--listen off");
                            });
        }
    }

    @Test
    void retriesTheDefaultPortUntilItIsFree() throws IOException {
        var taken = new ServerSocket(0, 1, InetAddress.getLoopbackAddress());
        var number = taken.getLocalPort();
        try (var port = new MetricsListener(at(number, false), metrics)) {
            port.start();
            taken.close();
            port.retry();
            assertThat(serves(number)).as("before the retry interval has passed").isFalse();

            port.retry(System.nanoTime() + 6_000_000_000L);
            assertThat(serves(number)).isTrue();
        }
        assertThat(serves(number)).as("after closing").isFalse();
    }

    @Test
    void opensNoPortWhenListeningIsOff() throws IOException {
        var attempts = new ArrayList<InetSocketAddress>();
        MetricsListener.Opener opener =
                address -> {
                    attempts.add(address);
                    return MetricsServer.open(address, metrics);
                };
        try (var port = new MetricsListener(new ListenAddress.Off(), opener)) {
            port.start();
            port.retry(System.nanoTime() + 6_000_000_000L);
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
