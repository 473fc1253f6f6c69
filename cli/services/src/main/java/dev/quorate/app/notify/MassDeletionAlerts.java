package dev.quorate.app.notify;

import dev.quorate.NeededKey;
import dev.quorate.OperatorException;
import dev.quorate.Remedy;
import dev.quorate.RemedyRenderer;
import dev.quorate.Subcommand;
import dev.quorate.Text;
import dev.quorate.app.activity.DeletionSpikes;
import dev.quorate.app.activity.DeletionSpikes.Spike;
import dev.quorate.app.activity.PerformanceRecorder.Opener;
import dev.quorate.app.status.model.DaemonRecipients;
import dev.quorate.manager.control.Cluster;
import dev.quorate.manager.etcd.Endpoint;
import dev.quorate.manager.etcd.EtcdException;
import dev.quorate.manager.observe.ClusterView;
import dev.quorate.manager.observe.MemberView;
import dev.quorate.manager.release.Machine;
import dev.quorate.manager.state.directory.StoredClusterState;

import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Consumer;

/// Creates one alert for each mass deletion in a cluster. A deletion is an event and not a
/// condition, so its alert has no resolution.
public final class MassDeletionAlerts {
    /// How often to call [#check].
    public static final Duration INTERVAL = Duration.ofSeconds(5);

    private static final Logger LOG = LoggerFactory.getLogger(MassDeletionAlerts.class);
    private static final Duration COUNT_TIMEOUT = Duration.ofSeconds(30);
    private static final long LATEST_REVISION = 0;

    private final StoredClusterState state;
    private final Opener opener;
    private final DaemonConfig config;
    private final Consumer<Alert> send;
    private final DeletionSpikes spikes;

    public MassDeletionAlerts(
            StoredClusterState state, Opener opener, DaemonConfig config, Consumer<Alert> send) {
        this.state = state;
        this.opener = opener;
        this.config = config;
        this.send = send;
        this.spikes = new DeletionSpikes(state);
    }

    /// Sends the alerts that are due. The next call repeats a check that has failed.
    ///
    /// @param probe the last probe of the members
    public void check(Optional<ClusterView> probe, Instant now) throws InterruptedException {
        if (!config.massDeletions() || probe.isEmpty()) {
            return;
        }
        try {
            spikes.check(
                    now, () -> countKeys(probe.get()), spike -> send.accept(alert(spike, now)));
        } catch (EtcdException | IOException | OperatorException failed) {
            LOG.debug("cannot check {} for mass deletions", state.name(), failed);
        }
    }

    private long countKeys(ClusterView view)
            throws EtcdException, IOException, InterruptedException {
        List<Endpoint> serving =
                view.voters().stream()
                        .filter(MemberView::healthy)
                        .map(MemberView::endpoint)
                        .toList();
        try (Cluster cluster = opener.open()) {
            return cluster.etcd().countKeys(serving, LATEST_REVISION, COUNT_TIMEOUT);
        }
    }

    private Alert alert(Spike spike, Instant now) throws IOException {
        var labels = new TreeMap<>(config.forCluster(state).labels());
        labels.put("alertname", "QuorateMassDeletion");
        labels.put("cluster", state.name());
        labels.put("severity", "info");
        // Alertmanager would take a second deletion with the same labels for a repetition.
        labels.put(Alert.INCIDENT, "MassDeletion/" + spike.firstRevision());

        String summary =
                "%s: %s were deleted %s %s, from revision %d on; the cluster now has %s"
                        .formatted(
                                state.name(),
                                Text.count(spike.deletions(), "key"),
                                spike.late()
                                        ? "while nothing was archived, until about"
                                        : "in the minute after",
                                Text.time(spike.minute()),
                                spike.firstRevision(),
                                Text.count(spike.remainingKeys(), "key"));
        return new Alert(
                labels,
                Map.of("summary", summary, "description", advice(spike)),
                now,
                Optional.empty());
    }

    /// The daemon may be unable to decrypt the keys, and a notification must not name them. Its
    /// revert therefore covers all keys, and is a dry run.
    private String advice(Spike spike) throws IOException {
        Remedy search =
                Subcommand.BACKUP_LOG
                        .on(state.name())
                        .with("--deleted", "", "--from-revision", spike.firstRevision());
        try (Cluster cluster = opener.open()) {
            NeededKey key = DaemonRecipients.adviceFor(state, cluster.recipients());
            RemedyRenderer remedies = Machine.current().remedies().withKey(key);
            var lines = new ArrayList<String>();
            lines.add("Run: " + remedies.render(search).text());
            lines.add(
                    "It shows each burst of deletions, and the command that undoes it. No action is"
                            + " needed if the deletion was intended.");
            lines.add(
                    "To preview the undo of all deletions up to the end of that minute,"
                            + " including intended ones:");
            List<String> window =
                    List.of(
                            "--revisions",
                            spike.firstRevision() + "-" + spike.lastRevision(),
                            "--dry-run");
            // Without the keys, only the installation can tell whether Kubernetes uses the cluster.
            if (!cluster.spec().isKubeadm()) {
                lines.add(
                        remedies.render(
                                        Subcommand.REVERT
                                                .on(state.name())
                                                .with("--deleted", "")
                                                .withAll(window))
                                .text());
                lines.add("For Kubernetes objects:");
            }
            lines.add(
                    remedies.render(
                                    Subcommand.KUBE_REVERT
                                            .on(state.name())
                                            .with("--deleted")
                                            .withAll(window))
                            .text());
            return String.join("\n", lines);
        }
    }
}
