package dev.quorate.tests.support.hosts;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import java.io.IOException;
import java.lang.ProcessBuilder.Redirect;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.function.Consumer;
import java.util.stream.IntStream;

/// Minimal Debian hosts with systemd and SSH, run by `src/test/hosts/hosts.sh`. They have no Java,
/// and reach only each other and this machine.
///
/// Each instance has its own subnet. The hosts are deleted on [#close], or when this JVM exits or
/// is killed.
public final class TestHosts implements AutoCloseable {
    /// The SSH user, who has sudo without a password.
    public static final String USER = "ops";

    private static final String SCRIPT = "src/test/hosts/hosts.sh";

    /// The leases of closed instances. A test's daemon outlives its hosts, and would send to the
    /// default route if the lease ended with them.
    private static final Queue<Lease> IDLE = new ConcurrentLinkedQueue<>();

    private final Lease lease;
    private final boolean shared;
    private final Script script;
    private final int count;
    private boolean closed;

    /// The running `lease` command of a script, which holds a subnet until its input is closed.
    private record Lease(Process process, String subnet) {
        static Lease from(Script script) throws IOException {
            var process = script.builder("lease").redirectError(Redirect.INHERIT).start();
            var subnet = process.inputReader().readLine();
            assertThat(subnet).as("the subnet that %s has leased", script.path()).isNotNull();
            return new Lease(process, subnet);
        }
    }

    private TestHosts(Lease lease, boolean shared, int count, String release) {
        this.lease = lease;
        this.shared = shared;
        this.script =
                new Script(SCRIPT, Map.of("HOSTS_NET", lease.subnet(), "HOSTS_RELEASE", release));
        this.count = count;
    }

    /// Skips the test if this machine cannot run hosts.
    static void assumeSupported() {
        var check = new Script(SCRIPT, Map.of()).run(Path.of("/dev/null"), "check");
        assumeTrue(check.exitCode() == 0, check.err().strip());
    }

    /// Starts the hosts `h1` to `hN` and waits for SSH. Skips the test if this machine cannot run
    /// hosts.
    public static TestHosts start(int count) throws IOException, InterruptedException {
        return startOn("", count);
    }

    /// @param release the code name of a Debian release; empty for that of this machine
    static TestHosts startOn(String release, int count) throws IOException, InterruptedException {
        assumeSupported();
        var lease = IDLE.poll();
        if (lease == null) {
            lease = Lease.from(new Script(SCRIPT, Map.of()));
        }
        var hosts = new TestHosts(lease, false, count, release);
        try {
            hosts.script.succeed("up", Integer.toString(count));
            return hosts;
        } catch (RuntimeException | Error e) {
            hosts.close();
            throw e;
        }
    }

    /// Uses the hosts that another script starts and deletes, through its `lease` command.
    static TestHosts sharedBy(Script script, int count) throws IOException {
        assumeSupported();
        return new TestHosts(Lease.from(script), true, count, "");
    }

    /// @param number from 1
    public TestHost host(int number) {
        return new TestHost(
                script, "h" + number, address(10 + number), directory().resolve("h" + number));
    }

    public List<TestHost> all() {
        return IntStream.rangeClosed(1, count).mapToObj(this::host).toList();
    }

    /// Starts one more host, which [#all] does not include.
    TestHost startSpare() {
        script.succeed("up", Integer.toString(count + 1));
        return host(count + 1);
    }

    /// Acts on all hosts at the same time, and waits.
    public void concurrently(Consumer<TestHost> action) {
        all().stream()
                .map(host ->
                        CompletableFuture.runAsync(
                                () -> action.accept(host), Thread.ofPlatform()::start))
                .toList()
                .forEach(CompletableFuture::join);
    }

    /// Returns the address at which the hosts reach this machine.
    public String bridgeAddress() {
        return address(1);
    }

    /// Returns the private SSH key of [#USER].
    public Path identityFile() {
        return directory().resolve("id_ed25519");
    }

    /// Returns the current host keys. [TestHost#wipe] updates this file, so copy it to test a
    /// changed key.
    public Path knownHosts() {
        return directory().resolve("known_hosts");
    }

    String subnet() {
        return lease.subnet();
    }

    private String address(int last) {
        return "10.213.%s.%d".formatted(subnet(), last);
    }

    private Path directory() {
        return Path.of("/var/lib/quorate-test-hosts", subnet());
    }

    @Override
    public void close() throws IOException, InterruptedException {
        if (closed) {
            return;
        }
        closed = true;
        if (shared) {
            lease.process().getOutputStream().close();
            assertThat(lease.process().waitFor()).as("the exit code of the lease").isZero();
        } else {
            script.succeed("down");
            IDLE.add(lease);
        }
    }
}
