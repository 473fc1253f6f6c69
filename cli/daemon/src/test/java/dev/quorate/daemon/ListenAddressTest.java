package dev.quorate.daemon;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.quorate.daemon.ListenAddress.At;
import dev.quorate.daemon.ListenAddress.Off;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import java.net.InetSocketAddress;

/// Tests the parsing of `--listen`.
class ListenAddressTest {
    @Test
    void parsesAddressAndPort() {
        assertThat(ListenAddress.parse("127.0.0.1:9999"))
                .isEqualTo(new At(at("127.0.0.1", 9999), true));
        assertThat(ListenAddress.parse("[::1]:0")).isEqualTo(new At(at("::1", 0), true));
        assertThat(ListenAddress.parse("localhost:7380")).isInstanceOf(At.class);
        assertThat(ListenAddress.parse("off")).isEqualTo(new Off());
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "",
                "9999",
                ":9999",
                "127.0.0.1",
                "127.0.0.1:",
                "127.0.0.1:65536",
                "127.0.0.1:-1",
                "::1:80",
                "http://127.0.0.1:80",
                "127.0.0.1:80/metrics",
                "on"
            })
    void rejectsMalformedAddresses(String text) {
        assertThatThrownBy(() -> ListenAddress.parse(text))
                .isInstanceOf(IllegalArgumentException.class)
                .hasMessageContaining("'" + text + "'");
    }

    @Test
    void defaultsToLoopback() {
        assertThat(ListenAddress.DEFAULT)
                .isInstanceOfSatisfying(
                        At.class,
                        at -> {
                            assertThat(at.address().getAddress().isLoopbackAddress()).isTrue();
                            assertThat(at.required()).isFalse();
                        });
    }

    private static InetSocketAddress at(String address, int port) {
        return new InetSocketAddress(address, port);
    }
}
