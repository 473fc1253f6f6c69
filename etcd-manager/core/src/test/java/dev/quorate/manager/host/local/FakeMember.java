package dev.quorate.manager.host.local;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.Deadline;
import dev.quorate.manager.host.Host.LaunchSpec;
import dev.quorate.manager.host.HostFacts;
import dev.quorate.manager.host.MemberRecord;
import dev.quorate.manager.host.MemberRecord.State;
import dev.quorate.manager.spec.HostSpec;
import dev.quorate.manager.spec.value.EtcdVersion;
import dev.quorate.manager.spec.value.Incarnation;
import dev.quorate.manager.spec.value.MemberId;

import java.io.IOException;
import java.io.InterruptedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.HexFormat;
import java.util.List;
import java.util.Optional;

/// A local member whose etcd is a copy of the shell. It is a real process with a real digest that
/// writes a WAL segment and then blocks forever, without child processes.
///
/// Its directory names contain all kinds of shell metacharacters.
public final class FakeMember implements AutoCloseable {
    static final Instant NOW = Instant.parse("2026-03-01T10:15:02Z");
    public static final Duration TIMEOUT = Duration.ofSeconds(20);
    static final MemberId ID = MemberId.parse("8e9e05c52164694d");

    /// Writes a WAL segment, then blocks on an empty pipe.
    static final String SERVE =
            "d=${1#--data-dir=}; readlink /proc/$$/fd/0 >\"$d.stdin\"; mkdir -p \"$d/member/wal\";"
                + " echo log >\"$d/member/wal/0.wal\"; rm -f \"$d.fifo\"; mkfifo \"$d.fifo\"; exec"
                + " 3<>\"$d.fifo\"; read x <&3";

    static final String IGNORE_TERM = "trap '' TERM; " + SERVE;

    final Path stateDirectory;
    final Path binary;
    public final HostSpec host;
    final MemberPaths paths;
    public final LocalHost local;

    public FakeMember(Path scratch) throws IOException {
        var odd = Files.createDirectories(scratch.resolve("it's 100% \"$(odd)\" `x` \\n;&|*"));
        stateDirectory = odd.resolve("home");
        binary = Files.createDirectories(odd.resolve("bin")).resolve("etcd");
        if (!Files.exists(binary)) {
            Files.copy(Path.of("/bin/sh").toRealPath(), binary);
        }
        host = hostAt(odd.resolve("data dir"));
        paths = MemberPaths.of(host);
        local = new LocalHost(stateDirectory, InstantSource.fixed(NOW));
    }

    static HostSpec hostAt(Path dataDir) {
        return new HostSpec("h1", "127.0.0.1", "", true, 23790, 23800, dataDir);
    }

    public static MemberRecord memberRecord(State state) {
        return new MemberRecord(
                "manager-1",
                "prod",
                "uid-1",
                new Incarnation("c1-7f3a"),
                "prod-h1",
                state == State.JOINED ? Optional.of(ID) : Optional.empty(),
                state == State.JOINED ? Optional.of(0x1234L) : Optional.empty(),
                state,
                NOW);
    }

    public LaunchSpec launchSpec(State state) throws IOException {
        return launchSpec(memberRecord(state), SERVE);
    }

    LaunchSpec launchSpec(MemberRecord memberRecord, String script) throws IOException {
        return new LaunchSpec(
                EtcdVersion.parse("3.6.18"),
                binary,
                sha256(binary),
                List.of("-c", script, "etcd"),
                memberRecord);
    }

    void permitAndStart() throws IOException, InterruptedException {
        permitAndStart(SERVE);
    }

    void permitAndStart(String script) throws IOException, InterruptedException {
        local.writeRecord(host, memberRecord(State.PERMITTED));
        local.start(host, launchSpec(memberRecord(State.PERMITTED), script));
        awaitData();
    }

    public void awaitData() throws IOException, InterruptedException {
        assertThat(
                        Deadline.after(TIMEOUT)
                                .await(() ->
                                        DataDirInspector.of(paths.member())
                                                == HostFacts.Data.PRESENT))
                .isTrue();
    }

    void writeData() throws IOException {
        Files.createDirectories(paths.member().resolve("wal"));
        Files.writeString(paths.member().resolve("wal/0.wal"), "log");
    }

    public HostFacts.MemberProcess.Running running() throws IOException {
        var process = local.inspect(host).process();
        assertThat(process).isInstanceOf(HostFacts.MemberProcess.Running.class);
        return (HostFacts.MemberProcess.Running) process;
    }

    public boolean isRunning() throws IOException {
        return local.inspect(host).process() instanceof HostFacts.MemberProcess.Running;
    }

    static String sha256(Path file) throws IOException {
        try {
            var digest = MessageDigest.getInstance("SHA-256").digest(Files.readAllBytes(file));
            return HexFormat.of().formatHex(digest);
        } catch (NoSuchAlgorithmException e) {
            throw new IllegalStateException(e);
        }
    }

    @Override
    public void close() throws IOException {
        try {
            local.stop(host, Duration.ZERO);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new InterruptedIOException(e.getMessage());
        }
        // A killed shell may briefly leave a child that has inherited the lock.
        DirectoryLock.take(paths, "clean up").close();
    }
}
