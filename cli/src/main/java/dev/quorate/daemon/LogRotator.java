package dev.quorate.daemon;

import dev.quorate.manager.control.ClusterReconciler;
import dev.quorate.manager.host.local.LocalHost;
import dev.quorate.manager.spec.codec.SpecReader;
import dev.quorate.manager.state.file.FileClusterState;
import dev.quorate.manager.state.file.StateDirectory;

import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.io.IOException;
import java.time.Duration;
import java.time.InstantSource;

/// Keeps the logs of all members within bounds: one that runs for a year on a slow disk would fill
/// that disk with its complaints.
record LogRotator(StateDirectory home, ClusterReconciler.Watch watch, InstantSource clock) {
    private static final Duration EVERY = Duration.ofMinutes(5);
    private static final Logger LOG = LoggerFactory.getLogger(LogRotator.class);

    /// On a thread that nobody waits for: a disk may hang.
    static PeriodicTask start(
            StateDirectory home, ClusterReconciler.Watch watch, InstantSource clock) {
        var rounds = new PeriodicTask(EVERY, new LogRotator(home, watch, clock)::shorten);
        Thread.ofPlatform().daemon().name("member-logs").start(rounds);
        return rounds;
    }

    private void shorten() {
        try {
            for (var name : home.clusters()) {
                home.cluster(name).ifPresent(this::shorten);
            }
        } catch (IOException | RuntimeException unreadable) {
            LOG.atDebug().log("the names of the clusters cannot be read", unreadable);
        }
    }

    private void shorten(FileClusterState cluster) {
        try {
            var spec = new SpecReader(home.store()).readOwn(cluster.specFile()).orThrow();
            var machine = new LocalHost(home.root(), clock);
            for (var host : spec.hosts()) {
                watch.check();
                machine.shortenLog(host);
            }
        } catch (IOException | RuntimeException problem) {
            LOG.atWarn()
                    .addKeyValue("cluster", cluster.name())
                    .log("logs of its members may grow: {}", String.valueOf(problem));
        }
    }
}
