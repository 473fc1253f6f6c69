package dev.quorate.tests.support.hosts;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import dev.quorate.tests.support.CommandRun;

import java.io.IOException;
import java.lang.ProcessBuilder.Redirect;
import java.nio.file.Path;
import java.util.Map;

/// A minimal Debian 13 with Debian's etcd, run by `src/test/hosts/debian13.sh`. It has no systemd
/// and only a loopback network. It ends on [#close], or when this JVM exits or is killed.
public final class Debian13 implements AutoCloseable {
    private static final Script SCRIPT = new Script("src/test/hosts/debian13.sh", Map.of());
    private static final Path NO_INPUT = Path.of("/dev/null");

    private final Process lease;
    private final String pid;

    private Debian13(Process lease, String pid) {
        this.lease = lease;
        this.pid = pid;
    }

    /// Starts a system, or skips the test if this machine cannot run it.
    ///
    /// @param architecture `amd64`, or `arm64`, which is emulated and also has Debian's JDK
    public static Debian13 start(String architecture) throws IOException {
        CommandRun check = SCRIPT.run(NO_INPUT, "check");
        assumeTrue(check.exitCode() == 0, check.err().strip());
        SCRIPT.succeed("prepare", architecture);
        Process lease =
                SCRIPT.builder("lease", architecture).redirectError(Redirect.INHERIT).start();
        String pid = lease.inputReader().readLine();
        assertThat(pid).as("the PID of the system").isNotNull();
        return new Debian13(lease, pid);
    }

    /// Runs a bash command line as root, asserts that it succeeds, and returns its stripped output.
    public String succeed(String command) {
        return SCRIPT.succeed("exec", pid, command).out().strip();
    }

    /// Copies a file or directory of this machine to the same absolute path, and returns that path.
    public Path copy(Path path) {
        Path absolute = path.toAbsolutePath().normalize();
        SCRIPT.succeed("copy", pid, absolute.toString());
        return absolute;
    }

    /// Returns the path on this machine of a file of the system, given relative to its root.
    Path file(String relative) {
        return Path.of("/proc", pid, "root/mnt", relative);
    }

    @Override
    public void close() throws IOException, InterruptedException {
        lease.getOutputStream().close();
        assertThat(lease.waitFor()).as("the exit code of the lease").isZero();
    }
}
