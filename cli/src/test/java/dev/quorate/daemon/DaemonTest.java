package dev.quorate.daemon;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.app.jobs.DaemonJobs;
import dev.quorate.daemon.metrics.Metrics;
import dev.quorate.manager.control.ClusterRegistry;
import dev.quorate.manager.spec.local.LocalClusterSpec;
import dev.quorate.manager.spec.local.PortPair;
import dev.quorate.manager.spec.value.EtcdVersion;
import dev.quorate.manager.state.LockManager.Role;
import dev.quorate.manager.state.file.StateDirectory;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

import java.io.IOException;
import java.io.RandomAccessFile;
import java.lang.Thread.State;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.time.Duration;
import java.time.InstantSource;
import java.util.EnumSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.Callable;

/// A daemon on a home that gives trouble.
@Timeout(60)
class DaemonTest {
    @Test
    void watchesOnceItsHomeCanBeWritten(@TempDir Path directory) throws Exception {
        var home = StateDirectory.open(directory);
        var inTheWay = Files.createFile(directory.resolve("daemon"));
        var daemon = daemon(home);
        var running = Thread.ofPlatform().name("daemon").start(() -> run(daemon));
        await(() -> EnumSet.of(State.TIMED_WAITING, State.TERMINATED).contains(running.getState()));

        Files.delete(inTheWay);

        await(() -> home.watch().holder(Role.LEADER).isPresent());
        assertThat(daemon.stop(Duration.ofSeconds(30))).isTrue();
        running.join();
    }

    @Test
    void keepsLogsOfMembersWithinBounds(@TempDir Path directory) throws Exception {
        var home = StateDirectory.open(directory.resolve("home"));
        var spec =
                new LocalClusterSpec((_, _) -> List.of(new PortPair(20_000, 21_000)), Set.of())
                        .create("dev", 1, EtcdVersion.DEFAULT, directory.resolve("data"));
        new ClusterRegistry(home, InstantSource.system(), new SecureRandom())
                .prepare(spec, "", Optional.empty())
                .close();
        var log = Files.createDirectory(directory.resolve("data")).resolve("local-1.log");
        try (var file = new RandomAccessFile(log.toFile(), "rw")) {
            file.setLength(65L << 20);
        }
        var daemon = daemon(home);
        var running = Thread.ofPlatform().name("daemon").start(() -> run(daemon));

        await(() -> Files.size(log) == 0);

        assertThat(log.resolveSibling("local-1.log.1")).hasSize(64L << 20);
        assertThat(daemon.stop(Duration.ofSeconds(30))).isTrue();
        running.join();
    }

    static void await(Callable<Boolean> condition) throws Exception {
        while (!condition.call()) {
            if (Thread.interrupted()) {
                throw new InterruptedException();
            }
            Thread.onSpinWait();
        }
    }

    static Daemon daemon(StateDirectory home) {
        return new Daemon(
                home,
                version -> {
                    throw new IOException("no cluster here needs etcd " + version);
                },
                new DaemonJobs(Map.of(), _ -> {}, _ -> {}, _ -> "revision 4 is kept", "1"),
                new Metrics("1", InstantSource.system()),
                new ListenAddress.Off(),
                InstantSource.system());
    }

    static void run(Daemon daemon) {
        try {
            daemon.run();
        } catch (IOException | InterruptedException ended) {
            throw new IllegalStateException(ended);
        }
    }
}
