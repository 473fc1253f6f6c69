package dev.quorate.app.status;

import dev.quorate.OperatorException;
import dev.quorate.Problem;
import dev.quorate.Text;
import dev.quorate.app.Clusters;
import dev.quorate.app.Errors;
import dev.quorate.app.status.model.ClusterFacts;
import dev.quorate.app.status.model.ClusterStatus;
import dev.quorate.app.status.model.ClusterSummary;
import dev.quorate.app.status.model.Incident;
import dev.quorate.app.status.rules.LifecycleRules;
import dev.quorate.certs.CertificateStatus.Usable;
import dev.quorate.manager.control.Cluster;
import dev.quorate.manager.observe.ClusterView;
import dev.quorate.manager.state.ClusterRecord.State;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/// Reports the status of clusters from the daemon's last probes and the state directory. It
/// contacts no member and no backup store.
public final class LiveStatus {
    /// The daemon probes every few seconds, unless its loop hangs or fails.
    private static final Duration MAX_PROBE_AGE = Duration.ofMinutes(1);

    private final Clusters clusters;
    private final InstantSource clock;
    private final StatusService statuses;
    private final Probes probes;

    public LiveStatus(
            Clusters clusters, InstantSource clock, StatusService statuses, Probes probes) {
        this.clusters = clusters;
        this.clock = clock;
        this.statuses = statuses;
        this.probes = probes;
    }

    /// The probes of the daemon in this process.
    public interface Probes {
        /// Returns whether another daemon is active, in which case there are no probes.
        boolean standby();

        Optional<Probe> last(String cluster);

        /// Returns why the last attempt to probe the cluster failed, if it did.
        Optional<Problem> failure(String cluster);
    }

    /// A completed probe, and the certificates as last read.
    public record Probe(ClusterView view, List<Usable> certificates, ClusterFacts.Checks checks) {}

    /// The status of one cluster.
    ///
    /// @param probedAt the time of the probe that the status is based on
    /// @param problem why there is no status, or why there is no newer probe
    public record Entry(
            String name,
            Optional<ClusterStatus> status,
            Optional<Instant> probedAt,
            Optional<Problem> problem) {
        static Entry unknown(String name, String problem) {
            return new Entry(
                    name, Optional.empty(), Optional.empty(), Optional.of(new Problem(problem)));
        }

        /// Returns why the status is missing or out of date, if it is.
        public Optional<String> staleness(Instant now) {
            if (problem.isPresent()) {
                return problem.map(Problem::text);
            }
            return probedAt.map(time -> Duration.between(time, now))
                    .filter(age -> age.compareTo(MAX_PROBE_AGE) > 0)
                    .map(age -> "the last probe was " + Text.age(age) + " ago");
        }

        /// Returns what needs attention, beginning with the age of a status that is out of date.
        public List<String> findings(Instant now) {
            Stream<String> incidents =
                    status.stream()
                            .flatMap(known -> known.incidents().stream())
                            .filter(incident -> incident.first().needsAttention())
                            .map(Incident::summary);
            return Stream.concat(staleness(now).stream(), incidents).distinct().toList();
        }
    }

    public boolean standby() {
        return probes.standby();
    }

    /// Returns the names of the clusters, except those that are known to be destroyed or forgotten.
    public List<String> names() throws IOException {
        return clusters.managerState().clusters().stream()
                .filter(name -> !lifecycle(name).equals(Optional.of(State.DESTROYED)))
                .toList();
    }

    private Optional<State> lifecycle(String name) {
        try {
            var state = clusters.managerState().cluster(name);
            return Optional.of(state.isPresent() ? state.get().record().state() : State.DESTROYED);
        } catch (OperatorException | IOException unreadable) {
            // The entry of the cluster reports the error.
            return Optional.empty();
        }
    }

    /// Returns an entry for each name. A cluster with unreadable files does not hide the others.
    public List<Entry> all() throws IOException, InterruptedException {
        var entries = new ArrayList<Entry>();
        for (var name : names()) {
            try {
                entries.add(cluster(name));
            } catch (OperatorException | IOException | UncheckedIOException unreadable) {
                entries.add(Entry.unknown(name, Errors.toOperatorException(unreadable).problem()));
            }
        }
        return entries;
    }

    /// Returns the rows of `cluster list`. An active cluster without a recent probe is `UNKNOWN`.
    public List<ClusterSummary> summaries() throws IOException, InterruptedException {
        var oldest = clock.instant().minus(MAX_PROBE_AGE);
        return all().stream()
                .map(entry -> summary(entry, oldest))
                .map(row -> lifecycle(row.name()).map(row::in).orElse(row))
                .toList();
    }

    private static ClusterSummary summary(Entry entry, Instant oldest) {
        if (entry.status().isEmpty() || entry.probedAt().filter(oldest::isBefore).isEmpty()) {
            return ClusterSummary.unknown(entry.name());
        }
        return ClusterSummary.of(entry.status().get());
    }

    /// @throws OperatorException if the cluster does not exist, was destroyed or is unreadable
    public Entry cluster(String name) throws IOException, InterruptedException {
        try (var cluster = clusters.open(name)) {
            Clusters.requireNotDestroyed(cluster);
            var problem = problem(cluster);
            var probe = probes.last(name);
            if (probe.isEmpty()) {
                return Entry.unknown(
                        name,
                        problem.map(Problem::text).orElse("the first probe has not finished"));
            }
            var view = probe.get().view();
            var status = statuses.status(cluster, probe.get(), cluster.state().appliedIndexes());
            return new Entry(name, Optional.of(status), Optional.of(view.at()), problem);
        }
    }

    private Optional<Problem> problem(Cluster cluster) throws IOException {
        if (standby()) {
            return Optional.of(new Problem("this daemon is on standby: another daemon is active"));
        }
        return LifecycleRules.ofRecord(cluster.record())
                .map(found -> new Problem(found.message()))
                .or(() -> probes.failure(cluster.name()));
    }
}
