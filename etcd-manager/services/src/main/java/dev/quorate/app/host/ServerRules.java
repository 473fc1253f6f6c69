package dev.quorate.app.host;

import static dev.quorate.app.host.CheckStatus.FAILED;
import static dev.quorate.app.host.CheckStatus.WARNING;

import dev.quorate.ErrorCode;
import dev.quorate.ErrorText;
import dev.quorate.Problem;
import dev.quorate.Remedy;
import dev.quorate.ShellText;
import dev.quorate.Text;
import dev.quorate.manager.host.ssh.SshException;
import dev.quorate.manager.release.Platform;

import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Proxy;
import java.net.Socket;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/// Compares the facts of one server with the requirements for a member.
///
/// @param others the other hosts that responded
/// @param clusterUid empty if the cluster does not exist yet
record ServerRules(
        ServerProbe server, List<ServerProbe> others, String cluster, Optional<String> clusterUid) {
    static final String SSH = "ssh";
    static final String SUDO = "sudo";

    /// The version in RHEL 8.
    private static final int SYSTEMD_MIN = 239;

    private static final Pattern SYSTEMD_VERSION = Pattern.compile("systemd (\\d{1,5})\\b.*");

    /// etcd logs a warning about a peer whose clock differs by more than this.
    private static final Duration SKEW_MAX = Duration.ofSeconds(1);

    private static final int CONNECT_TIMEOUT_MILLIS = 2000;

    /// The local address, port and program in a line of `ss -Hltnp`.
    private static final Pattern SOCKET =
            Pattern.compile(
                    "\\S+\\s+\\d+\\s+\\d+\\s+\\[?([^\\s%\\]]+)\\S*:(\\d+)\\s+\\S+(?:\\s+users:\\(\\(\"([^\"]*).*)?");

    /// Runs the checks. A check is omitted if an earlier failure makes its result meaningless.
    List<CheckResult> results() {
        var results = new ArrayList<>(access());
        if (server.failure().isPresent()) {
            return results;
        }
        results.addAll(List.of(systemd(), programs(), architecture()));
        if (CheckStatus.worst(results) == FAILED) {
            return results;
        }
        var network = List.of(machine(), address(), ports());
        results.addAll(network);
        if (CheckStatus.worst(network) != FAILED) {
            if (server.listensOn(server.host().clientPort())) {
                results.add(clientPort());
            }
            results.addAll(List.of(peerPort(), sourceAddress()));
        }
        results.addAll(List.of(dataDirectory(), fileSystem(), space(), fsync(), clock()));
        return results;
    }

    List<CheckResult> access() {
        var login = "key trusted, no prompt";
        var root = "root, no password";
        var loggedIn = CheckResult.ok(SSH, "logged in", login);
        if (server.failure().isEmpty()) {
            var sudo = CheckResult.ok(SUDO, "user " + server.one("user"), root);
            return server.host().local() ? List.of(sudo) : List.of(loggedIn, sudo);
        }
        var failure = server.failure().get();
        var problem = String.valueOf(failure.getMessage());
        if (!(failure instanceof SshException known)) {
            return List.of(
                    new CheckResult(
                            SSH,
                            FAILED,
                            problem,
                            login,
                            Remedy.check("start the host, or correct its address in the spec")));
        }
        return known.error().code() == ErrorCode.SSH_SUDO_FAILED
                ? List.of(
                        loggedIn,
                        new CheckResult(SUDO, FAILED, problem, root, known.error().remedy()))
                : List.of(new CheckResult(SSH, FAILED, problem, login, known.error().remedy()));
    }

    private CheckResult systemd() {
        String limit = SYSTEMD_MIN + " or newer";
        Remedy remedy = Remedy.check("use a host that boots with a newer systemd");
        if (server.all("systemd").isEmpty()) {
            return result("systemd", false, "not running", limit, remedy);
        }
        Matcher version = SYSTEMD_VERSION.matcher(server.one("systemd"));
        if (!version.matches()) {
            return unknown("systemd", server.one("systemd"), limit, "systemctl --version");
        }
        boolean supported = Integer.parseInt(version.group(1)) >= SYSTEMD_MIN;
        return result("systemd", supported, version.group(1), limit, remedy);
    }

    /// Returns the result of a check whose program has printed something unexpected.
    private CheckResult unknown(String check, String output, String limit, String command) {
        String value = output.isEmpty() ? "unknown" : "unknown: " + Text.printable(output);
        return new CheckResult(check, FAILED, value, limit, onHost(command));
    }

    private CheckResult programs() {
        var missing = server.all("missing");
        return Thresholds.programs(server.all("program"), missing)
                .withRemedy(
                        onHost("install the packages that provide " + String.join(", ", missing)));
    }

    private CheckResult architecture() {
        return result(
                "architecture",
                Platform.SERVERS.contains(server.platform()),
                server.platform().toString(),
                "linux-amd64, linux-arm64",
                Remedy.check("use a host with a supported architecture"));
    }

    private CheckResult machine() {
        var same =
                others.stream()
                        .filter(other -> other.one("machine").equals(server.one("machine")))
                        .toList();
        return result(
                "machine",
                same.isEmpty(),
                same.isEmpty() ? "distinct" : "same machine as " + names(same),
                "one host per machine",
                Remedy.check(
                        "correct the address or ssh.host in the spec, or remove one of these"
                                + " hosts"));
    }

    private CheckResult address() {
        var address = server.host().address();
        var limit = "belongs to the host";
        var found = server.named() ? server.all("resolved:" + address) : List.of(address);
        var unresolved = new ArrayList<>(others);
        unresolved.addFirst(server);
        unresolved.removeIf(host -> !server.named() || !host.all("resolved:" + address).isEmpty());
        if (!unresolved.isEmpty()) {
            return result(
                    "address",
                    false,
                    "%s does not resolve on %s".formatted(address, names(unresolved)),
                    limit,
                    Remedy.check(
                            "add %s to DNS, or to /etc/hosts on every host".formatted(address)));
        }
        // Debian maps a host's own name to 127.0.1.1, which no interface lists.
        var own =
                found.stream()
                        .anyMatch(ip ->
                                (server.named() && ip.startsWith("127."))
                                        || server.all("address").stream()
                                                .anyMatch(listed -> same(ip, listed)));
        var value = server.named() ? "%s (%s)".formatted(address, found.getFirst()) : address;
        return result(
                "address",
                own,
                own ? value : value + " is not an address of the host",
                limit,
                onHost("ip -brief address").comment("then correct the address in the spec"));
    }

    private CheckResult ports() {
        var host = server.host();
        for (String line : server.all("socket")) {
            if (!SOCKET.matcher(line).matches()) {
                return unknown("ports", line, "not used by others", "sudo ss -Hltnp");
            }
        }
        var taken =
                server.all("socket").stream()
                        .map(SOCKET::matcher)
                        .filter(socket -> socket.matches())
                        .filter(socket ->
                                server.named()
                                        || List.of("*", "0.0.0.0", "::").contains(socket.group(1))
                                        || same(socket.group(1), host.address()))
                        .map(socket ->
                                "%s is in use by %s"
                                        .formatted(
                                                socket.group(2),
                                                socket.group(3) == null
                                                        ? "an unknown process"
                                                        : socket.group(3)))
                        .distinct()
                        .toList();
        return result(
                "ports",
                taken.isEmpty(),
                taken.isEmpty()
                        ? host.clientPort() + ", " + host.peerPort()
                        : String.join(", ", taken),
                "not used by others",
                Remedy.check(
                        "set other ports in the spec (etcd.clientPort and etcd.peerPort); an etcd"
                                + " that uses these may be a member of another cluster"));
    }

    private CheckResult clientPort() {
        var port = server.host().clientPort();
        var error = "";
        try (var socket = new Socket(Proxy.NO_PROXY)) {
            socket.connect(
                    new InetSocketAddress(server.host().address(), port), CONNECT_TIMEOUT_MILLIS);
        } catch (IOException e) {
            error =
                    ": "
                            + ErrorText.of(e)
                                    .toLowerCase(Locale.ROOT)
                                    .replaceFirst("^(timeout|cannot connect): ", "");
        }
        return result(
                "client port",
                error.isEmpty(),
                server.endpoint(port) + error,
                "open to this machine",
                Remedy.check(
                        "allow TCP port %s from this machine to %s, and check routing and DNS here"
                                .formatted(port, server.host().name())));
    }

    /// Counts every connection to this host, and its connections to hosts that have no results of
    /// their own.
    private CheckResult peerPort() {
        var tested = new ArrayList<Optional<Problem>>();
        for (var other : others) {
            if (server.listensOn(server.host().peerPort())) {
                tested.add(connectionError(other, server));
            }
            if (!other.target()) {
                tested.add(connectionError(server, other));
            }
        }
        var errors = tested.stream().flatMap(Optional::stream).map(Problem::text).toList();
        return result(
                "peer port",
                errors.isEmpty(),
                errors.isEmpty()
                        ? Text.count(tested.size(), "connection") + " tested"
                        : String.join("; ", errors),
                "open to all hosts",
                Remedy.check(
                        "allow TCP port %s between all hosts, in both directions"
                                .formatted(server.host().peerPort())));
    }

    private static Optional<Problem> connectionError(ServerProbe from, ServerProbe to) {
        return from.connectionError(to)
                .map(error ->
                        "%s to %s: %s"
                                .formatted(
                                        from.host().name(),
                                        to.endpoint(to.host().peerPort()),
                                        error))
                .map(Problem::new);
    }

    /// Checks that the server and its peers connect to each other from their addresses in the spec.
    /// etcd rejects a peer that connects from an address that its certificate does not name
    /// (`client/pkg/transport/listener_tls.go`, checkCertSAN).
    private CheckResult sourceAddress() {
        var errors = new ArrayList<String>();
        for (var other : others) {
            server.foreignSource(other).ifPresent(errors::add);
            if (!other.target()) {
                other.foreignSource(server).ifPresent(errors::add);
            }
        }
        return result(
                "source address",
                errors.isEmpty(),
                errors.isEmpty() ? server.host().address() : String.join("; ", errors),
                "the address in the spec",
                Remedy.check(
                        "etcd rejects peers that connect from another address: put that address in"
                                + " the spec, or set src in the host's route"));
    }

    private CheckResult dataDirectory() {
        var check = "data directory";
        var limit = "writable, no other data";
        var directory = server.host().dataDir();
        var recorded = !server.all("owner").isEmpty();
        if (recorded && clusterUid.filter(server.one("owner")::equals).isEmpty()) {
            return result(
                    check,
                    false,
                    "the host has a member of another cluster named " + cluster,
                    limit,
                    Remedy.check(
                            "destroy that cluster with its own manager, or choose another cluster"
                                    + " name"));
        }
        if (!recorded && !server.all("data").isEmpty()) {
            return result(
                    check,
                    false,
                    directory + " contains foreign etcd data",
                    limit,
                    Remedy.check(
                            "move %s out of the way, or set another dataDir in the spec"
                                    .formatted(directory.resolve("member"))));
        }
        if (!server.all("file").isEmpty() && !recorded) {
            return result(
                    check,
                    false,
                    "%s belongs to another user and contains %s"
                            .formatted(directory, server.one("file")),
                    limit,
                    Remedy.check("set dataDir in the spec to an empty directory"));
        }
        if (!server.all("closed").isEmpty()) {
            return result(
                    check,
                    false,
                    "user quorate-etcd cannot enter " + server.one("closed"),
                    limit,
                    onHost("sudo chmod o+x " + ShellText.quoted(server.one("closed"))));
        }
        var error = server.one("unwritable");
        return result(
                check,
                error.isEmpty(),
                directory + (error.isEmpty() ? "" : ": " + error),
                limit,
                Remedy.check("repair the disk, or set another dataDir in the spec"));
    }

    private CheckResult fileSystem() {
        var type = server.one("filesystem");
        if (type.isEmpty()) {
            return unknown("file system", type, "local, durable", "df --output=fstype");
        }
        var result =
                Thresholds.fileSystem(type)
                        .withRemedy(
                                Remedy.check(
                                        "set dataDir in the spec to a directory on a local disk"));
        return Thresholds.overNetwork(type) ? result.withVerdict(FAILED) : result;
    }

    private CheckResult space() {
        var free = server.one("free");
        if (!free.matches("\\d{1,18}")) {
            return unknown("disk space", free, "enough for etcd", "df -B1 --output=avail");
        }
        return Thresholds.space(Long.parseLong(free))
                .withRemedy(
                        onHost(
                                "free up space for "
                                        + ShellText.quoted(server.host().dataDir().text())));
    }

    private CheckResult fsync() {
        var limit = "p99 10ms";
        var nanos =
                server.all("fsync").stream()
                        .mapToLong(seconds -> (long) (Double.parseDouble(seconds) * 1e9))
                        .toArray();
        if (nanos.length == 0) {
            return new CheckResult(
                    "fsync latency",
                    WARNING,
                    "no write finished within 1s",
                    limit,
                    Remedy.check("use a faster or less busy disk"));
        }
        var measured = Thresholds.sync(FsyncLatency.of(nanos));
        return new CheckResult(
                measured.check(),
                measured.verdict() == FAILED ? WARNING : measured.verdict(),
                measured.value(),
                limit,
                measured.remedy());
    }

    private CheckResult clock() {
        var skew = server.clockSkew();
        var result =
                result(
                        "clock skew",
                        skew.abs().compareTo(SKEW_MAX) <= 0,
                        "%+dms".formatted(skew.toMillis()),
                        "within 1s",
                        Remedy.check(
                                "run NTP on %s and on this machine"
                                        .formatted(server.host().name())));
        return result.verdict() == FAILED ? result.withVerdict(WARNING) : result;
    }

    private Remedy onHost(String action) {
        return Remedy.check("on %s: %s".formatted(server.host().name(), action));
    }

    private static CheckResult result(
            String check, boolean passed, String value, String limit, Remedy remedy) {
        return passed
                ? CheckResult.ok(check, value, limit)
                : new CheckResult(check, FAILED, value, limit, remedy);
    }

    private static String names(List<ServerProbe> servers) {
        return String.join(", ", servers.stream().map(server -> server.host().name()).toList());
    }

    /// Returns whether two strings are the same IP address. An IPv6 address has several spellings.
    static boolean same(String one, String other) {
        try {
            return InetAddress.ofLiteral(one).equals(InetAddress.ofLiteral(other));
        } catch (IllegalArgumentException _) {
            return false;
        }
    }
}
