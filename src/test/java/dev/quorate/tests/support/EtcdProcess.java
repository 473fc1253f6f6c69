package dev.quorate.tests.support;

import dev.quorate.manager.etcd.Endpoint;
import dev.quorate.manager.spec.local.TestPorts;

import org.awaitility.Awaitility;
import org.jspecify.annotations.Nullable;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;

/// An etcd process that tests can kill, freeze and restart. It logs to `NAME.log` next to its data
/// directory.
public final class EtcdProcess {
    private static final int EXIT_TIMEOUT_SECONDS = 20;

    private final String name;
    private Path etcd;
    private final Path directory;
    private final List<String> tlsFlags;
    private final int clientPort = TestPorts.free();
    private final int peerPort = TestPorts.free();
    private List<String> clusterFlags = List.of();
    private @Nullable Process process;

    public EtcdProcess(String name, Path etcd, Path directory, List<String> tlsFlags) {
        this.name = name;
        this.etcd = etcd;
        this.directory = directory;
        this.tlsFlags = tlsFlags;
    }

    public String name() {
        return name;
    }

    public Endpoint endpoint() {
        return new Endpoint("127.0.0.1", clientPort);
    }

    public String clientUrl() {
        return url("--cert-file", clientPort);
    }

    public String peerUrl() {
        return url("--peer-cert-file", peerPort);
    }

    private String url(String certificateFlag, int port) {
        var tls = tlsFlags.stream().anyMatch(flag -> flag.startsWith(certificateFlag));
        return (tls ? "https" : "http") + "://127.0.0.1:" + port;
    }

    /// Sets the executable for the next start.
    void use(Path executable) {
        etcd = executable;
    }

    public Path dataDirectory() {
        return directory.resolve(name);
    }

    public Path log() {
        return directory.resolve(name + ".log");
    }

    /// Restarts the member on its existing data with the previous flags.
    public void start() throws IOException {
        start(clusterFlags);
    }

    public void start(List<String> flags) throws IOException {
        if (process != null && process.isAlive()) {
            throw new IllegalStateException(name + " is already running");
        }
        clusterFlags = List.copyOf(flags);
        var command = new ArrayList<String>();
        command.add(etcd.toString());
        command.add("--name=" + name);
        command.add("--data-dir=" + dataDirectory());
        command.add("--listen-client-urls=" + clientUrl());
        command.add("--advertise-client-urls=" + clientUrl());
        command.add("--listen-peer-urls=" + peerUrl());
        command.add("--initial-advertise-peer-urls=" + peerUrl());
        command.add("--logger=zap");
        command.addAll(tlsFlags);
        command.addAll(flags);
        var builder =
                new ProcessBuilder(command)
                        .redirectErrorStream(true)
                        .redirectOutput(ProcessBuilder.Redirect.appendTo(log().toFile()));
        builder.environment().keySet().removeIf(variable -> variable.startsWith("ETCD"));
        process = builder.start();
    }

    /// Sends SIGKILL, which also works on a frozen process, and waits for the exit.
    public void kill() {
        if (process == null) {
            return;
        }
        process.destroyForcibly();
        try {
            if (!process.waitFor(EXIT_TIMEOUT_SECONDS, TimeUnit.SECONDS)) {
                throw new IllegalStateException(
                        "%s (pid %d) did not exit after SIGKILL".formatted(name, pid()));
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    /// Sends SIGTERM and waits for the exit.
    public void stop() throws IOException, InterruptedException {
        signal("TERM");
        if (!running().waitFor(EXIT_TIMEOUT_SECONDS, TimeUnit.SECONDS)) {
            throw new IllegalStateException(
                    "%s (pid %d) did not exit after SIGTERM".formatted(name, pid()));
        }
    }

    /// Sends SIGSTOP. The sockets still accept connections, but requests get no response.
    public void freeze() throws IOException, InterruptedException {
        signal("STOP");
        // A running thread stops slightly later and could still respond.
        Awaitility.await("all threads of pid %d are stopped".formatted(pid()))
                .atMost(Duration.ofSeconds(10))
                .pollInterval(Duration.ofMillis(5))
                .ignoreExceptionsInstanceOf(IOException.class) // a thread has just exited
                .until(this::frozen);
    }

    private boolean frozen() throws IOException {
        try (var threads = Files.list(Path.of("/proc", Long.toString(pid()), "task"))) {
            for (var thread : threads.toList()) {
                var stat = Files.readString(thread.resolve("stat"));
                if (stat.charAt(stat.lastIndexOf(')') + 2) != 'T') {
                    return false;
                }
            }
            return true;
        }
    }

    public void thaw() throws IOException, InterruptedException {
        signal("CONT");
    }

    public boolean isRunning() {
        return process != null && process.isAlive();
    }

    public long pid() {
        return running().pid();
    }

    private void signal(String signal) throws IOException, InterruptedException {
        var kill = new ProcessBuilder("kill", "-" + signal, "" + pid()).inheritIO().start();
        if (kill.waitFor() != 0) {
            throw new IllegalStateException("cannot send SIG%s to %s".formatted(signal, name));
        }
    }

    private Process running() {
        if (process == null) {
            throw new IllegalStateException(name + " was never started");
        }
        return process;
    }
}
