package dev.quorate.cli.demo;

import dev.quorate.MonotonicClock;
import dev.quorate.app.BuildVersion;
import dev.quorate.backup.encryption.AgeIdentities;
import dev.quorate.cli.command.Terminal;
import dev.quorate.daemon.Daemon;
import dev.quorate.daemon.HttpListener;
import dev.quorate.daemon.ListenAddress;
import dev.quorate.daemon.metrics.Metrics;
import dev.quorate.manager.control.ClusterReconciler;

import java.io.IOException;
import java.time.Duration;
import java.util.Optional;

/// Runs a daemon for the demo's clusters on a background thread.
final class DemoDaemon implements AutoCloseable {
    private static final Duration STOP_TIMEOUT = Duration.ofSeconds(50);

    private final Daemon daemon;

    private DemoDaemon(Daemon daemon) {
        this.daemon = daemon;
    }

    static DemoDaemon start(DemoShell shell, ListenAddress listen) throws IOException {
        var terminal = shell.terminal();
        // The demo prints its own summary instead of the daemon's log.
        System.setProperty("org.slf4j.simpleLogger.log.dev.quorate", "error");
        var services = shell.services().forDaemon();

        ClusterReconciler.Binaries binaries =
                version -> services.ports().installer().binaries(version, terminal);
        var metrics = new Metrics(BuildVersion.read(), services.clock());
        AgeIdentities identities = services.daemonIdentities().configured();
        var daemon =
                new Daemon(
                        services.clusters().managerState(),
                        binaries,
                        services.jobs(binaries, identities),
                        metrics,
                        HttpListener.of(
                                services,
                                metrics,
                                identities,
                                listen,
                                Optional.empty(),
                                MonotonicClock.SYSTEM),
                        services.ports());
        shell.command("quorate daemon run &");
        Thread.ofPlatform().name("demo-daemon").daemon().start(() -> run(daemon, terminal));
        return new DemoDaemon(daemon);
    }

    private static void run(Daemon daemon, Terminal terminal) {
        try {
            daemon.run();
        } catch (IOException problem) {
            terminal.warning("the daemon failed: " + problem.getMessage());
        } catch (InterruptedException _) {
            Thread.currentThread().interrupt();
        }
    }

    @Override
    public void close() throws InterruptedException {
        var _ = daemon.stop(STOP_TIMEOUT);
    }
}
