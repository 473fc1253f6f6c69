package dev.quorate.daemon;

import dev.quorate.OperatorException;
import dev.quorate.app.backup.ClusterStore;
import dev.quorate.daemon.metrics.StoreProbeResult;
import dev.quorate.manager.control.Cluster;
import dev.quorate.manager.state.file.FileClusterState;
import dev.quorate.manager.state.file.StateDirectory;

import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.io.IOException;
import java.time.Duration;
import java.time.InstantSource;
import java.util.function.Consumer;

/// Asks now and then whether the store of a cluster answers: one that has little to archive would
/// find out only when the next snapshot is due.
///
/// @param answers is told each time
record StoreHealthProbe(
        StateDirectory home,
        FileClusterState known,
        InstantSource clock,
        Consumer<StoreProbeResult> answers)
        implements PeriodicTask.Round {
    static final Duration EVERY = Duration.ofMinutes(1);
    private static final Logger LOG = LoggerFactory.getLogger(StoreHealthProbe.class);

    @Override
    public void make() {
        answers.accept(answer());
    }

    /// It answers when it can be read, and is not another cluster's.
    private StoreProbeResult answer() {
        try (var cluster = Cluster.open(home, known, clock);
                var opened = ClusterStore.open(home, cluster)) {
            opened.backups()
                    .refuseOthers(cluster.record().uid(), cluster.pki().signer().verifyingKey());
            return new StoreProbeResult(true, opened.store().clockAhead());
        } catch (OperatorException | IOException away) {
            LOG.atDebug().log("the store of {} does not answer", known.name(), away);
            return StoreProbeResult.NONE;
        }
    }
}
