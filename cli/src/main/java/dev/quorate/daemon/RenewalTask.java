package dev.quorate.daemon;

import dev.quorate.Failure;
import dev.quorate.OperatorException;
import dev.quorate.app.certs.CertificateRenewer;
import dev.quorate.manager.control.Cluster;
import dev.quorate.manager.control.ClusterReconciler;
import dev.quorate.manager.state.ClusterRecord.State;
import dev.quorate.manager.state.file.FileClusterState;
import dev.quorate.manager.state.file.StateDirectory;

import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.io.IOException;
import java.time.Duration;
import java.time.InstantSource;

/// Looks now and then whether certificates of a cluster are due. All of a new cluster end on the
/// same day, and with them its quorum.
record RenewalTask(
        StateDirectory home,
        FileClusterState known,
        ClusterReconciler.Watch watch,
        CertificateRenewer renewals,
        InstantSource clock)
        implements PeriodicTask.Round {
    /// A third of their life is left when they are due: weeks, as a rule.
    static final Duration EVERY = Duration.ofMinutes(10);

    private static final Logger LOG = LoggerFactory.getLogger(RenewalTask.class);

    @Override
    public void make() throws InterruptedException {
        try (var cluster = Cluster.open(home, known, clock)) {
            if (cluster.record().state() == State.ACTIVE && known.orders().pause().isEmpty()) {
                watch.check();
                renewals.renew(cluster);
            }
        } catch (OperatorException problem) {
            if (problem.failure() != Failure.BUSY) {
                LOG.atWarn()
                        .addKeyValue("cluster", known.name())
                        .log(
                                "certificates are due and not renewed: {}; next: {}",
                                problem.problem(),
                                problem.remedy());
            }
        } catch (IOException | RuntimeException problem) {
            LOG.atWarn()
                    .addKeyValue("cluster", known.name())
                    .setCause(problem)
                    .log("the certificates could not be looked at: {}", problem.getMessage());
        }
    }
}
