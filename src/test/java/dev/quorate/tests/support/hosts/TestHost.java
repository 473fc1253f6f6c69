package dev.quorate.tests.support.hosts;

import static org.junit.jupiter.api.Assumptions.assumeTrue;

import dev.quorate.ShellText;
import dev.quorate.tests.support.CommandRun;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.stream.Stream;

/// One host of [TestHosts]. Commands are bash command lines, and have no standard input.
public final class TestHost {
    private static final Path NO_INPUT = Path.of("/dev/null");

    private final Script script;
    private final String name;
    private final String address;
    private final Path directory;

    TestHost(Script script, String name, String address, Path directory) {
        this.script = script;
        this.name = name;
        this.address = address;
        this.directory = directory;
    }

    public String name() {
        return name;
    }

    public String address() {
        return address;
    }

    /// Returns the host's IPv6 address. It is assigned only if this machine's kernel has IPv6.
    public String ipv6Address() {
        return address.replaceFirst("10\\.213\\.(\\d+)\\.(\\d+)", "fd71:213:0:1$1::$2");
    }

    /// Runs a command as root. It does not use the network, so it works on a disconnected host.
    public CommandRun run(String command) {
        return script.run(NO_INPUT, "exec", name, command);
    }

    /// Runs a command as root, asserts that it succeeds, and returns its stripped standard output.
    public String succeed(String command) {
        return run(command).expect(0).out().strip();
    }

    /// Runs a command over SSH as [TestHosts#USER].
    public CommandRun ssh(String command) {
        return script.run(NO_INPUT, "ssh", name, command);
    }

    /// Copies a file to the host, with mode 0755, and creates its directory.
    public void upload(Path file, String target) {
        script.run(file, "exec", name, "install -D /dev/stdin " + ShellText.quoted(target))
                .expect(0);
    }

    /// Returns the path on this machine of a file below the host's `/var/lib`.
    public Path varLib(String relative) {
        return directory.resolve("var-lib").resolve(relative);
    }

    /// Installs Debian packages and their dependencies, which this machine downloads once.
    public void installPackages(String... names) {
        script.succeed(
                Stream.concat(Stream.of("install", name), Stream.of(names)).toArray(String[]::new));
    }

    /// Restarts the host on a file system of its own.
    public void useOwnDisk() {
        assumeTrue(Files.exists(Path.of("/dev/loop-control")), "needs loop devices");
        script.succeed("disk", name);
    }

    /// Powers the host off. Peers see silence, not closed connections. Unsynced writes are lost
    /// only after [#useOwnDisk].
    public void kill() {
        script.succeed("kill", name);
    }

    /// Powers the host on with its disks unchanged, and waits for SSH.
    public void start() {
        script.succeed("start", name);
    }

    /// Replaces the host with a new one that has the same address and a new host key.
    public void wipe() {
        script.succeed("wipe", name);
    }

    /// Takes the network link down. The host keeps running.
    public void disconnect() {
        script.succeed("disconnect", name);
    }

    public void connect() {
        script.succeed("connect", name);
    }

    /// Waits until the host accepts SSH logins.
    public void awaitSsh() {
        script.succeed("await", name);
    }
}
