package dev.quorate.daemon.metrics;

import dev.quorate.OperatorException;
import dev.quorate.app.automation.StoreProbeResult;
import dev.quorate.app.status.Condition;
import dev.quorate.app.status.Conditions;
import dev.quorate.app.status.RecoveryStatus;
import dev.quorate.app.systemd.ServiceStatus;
import dev.quorate.backup.status.ArchiverStatus;
import dev.quorate.backup.status.LatestBackup;
import dev.quorate.backup.status.RepositorySummary;
import dev.quorate.certs.CertificateStatus;
import dev.quorate.certs.CertificateStatus.Usable;
import dev.quorate.certs.ClusterPki;
import dev.quorate.manager.control.ReconcileListener;
import dev.quorate.manager.observe.ClusterView;
import dev.quorate.manager.observe.ProbeResult;
import dev.quorate.manager.spec.ClusterSpec;
import dev.quorate.manager.state.Journal.Operation;
import dev.quorate.manager.state.ReconcileStatus;
import dev.quorate.manager.state.file.FileClusterState;
import dev.quorate.restore.drill.LatestDrill;

import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;

/// Collects the metrics of one cluster. The reconcile loop pushes probes and decisions, and a
/// scrape reads the state directory. A scrape contacts no member and no backup store.
public final class ClusterCollector implements ReconcileListener {
    static final List<String> KINDS = List.of("healthy", "acting", "waiting", "refused");

    private static final Logger LOG = LoggerFactory.getLogger(ClusterCollector.class);

    /// Certificates are valid for months, and reading those of many clusters is slow.
    private static final Duration CERTIFICATE_READ_INTERVAL = Duration.ofMinutes(5);

    /// The store is probed once a minute. A probe that hangs reports nothing, so an old result
    /// counts as unreachable.
    private static final Duration STORE_PROBE_MAX_AGE = Duration.ofMinutes(3);

    private final FileClusterState state;
    private final InstantSource clock;
    private final DurationHistogram probeDurations = new DurationHistogram();
    private final Map<String, Long> decisions = new TreeMap<>();
    private Optional<ClusterSample.Probe> probe = Optional.empty();
    private Optional<ReconcileStatus> decision = Optional.empty();
    private List<Operation> operations = List.of();
    private List<Usable> certificates = List.of();
    private long certificatesRead = System.nanoTime() - CERTIFICATE_READ_INTERVAL.toNanos();
    private Optional<StoreProbeResult> store = Optional.empty();
    private Instant storeProbedAt;
    private long reconcileErrors;
    private Optional<String> failure = Optional.empty();
    private volatile Instant progressAt;

    ClusterCollector(FileClusterState state, InstantSource clock) {
        this.state = state;
        this.clock = clock;
        this.storeProbedAt = clock.instant();
        this.progressAt = clock.instant();
        KINDS.forEach(kind -> decisions.put(kind, 0L));
    }

    @Override
    public void observed(ClusterSpec spec, ClusterView view, Duration took) {
        progressed();
        probeDurations.add(took);
        var read = due() ? readCertificates(spec) : certificates();
        synchronized (this) {
            probe = Optional.of(new ClusterSample.Probe(spec, view));
            certificates = read;
            failure = Optional.empty();
        }
    }

    /// Uses the monotonic clock, so that a wall-clock jump cannot postpone the next read.
    private synchronized boolean due() {
        return System.nanoTime() - certificatesRead >= CERTIFICATE_READ_INTERVAL.toNanos();
    }

    private synchronized List<Usable> certificates() {
        return certificates;
    }

    /// Runs on the reconcile thread, so that a scrape never waits for it.
    private List<Usable> readCertificates(ClusterSpec spec) {
        var now = clock.instant();
        synchronized (this) {
            certificatesRead = System.nanoTime();
        }
        try {
            if (spec.external().isPresent()) {
                return Conditions.externalCertificate(spec, now).stream().toList();
            }
            return CertificateStatus.of(ClusterPki.open(state.pki()), now).stream()
                    .filter(Usable.class::isInstance)
                    .map(Usable.class::cast)
                    .toList();
        } catch (OperatorException | IOException unreadable) {
            LOG.atWarn()
                    .addKeyValue("cluster", state.name())
                    .log("cannot read certificates: {}", unreadable.getMessage());
            return List.of();
        }
    }

    @Override
    public synchronized void decided(ReconcileStatus status) {
        if (decision.filter(status::sameDecision).isEmpty()) {
            decisions.merge(status.kind(), 1L, Long::sum);
        }
        decision = Optional.of(status);
    }

    @Override
    public synchronized void read(List<Operation> journal) {
        operations = List.copyOf(journal);
    }

    /// Counts a failed reconcile pass.
    public synchronized void failed(String problem) {
        progressed();
        reconcileErrors++;
        failure = Optional.of(problem);
    }

    /// Records that the reconcile loop is not hung.
    public void progressed() {
        progressAt = clock.instant();
    }

    Instant progressAt() {
        return progressAt;
    }

    /// Returns why this daemon has not reached the cluster and its backup store, or empty if it
    /// has.
    synchronized Optional<ServiceStatus> contactProblem() {
        var name = "cluster \"%s\"".formatted(state.name());
        var view = probe.map(ClusterSample.Probe::view);
        if (view.filter(last -> !last.answers().isEmpty()).isEmpty()) {
            var cause =
                    failure.or(() -> view.map(ClusterCollector::silence))
                            .or(() -> decision.map(ReconcileStatus::text));
            return Optional.of(
                    cause.map(text ->
                                    ServiceStatus.failing(
                                            "cannot reach %s: %s".formatted(name, text)))
                            .orElse(ServiceStatus.starting(name)));
        }
        if (store().isEmpty()) {
            return Optional.of(ServiceStatus.starting("the backup store of " + name));
        }
        return store().flatMap(StoreProbeResult::problem)
                .map(text ->
                        ServiceStatus.failing(
                                "cannot use the backup store of %s: %s".formatted(name, text)));
    }

    private static String silence(ClusterView view) {
        return "no member is responding"
                + view.hosts().stream()
                        .findFirst()
                        .map(host ->
                                host.probe() instanceof ProbeResult.NoResponse(var reason)
                                        ? ": " + reason
                                        : "")
                        .orElseGet(view::endpointProblem);
    }

    /// Records the result of a backup store probe.
    public synchronized void storeProbed(StoreProbeResult result) {
        store = Optional.of(result);
        storeProbedAt = clock.instant();
    }

    synchronized boolean probed() {
        return probe.isPresent() || decision.isPresent();
    }

    ClusterSample sample(Optional<ArchiverStatus> archive) {
        Optional<LatestBackup> backup = read(() -> LatestBackup.read(state), Optional.empty());
        var stored = stored();
        var conditions =
                stored.recovery()
                        .flatMap(recovery -> read(() -> conditions(recovery), Optional.empty()));
        synchronized (this) {
            return new ClusterSample(
                    state.name(),
                    probe,
                    probeDurations.counts(),
                    decision,
                    new TreeMap<>(decisions),
                    reconcileErrors,
                    operations,
                    certificates,
                    backup,
                    archive,
                    stored,
                    conditions);
        }
    }

    private Optional<List<Condition>> conditions(RecoveryStatus recovery) throws IOException {
        var expiry = certificates().stream().map(Usable::notAfter).min(Comparator.naturalOrder());
        var view = lastProbe().orElseThrow().view();
        return Optional.of(Conditions.of(state, view, recovery, expiry));
    }

    private ClusterSample.Stored stored() {
        var now = clock.instant();
        Optional<RecoveryStatus> recovery =
                lastProbe()
                        .flatMap(probe ->
                                read(
                                        () ->
                                                Optional.of(
                                                        RecoveryStatus.of(
                                                                state, probe.spec(), true, now)),
                                        Optional.empty()));
        return new ClusterSample.Stored(
                now,
                recovery,
                read(() -> RepositorySummary.read(state), Optional.empty()),
                read(() -> LatestDrill.read(state), Optional.empty()),
                read(() -> Optional.of(state.suspensions()), Optional.empty()),
                store());
    }

    private synchronized Optional<ClusterSample.Probe> lastProbe() {
        return probe;
    }

    private synchronized Optional<StoreProbeResult> store() {
        return clock.instant().isAfter(storeProbedAt.plus(STORE_PROBE_MAX_AGE))
                ? Optional.of(StoreProbeResult.unreachable("the store does not respond"))
                : store;
    }

    private interface Reading<T> {
        T read() throws IOException;
    }

    /// Treats an unreadable file as an unknown value.
    private static <T> T read(Reading<T> reading, T otherwise) {
        try {
            return reading.read();
        } catch (OperatorException | IOException unreadable) {
            return otherwise;
        }
    }
}
