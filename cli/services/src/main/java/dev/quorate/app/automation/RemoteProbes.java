package dev.quorate.app.automation;

import dev.quorate.Problem;
import dev.quorate.ProcessorTime;
import dev.quorate.Stopwatch;
import dev.quorate.app.Errors;
import dev.quorate.app.backup.ClusterStore;
import dev.quorate.app.status.LiveStatus.Probe;
import dev.quorate.app.status.model.ClusterFacts;
import dev.quorate.backup.status.LatestBackup;
import dev.quorate.backup.store.StoreOpener;
import dev.quorate.manager.apply.CertificateValidity;
import dev.quorate.manager.apply.MemberPreflight;
import dev.quorate.manager.control.Cluster;
import dev.quorate.manager.control.ClusterConnector;
import dev.quorate.manager.observe.ClusterView;
import dev.quorate.manager.state.directory.ManagerState;
import dev.quorate.manager.state.directory.StoredClusterState;

import java.io.IOException;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Future;
import java.util.concurrent.FutureTask;
import java.util.concurrent.Semaphore;

/// Probes, on request and in the background, the clusters that this daemon does not monitor.
public final class RemoteProbes implements ClusterAssignment.Probes {
    /// The age after which a result is too old to act on or to show without probing again.
    public static final Duration FRESH = Duration.ofSeconds(5);

    private static final Duration TIMEOUT = Duration.ofSeconds(2);

    /// Each probe needs a TLS handshake. Hundreds at once would all time out, and be repeated
    /// forever.
    private static final int CONCURRENCY = 8;

    private final Semaphore running = new Semaphore(CONCURRENCY, true);
    private final ManagerState directory;
    private final ClusterConnector connector;
    private final StoreOpener opener;
    private final Map<String, Result> results = new ConcurrentHashMap<>();
    private final Set<String> inProgress = ConcurrentHashMap.newKeySet();
    private final Map<String, StoreProbe> stores = new ConcurrentHashMap<>();

    private record StoreProbe(Future<Boolean> result, Stopwatch age) {}

    /// @param problem why this machine cannot use the cluster
    public record Result(Optional<Probe> probe, Optional<Problem> problem, Stopwatch age) {}

    public RemoteProbes(ManagerState directory, ClusterConnector connector, StoreOpener opener) {
        this.directory = directory;
        this.connector = connector;
        this.opener = opener;
    }

    /// Returns the last result without waiting, and starts a probe if the result is too old.
    public Optional<Result> last(String cluster, Duration maxAge) {
        var last = Optional.ofNullable(results.get(cluster));
        if (last.filter(result -> !result.age().reached(maxAge)).isEmpty()
                && inProgress.add(cluster)) {
            Thread.ofVirtual().name("probe-" + cluster).start(() -> refresh(cluster));
        }
        return last;
    }

    /// Returns the last result like [#last], unless it is too old. A failed probe is repeated
    /// sooner.
    @Override
    public Optional<Result> recent(String cluster, Duration maxAge) {
        var failed = Optional.ofNullable(results.get(cluster)).flatMap(Result::problem).isPresent();
        return last(cluster, failed ? FRESH : maxAge)
                .filter(result -> !result.age().reached(maxAge));
    }

    @Override
    public Optional<Boolean> fit(StoredClusterState state, Duration maxAge) throws IOException {

        var members =
                recent(state.name(), maxAge)
                        .map(result ->
                                result.probe().filter(probe -> usable(probe.view())).isPresent());
        if (!members.orElse(false)) {
            return members;
        }
        var store = stores.get(state.name());
        if (store == null || (store.result().isDone() && store.age().reached(maxAge))) {
            var probe = new FutureTask<>(() -> seesBackups(state));
            stores.put(state.name(), new StoreProbe(probe, Stopwatch.start()));
            Thread.ofVirtual().name("store-probe-" + state.name()).start(probe);
            return Optional.empty();
        }
        return store.result().isDone()
                ? Optional.of(
                        store.result().state() == Future.State.SUCCESS
                                && store.result().resultNow())
                : Optional.empty();
    }

    /// Returns whether this machine can open the store, and finds the cluster's own backups there
    /// if it has any. A file system that is not mounted looks like an empty store.
    private boolean seesBackups(StoredClusterState state) throws IOException {
        try (var cluster = connector.open(directory, state);
                var store = ClusterStore.open(opener, cluster)) {
            return ArchivingTask.ownsRepository(cluster.pki(), store)
                    || LatestBackup.read(state).isEmpty();
        }
    }

    private static boolean usable(ClusterView view) {
        return view.quorum().held()
                && view.hosts().stream()
                        .allMatch(host -> host.reachable() || host.answered().isEmpty());
    }

    private void refresh(String name) {
        try {
            results.put(name, probe(name));
        } catch (IOException | RuntimeException failed) {
            var problem = Optional.of(Errors.toOperatorException(failed).problem());
            results.put(
                    name,
                    new Result(Optional.empty(), problem.map(Problem::new), Stopwatch.start()));
        } catch (InterruptedException _) {
            Thread.currentThread().interrupt();
        } finally {
            inProgress.remove(name);
        }
    }

    /// Observes a cluster, and reports a problem if no member responds. A member responds only if
    /// the credential files are readable.
    private Result probe(String name) throws IOException, InterruptedException {
        running.acquire();
        try (var cluster = connector.open(directory, directory.clusterDirectory(name))) {
            var view = cluster.observeForStatus(TIMEOUT);
            var certificates = CertificateValidity.read(cluster.spec(), cluster.pki(), view.at());
            return new Result(
                    Optional.of(new Probe(view, certificates, checks(cluster, view))),
                    view.answers().isEmpty()
                            ? Optional.of(
                                    new Problem("no member is responding" + view.endpointProblem()))
                            : Optional.empty(),
                    Stopwatch.start());
        } finally {
            running.release();
        }
    }

    private static ClusterFacts.Checks checks(Cluster cluster, ClusterView view)
            throws InterruptedException {
        return new ClusterFacts.Checks(
                view.hasLateProbe() && ProcessorTime.SYSTEM.starved(),
                MemberPreflight.rootDenied(cluster.etcd(), view, TIMEOUT));
    }
}
