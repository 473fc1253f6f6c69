package dev.quorate.app.host;

import dev.quorate.Problem;
import dev.quorate.Text;
import dev.quorate.manager.host.HostScript;
import dev.quorate.manager.host.ssh.SshConnection;
import dev.quorate.manager.release.Platform;
import dev.quorate.manager.spec.HostSpec;
import dev.quorate.manager.spec.value.HostAddress;

import org.jspecify.annotations.Nullable;

import java.io.IOException;
import java.io.InterruptedIOException;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;

/// Runs `check-host.sh` on one server and holds the facts that it has reported.
final class ServerProbe {
    private static final Duration TIMEOUT = Duration.ofSeconds(20);

    /// A peer may be the dead host that is being replaced.
    private static final Duration PEER_TIMEOUT = Duration.ofSeconds(3);

    private final HostSpec host;
    private final SshConnection connection;
    private final String cluster;
    private final boolean target;
    private final Map<String, List<String>> facts = new HashMap<>();
    private @Nullable IOException failure;
    private long sentMillis;
    private long receivedMillis;

    /// @param target false for a host that only takes part in the network tests
    ServerProbe(HostSpec host, SshConnection connection, String cluster, boolean target) {
        this.host = host;
        this.connection = connection;
        this.cluster = cluster;
        this.target = target;
    }

    /// Collects the facts. On a target without a member, also starts a temporary listener.
    void measure(List<String> dnsNames) {
        var bind = named() ? "" : Text.host(host.address()) + ":";
        var arguments =
                new ArrayList<>(
                        List.of(
                                host.dataDir().text(),
                                bind,
                                "" + host.clientPort(),
                                "" + host.peerPort(),
                                target ? "target" : "peer"));
        arguments.addAll(dnsNames);
        sentMillis = System.currentTimeMillis();
        run("facts", arguments, target ? TIMEOUT : PEER_TIMEOUT);
        receivedMillis = System.currentTimeMillis();
    }

    /// Logs in to the server, and does nothing else.
    void logIn() {
        run("login", List.of(), TIMEOUT);
    }

    /// Connects from this host to the peer ports of others. See [#connectionError].
    void connect(List<ServerProbe> others) {
        run(
                "connect",
                others.stream()
                        .flatMap(other ->
                                List.of(other.host.address(), "" + other.host.peerPort()).stream())
                        .toList(),
                TIMEOUT);
    }

    /// Stops the listener.
    void finish() {
        if (target && failure == null) {
            run("finish", List.of(), TIMEOUT);
        }
    }

    private void run(String action, List<String> arguments, Duration timeout) {
        var all = new ArrayList<>(List.of(action, cluster));
        all.addAll(arguments);
        try (var script =
                Objects.requireNonNull(ServerProbe.class.getResourceAsStream("check-host.sh"))) {
            var result =
                    connection.run(
                            HostScript.of(
                                    new String(script.readAllBytes(), StandardCharsets.UTF_8)),
                            all,
                            timeout);
            addFacts(result.out());
        } catch (IOException e) {
            failure = e;
        } catch (InterruptedException _) {
            Thread.currentThread().interrupt();
            failure = new InterruptedIOException("interrupted");
        }
    }

    /// Adds the facts in the script's output.
    void addFacts(String output) {
        output.lines()
                .map(line -> line.split(" ", 2))
                .filter(pair -> pair.length == 2)
                .forEach(pair ->
                        facts.computeIfAbsent(pair[0], _ -> new ArrayList<>())
                                .add(pair[1].strip()));
    }

    HostSpec host() {
        return host;
    }

    boolean target() {
        return target;
    }

    Optional<IOException> failure() {
        return Optional.ofNullable(failure);
    }

    List<String> all(String name) {
        return facts.getOrDefault(name, List.of());
    }

    /// Returns an empty string for a fact that was not reported.
    String one(String name) {
        return all(name).stream().findFirst().orElse("");
    }

    Platform platform() {
        return Platform.of(one("os"), one("arch"));
    }

    /// Returns whether the host's address is a DNS name. Its member then listens on all addresses.
    boolean named() {
        return HostAddress.parse(host.address()).ip().isEmpty();
    }

    String endpoint(int port) {
        return Text.hostPort(host.address(), port);
    }

    boolean listensOn(int port) {
        return all("listening").contains("" + port);
    }

    Optional<Problem> connectionError(ServerProbe other) {
        return all(other.host.address() + ":" + other.host.peerPort()).stream()
                .findFirst()
                .map(error -> error.toLowerCase(Locale.ROOT))
                .map(Problem::new);
    }

    /// Describes a connection to a peer that came from an address other than this host's.
    Optional<String> foreignSource(ServerProbe peer) {
        var own = named() ? peer.all("resolved:" + host.address()) : List.of(host.address());
        // Behind NAT, the peer sees another address than the route shows.
        var translated =
                own.stream()
                        .noneMatch(ip ->
                                all("address").stream()
                                        .anyMatch(local -> ServerRules.same(ip, local)));
        if (translated) {
            return Optional.empty();
        }
        return all("source:" + peer.host.address()).stream()
                .filter(source -> own.stream().noneMatch(ip -> ServerRules.same(ip, source)))
                .findFirst()
                .map(source ->
                        "%s connects to %s from %s"
                                .formatted(host.name(), peer.host.name(), source));
    }

    /// Returns the smallest offset from this machine's clock that the round trip cannot explain.
    Duration clockSkew() {
        var atLeast = Long.parseLong(one("finished")) - receivedMillis;
        var atMost = Long.parseLong(one("started")) - sentMillis;
        return Duration.ofMillis(Math.max(atLeast, Math.min(0, atMost)));
    }
}
