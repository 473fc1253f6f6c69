package dev.quorate.manager.spec.local;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

import dev.quorate.ErrorCode;
import dev.quorate.Failure;
import dev.quorate.OperatorException;

import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

class FreePortsTest {
    @TempDir private Path directory;
    private Path range;

    @BeforeEach
    void takeTheUsualRange() throws IOException {
        range = directory.resolve("ip_local_port_range");
        Files.writeString(range, "32768\t60999\n");
    }

    @Test
    void choosesPairsStartingAt23790() throws IOException {
        assertThat(new FreePorts(range, _ -> true).choose(2, Set.of()))
                .containsExactly(new PortPair(23790, 23791), new PortPair(23792, 23793));
    }

    @Test
    void skipsPairsWithAssignedOrBusyPort() throws IOException {
        var ports = new FreePorts(range, port -> port != 23793);

        assertThat(ports.choose(2, Set.of(23790)))
                .containsExactly(new PortPair(23794, 23795), new PortPair(23796, 23797));
    }

    @Test
    void searchesBelowThenAboveEphemeralRange() throws IOException {
        Files.writeString(range, "23792 65000\n");
        var assigned =
                IntStream.range(1026, 23_790).boxed().collect(Collectors.toUnmodifiableSet());

        assertThat(new FreePorts(range, _ -> true).choose(3, assigned))
                .containsExactly(
                        new PortPair(23790, 23791),
                        new PortPair(1024, 1025),
                        new PortPair(65001, 65002));
    }

    /// Machines that open very many connections are configured this way.
    @Test
    void findsPortsWhenEphemeralRangeCoversAllPorts() throws IOException {
        Files.writeString(range, "1024\t65535\n");

        assertThat(new FreePorts(range, _ -> true).choose(1, Set.of()))
                .containsExactly(new PortPair(23790, 23791));
    }

    @Test
    void assumesUsualRangeWithoutKernelSetting() throws IOException {
        var ports = new FreePorts(directory.resolve("absent"), port -> port >= 32_766);

        assertThat(ports.choose(2, Set.of()))
                .containsExactly(new PortPair(32766, 32767), new PortPair(61000, 61001));
    }

    @Test
    void reportsHowManyPairsWereFound() {
        var ports = new FreePorts(range, port -> port == 23790 || port == 23791);

        assertThatExceptionOfType(OperatorException.class)
                .isThrownBy(() -> ports.choose(2, Set.of()))
                .satisfies(failure -> assertThat(failure.code()).isEqualTo(ErrorCode.FAILED))
                .withMessage("not enough free ports on 127.0.0.1: need 2 pairs, found 1");
    }

    @Test
    void startsAtConfiguredPort() throws IOException {
        var pairs = FreePorts.from("15000").choose(3, Set.of(15_000));

        assertThat(pairs).hasSize(3).allMatch(pair -> pair.client() > 15_001);
        assertThat(pairs.getLast().peer()).isLessThan(20_000);
    }

    @ParameterizedTest
    @ValueSource(strings = {"1023", "65000", "many", "-5", "999999"})
    void rejectsInvalidFirstPort(String first) {
        assertThatExceptionOfType(OperatorException.class)
                .isThrownBy(() -> FreePorts.from(first).choose(1, Set.of()))
                .withMessageContaining("QUORATE_FIRST_PORT is '%s'", first)
                .satisfies(refusal -> assertThat(refusal.failure()).isEqualTo(Failure.BAD_INPUT));
    }

    @Test
    void skipsPortsThatAreListening() throws IOException {
        var free = FreePorts.of(directory).choose(1, Set.of()).getFirst();
        try (var everywhere = new ServerSocket()) {
            everywhere.bind(new InetSocketAddress(free.peer()));

            assertThat(FreePorts.of(directory).choose(1, Set.of()))
                    .doesNotContain(free)
                    .allSatisfy(FreePortsTest::canListenOnBoth);
        }
    }

    @Test
    void startingPortDependsOnStateDirectoryAndWrapsAround() throws IOException {
        var one = FreePorts.of(Path.of("/home/one/quorate")).choose(1, Set.of());
        var again = FreePorts.of(Path.of("/home/one/quorate")).choose(1, Set.of());
        var other = FreePorts.of(Path.of("/home/other/quorate")).choose(1, Set.of());

        assertThat(one).isEqualTo(again).isNotEqualTo(other);
        assertThat(FreePorts.of(Path.of("/home/one/quorate")).choose(3_500, Set.of()))
                .doesNotHaveDuplicates()
                .containsAll(other);
    }

    private static void canListenOnBoth(PortPair pair) throws IOException {
        var loopback = InetAddress.getLoopbackAddress();
        try (var client = new ServerSocket(pair.client(), 1, loopback);
                var peer = new ServerSocket(pair.peer(), 1, loopback)) {
            assertThat(client.isBound()).isEqualTo(peer.isBound()).isTrue();
        }
    }
}
