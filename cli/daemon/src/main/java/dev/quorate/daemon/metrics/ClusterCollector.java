package dev.quorate.daemon.metrics;

import dev.quorate.Deadline;
import dev.quorate.MonotonicClock;
import dev.quorate.OperatorException;
import dev.quorate.Problem;
import dev.quorate.ProcessorTime;
import dev.quorate.Stopwatch;
import dev.quorate.Text;
import dev.quorate.app.automation.StoreMonitor;
import dev.quorate.app.automation.StoreProbeResult;
import dev.quorate.app.status.ActiveConditions;
import dev.quorate.app.status.FactReader;
import dev.quorate.app.status.LiveStatus;
import dev.quorate.app.status.ServiceStatus;
import dev.quorate.app.status.StatusService;
import dev.quorate.app.status.model.BackupStatus;
import dev.quorate.app.status.model.ClusterFacts;
import dev.quorate.app.status.model.Condition;
import dev.quorate.app.status.model.Incident;
import dev.quorate.app.status.model.PerformanceReport;
import dev.quorate.app.status.rules.AutomationRules;
import dev.quorate.app.status.rules.LifecycleRules;
import dev.quorate.app.status.rules.StatusRules;
import dev.quorate.backup.status.ArchiverStatus;
import dev.quorate.backup.status.LatestBackup;
import dev.quorate.backup.status.RepositorySummary;
import dev.quorate.certs.CertificateStatus.Usable;
import dev.quorate.certs.ClusterPki;
import dev.quorate.manager.apply.CertificateValidity;
import dev.quorate.manager.apply.PresentedCertificates;
import dev.quorate.manager.control.ReconcileListener;
import dev.quorate.manager.observe.ClusterView;
import dev.quorate.manager.spec.AdoptedSpec;
import dev.quorate.manager.spec.ClusterSpec;
import dev.quorate.manager.spec.ManagedSpec;
import dev.quorate.manager.state.ClusterRecord;
import dev.quorate.manager.state.ClusterRecord.State;
import dev.quorate.manager.state.Journal.Operation;
import dev.quorate.manager.state.LockManager.Role;
import dev.quorate.manager.state.ReconcileStatus;
import dev.quorate.manager.state.directory.StoredClusterState;

import io.prometheus.metrics.core.datapoints.DistributionDataPoint;

import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.stream.Stream;

/// Collects the metrics of one cluster. The reconcile loop pushes probes and decisions, and a
/// scrape reads the state directory. A scrape contacts no member and no backup store.
public final class ClusterCollector implements ReconcileListener {
    static final List<String> KINDS =
            Stream.of(ReconcileStatus.Kind.values()).map(ReconcileStatus.Kind::text).toList();

    /// Without a probe, an idle cluster would notice a store outage only at its next snapshot.
    public static final Duration STORE_PROBE_INTERVAL = StoreMonitor.PROBE_INTERVAL;

    /// Each check of Quorate's permissions needs a TLS handshake, and may need a login.
    public static final Duration ACCESS_CHECK_INTERVAL = Duration.ofMinutes(1);

    /// How often to ask [#dueForHandshakes], so that the first handshakes follow the first probe.
    public static final Duration HANDSHAKE_POLL_INTERVAL = Duration.ofSeconds(5);

    private static final Logger LOG = LoggerFactory.getLogger(ClusterCollector.class);

    /// Certificates are valid for months, and reading those of many clusters is slow. They are also
    /// read after each operation, which may have been a renewal.
    private static final Duration CERTIFICATE_READ_INTERVAL = Duration.ofMinutes(5);

    /// A probe that hangs reports nothing, so a result counts as unreachable once the next is well
    /// overdue.
    private static final Duration STORE_PROBE_MAX_AGE = STORE_PROBE_INTERVAL.plusSeconds(15);

    private static final Duration PROBE_MAX_AGE = Duration.ofMinutes(1);

    private static final Duration START_TIMEOUT = Duration.ofSeconds(3);

    /// A JVM that starts with little CPU time misses the deadlines of its first probes and logins.
    private static final Duration WARM_UP = Duration.ofSeconds(45);

    private static final Duration SLOW_PROBE = Duration.ofSeconds(5);

    /// Expires early with the first probe that finds a quorum or fails for another reason than
    /// time.
    private volatile Deadline warmUp = Deadline.after(WARM_UP);

    private final Deadline startup = Deadline.after(START_TIMEOUT);
    private final StoredClusterState state;
    private final InstantSource clock;
    private final MonotonicClock monotonic;
    private final ProcessorTime processor;
    private final DistributionDataPoint probeDurations;
    private final Map<String, Long> decisions = new TreeMap<>();
    private Optional<ClusterSample.Probe> probe = Optional.empty();
    private Optional<ReconcileStatus> decision = Optional.empty();
    private List<Operation> operations = List.of();
    private List<Usable> certificates = List.of();
    private Deadline certificatesDue = Deadline.EXPIRED;
    private List<Usable> served = List.of();
    private Duration handshakeRetry = HANDSHAKE_POLL_INTERVAL;
    private Duration handshakeInterval = CERTIFICATE_READ_INTERVAL;
    private Optional<Stopwatch> sinceHandshakes = Optional.empty();
    private Optional<StoreProbeResult> store = Optional.empty();
    private Stopwatch sinceStoreProbe;
    private long reconcileErrors;
    private final Instant since;
    private ClusterFacts.Checks checks = ClusterFacts.Checks.NONE;
    private Optional<Problem> failure = Optional.empty();
    private volatile Stopwatch sinceProgress;

    /// Restarts when the cluster is probed or, not being active, needs no probe.
    private volatile Stopwatch sinceMonitored;

    /// Whether the last probe may show the middle of a create or restore.
    private volatile boolean probeOutdated;

    ClusterCollector(
            StoredClusterState state,
            InstantSource clock,
            MonotonicClock monotonic,
            ProcessorTime processor,
            DistributionDataPoint probeDurations) {
        this.probeDurations = probeDurations;
        this.state = state;
        this.clock = clock;
        this.since = clock.instant();
        this.monotonic = monotonic;
        this.processor = processor;
        this.sinceStoreProbe = Stopwatch.start(monotonic);
        this.sinceProgress = Stopwatch.start(monotonic);
        this.sinceMonitored = Stopwatch.start(monotonic);
        KINDS.forEach(kind -> decisions.put(kind, 0L));
    }

    @Override
    public void observed(ClusterSpec spec, ClusterView view, Duration took) {
        progressed();
        probeDurations.observe(took.toNanos() / 1e9);
        boolean warm =
                switch (spec) {
                    case ManagedSpec _ -> true;
                    case AdoptedSpec _ -> view.quorum().held() || took.compareTo(SLOW_PROBE) < 0;
                };
        if (warm) {
            warmUp = Deadline.EXPIRED;
        }
        // If the doubt lasts, the cluster is reported as not monitored.
        if (read(() -> StatusService.archiveContradicts(state, view), false)) {
            return;
        }
        sinceMonitored = Stopwatch.start(monotonic);
        var read =
                switch (spec) {
                    case ManagedSpec _ -> due() ? readCertificates(spec) : certificates();
                    // The owner renews the only certificate without an operation.
                    case AdoptedSpec _ -> readCertificates(spec);
                };
        boolean starved = view.hasLateProbe() && processor.starved();
        synchronized (this) {
            checks = new ClusterFacts.Checks(starved, checks.snapshotsDenied());
            probe = Optional.of(new ClusterSample.Probe(spec, view));
            probeOutdated = false;
            certificates = read;
            failure = Optional.empty();
        }
    }

    /// Returns whether the certificates must be read again. This uses the monotonic clock, so that
    /// a wall-clock jump cannot postpone the next read.
    private synchronized boolean due() {
        return certificatesDue.expired();
    }

    private synchronized List<Usable> certificates() {
        return certificates;
    }

    /// Runs on the reconcile thread, so that a scrape never waits for it.
    private List<Usable> readCertificates(ClusterSpec spec) {
        var now = clock.instant();
        synchronized (this) {
            certificatesDue = Deadline.after(CERTIFICATE_READ_INTERVAL);
        }
        try {
            return CertificateValidity.read(spec, ClusterPki.open(state.pki()), now);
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
            decisions.merge(status.kind().text(), 1L, Long::sum);
        }
        decision = Optional.of(status);
    }

    @Override
    public synchronized void read(List<Operation> journal) {
        operations = List.copyOf(journal);
        certificatesDue = Deadline.EXPIRED;
    }

    /// Counts a failed reconcile pass.
    public synchronized void failed(String problem) {
        progressed();
        reconcileErrors++;
        failure = Optional.of(new Problem(problem));
    }

    /// Records that the reconcile loop is not hung.
    public void progressed() {
        sinceProgress = Stopwatch.start(monotonic);
    }

    boolean stalled() {
        return sinceProgress.reached(Metrics.STALL_TIMEOUT);
    }

    /// Returns why this daemon has not reached the cluster and its backup store, or empty if it
    /// has.
    synchronized Optional<ServiceStatus> contactProblem() {
        var name = "cluster \"%s\"".formatted(state.name());
        var view = probe.map(ClusterSample.Probe::view);
        if (view.filter(last -> !last.answers().isEmpty()).isEmpty()) {
            var cause =
                    failure.map(Problem::text)
                            .or(() ->
                                    view.map(last ->
                                            "no member is responding" + last.endpointProblem()))
                            .or(() -> decision.map(ReconcileStatus::text));
            if (cause.isEmpty()) {
                return Optional.of(ServiceStatus.starting(name));
            }
            boolean refused =
                    view.stream()
                            .flatMap(last -> last.probes().values().stream())
                            .anyMatch(result -> result.refusal().isPresent());
            boolean silent = failure.isEmpty() && view.isPresent() && !refused;
            return Optional.of(
                    contactFailure("cannot reach %s: %s".formatted(name, cause.get()), silent));
        }
        Optional<String> login = ServiceStatus.loginProblem(view.orElseThrow().hosts());
        if (login.isPresent()) {
            return Optional.of(
                    ServiceStatus.failing(
                            "cannot log in to the hosts of %s: %s".formatted(name, login.get())));
        }
        if (store().isEmpty()) {
            return Optional.of(ServiceStatus.starting("the backup store of " + name));
        }
        StoreProbeResult probed = store().orElseThrow();
        return probed.problem()
                .map(text -> "cannot use the backup store of %s: %s".formatted(name, text))
                .map(problem -> contactFailure(problem, probed.silent()));
    }

    private static ServiceStatus contactFailure(String problem, boolean silent) {
        return silent ? ServiceStatus.unreachable(problem) : ServiceStatus.failing(problem);
    }

    /// Records etcd's error if it would deny a snapshot.
    public synchronized void accessChecked(Optional<Problem> denied) {
        checks = new ClusterFacts.Checks(checks.starved(), denied);
    }

    /// Returns the last probe of an adopted cluster if its members' certificates should be read.
    /// etcd may log each handshake at a peer port, so they are rare.
    public synchronized Optional<ClusterView> dueForHandshakes() {
        if (sinceHandshakes.isPresent() && !sinceHandshakes.get().reached(handshakeInterval)) {
            return Optional.empty();
        }
        return probe.flatMap(last ->
                switch (last.spec()) {
                    case ManagedSpec _ -> Optional.empty();
                    case AdoptedSpec _ -> Optional.of(last.view());
                });
    }

    /// Records the certificates that the members of an adopted cluster serve. An incomplete result
    /// is retried with a backoff. Until the backoff reaches the usual interval, it ends no warning.
    public synchronized void certificatesServed(PresentedCertificates found) {
        var all = new ArrayList<>(found.served());
        handshakeInterval = CERTIFICATE_READ_INTERVAL;
        if (found.unread().isEmpty()) {
            handshakeRetry = HANDSHAKE_POLL_INTERVAL;
        } else if (handshakeRetry.compareTo(CERTIFICATE_READ_INTERVAL) < 0) {
            handshakeInterval = handshakeRetry;
            handshakeRetry = handshakeRetry.multipliedBy(2);
            List<String> read = found.served().stream().map(Usable::label).toList();
            served.stream().filter(earlier -> !read.contains(earlier.label())).forEach(all::add);
        }
        served = all;
        sinceHandshakes = Optional.of(Stopwatch.start(monotonic));
    }

    private synchronized List<Usable> allCertificates() {
        return Stream.concat(certificates.stream(), served.stream()).toList();
    }

    /// Keeps the active certificate conditions until the first handshakes are done. A restarted
    /// daemon cannot tell before its first handshakes whether a certificate was renewed.
    private synchronized List<Condition> withUnreadCertificates(
            List<Condition> found, List<Condition> active) {
        if (sinceHandshakes.isPresent() || dueForHandshakes().isEmpty()) {
            return found;
        }
        Stream<Condition> unread =
                active.stream()
                        .filter(earlier ->
                                earlier.type() == Condition.Type.CERTIFICATES
                                        && found.stream().noneMatch(earlier::isSameFinding));
        return Stream.concat(found.stream(), unread).toList();
    }

    /// Records the result of a backup store probe.
    public synchronized void storeProbed(StoreProbeResult result) {
        store = Optional.of(result);
        sinceStoreProbe = Stopwatch.start(monotonic);
    }

    synchronized Optional<LiveStatus.Probe> live() {
        return probe.map(last -> new LiveStatus.Probe(last.view(), allCertificates(), checks));
    }

    synchronized Optional<Problem> failure() {
        return failure;
    }

    /// Returns whether the first probes of the cluster and its backup store are still expected to
    /// finish.
    public synchronized boolean starting() {
        return (!probed() || store.isEmpty()) && !startup.expired();
    }

    synchronized boolean probed() {
        return probe.isPresent() || decision.isPresent();
    }

    ClusterSample sample(Optional<ArchiverStatus> archive) {
        Optional<LatestBackup> backup = read(() -> LatestBackup.read(state), Optional.empty());
        var stored = stored();
        var probed =
                stored.recovery()
                        .flatMap(recovery -> read(() -> conditions(recovery), Optional.empty()));
        var conditions =
                notMonitored(false)
                        .map(added -> with(probed.orElse(List.of()), added))
                        .or(() -> probed);
        // The alerts on members and quorum must not fire for timeouts that this process has caused.
        boolean observed = conditions.map(StatusRules::observed).orElse(true);
        synchronized (this) {
            return new ClusterSample(
                    observed ? probe : Optional.empty(),
                    decision,
                    new TreeMap<>(decisions),
                    reconcileErrors,
                    operations,
                    allCertificates(),
                    backup,
                    archive,
                    stored,
                    conditions);
        }
    }

    /// Returns the current conditions, or empty if they are unknown. Only active clusters are
    /// probed.
    ///
    /// @param active the conditions that have begun. Without a probe, none is known to have ended.
    public Optional<List<Condition>> conditions(List<Condition> active) {
        var record = record();
        var lifecycle = record.map(ClusterRecord::state).orElse(State.ACTIVE);
        if (lifecycle != State.ACTIVE) {
            sinceMonitored = Stopwatch.start(monotonic);
            probeOutdated = true;
            // A creation or destruction is a problem only if its command has exited.
            if (lifecycle != State.RESTORING
                    && read(
                            () ->
                                    state.locks()
                                            .holder(Role.OPERATION)
                                            .filter(held -> !held.yields())
                                            .isPresent(),
                            false)) {
                return Optional.of(List.of());
            }
            var kept = lifecycle == State.RESTORING ? withRpo(active) : List.<Condition>of();
            return Optional.of(
                    record.flatMap(LifecycleRules::ofRecord)
                            .map(added -> with(kept, added))
                            .orElse(kept));
        }
        var reported =
                active.stream().anyMatch(each -> each.reason() == Condition.Reason.NOT_MONITORED);
        var known =
                active.stream()
                        .filter(each -> each.reason() != Condition.Reason.LIFECYCLE_INCOMPLETE)
                        .toList();
        return notMonitored(reported)
                .map(added -> with(active, added))
                .or(() ->
                        probeOutdated
                                ? lastProbe().map(_ -> known)
                                : probedConditions()
                                        .map(found ->
                                                withUnobserved(
                                                        withUnreadCertificates(found, active),
                                                        active)));
    }

    /// Adds a missed RPO, which needs no probe. An abandoned restore must not hide it.
    private List<Condition> withRpo(List<Condition> active) {
        return stored().recovery()
                .flatMap(StatusRules::rpoDuringRestore)
                .map(missed -> with(active, missed))
                .orElse(active);
    }

    /// Returns what notifications say besides the conditions, or empty before the first probe.
    public Optional<Incident.Context> context() {
        return lastProbe()
                .flatMap(last ->
                        read(
                                () ->
                                        Optional.of(
                                                new Incident.Context(
                                                        last.view(),
                                                        FactReader.backups(
                                                                state, last.spec(), true, clock))),
                                Optional.empty()));
    }

    private Optional<List<Condition>> probedConditions() {
        if (!warmUp.expired()) {
            return Optional.empty();
        }
        return lastProbe()
                .flatMap(last ->
                        read(
                                () ->
                                        conditions(
                                                FactReader.backups(
                                                        state, last.spec(), true, clock)),
                                Optional.empty()));
    }

    /// Keeps the active conditions that the last probe could not evaluate. A starved daemon cannot
    /// tell whether an outage has ended.
    private static List<Condition> withUnobserved(List<Condition> found, List<Condition> active) {
        if (StatusRules.observed(found)) {
            return found;
        }
        var all = new ArrayList<>(found);
        for (Condition earlier : active) {
            // A manager that is not current evaluates nothing else.
            boolean unevaluated =
                    found.stream().anyMatch(Condition::deposesManager) && !earlier.deposesManager();
            if ((earlier.needsProbe() || unevaluated)
                    && found.stream().noneMatch(earlier::isSameFinding)) {
                all.add(earlier);
            }
        }
        return all;
    }

    private State lifecycle() {
        return record().map(ClusterRecord::state).orElse(State.ACTIVE);
    }

    private Optional<ClusterRecord> record() {
        return read(() -> Optional.of(state.record()), Optional.empty());
    }

    /// Reports that no probe has finished for too long. A step of an operation may delay the next
    /// probe, but does not explain an earlier delay.
    private Optional<Condition> notMonitored(boolean reported) {
        var age = sinceMonitored.elapsed();
        if (age.compareTo(PROBE_MAX_AGE) < 0 || lifecycle() != State.ACTIVE) {
            return Optional.empty();
        }
        var cause = failure();
        var excused =
                !reported
                        && cause.isEmpty()
                        && age.compareTo(Metrics.STALL_TIMEOUT) < 0
                        && read(() -> state.locks().holder(Role.OPERATION).isPresent(), false);
        var text = cause.map(Problem::text).orElse("no probe has finished for " + Text.age(age));
        if (excused) {
            return Optional.empty();
        }
        return Optional.of(AutomationRules.notMonitored(state.name(), text));
    }

    private static List<Condition> with(List<Condition> kept, Condition added) {
        var others = kept.stream().filter(each -> each.reason() != added.reason());
        return Stream.concat(Stream.of(added), others).toList();
    }

    /// Returns why the cluster may not meet its RPO objective or, if it has none, why its backups
    /// fail.
    ///
    /// @param found the result of [#conditions(List)]
    public Optional<Problem> backupProblem(List<Condition> found) {
        if (!read(() -> state.record().state() == State.ACTIVE, false)) {
            return Optional.of(new Problem("a create, restore or destroy has not finished"));
        }
        var objective = lastProbe().flatMap(last -> last.spec().objectives().rpo()).isPresent();
        return found.stream()
                .filter(each ->
                        each.reason() == Condition.Reason.NOT_MONITORED
                                || (objective
                                        ? each.reason() == Condition.Reason.RPO_MISSED
                                        : each.concernsBackups()))
                .findFirst()
                .map(first -> new Problem(first.message()));
    }

    private Optional<List<Condition>> conditions(BackupStatus recovery) throws IOException {
        // Until the first probe of the store has finished, the previous daemon's result applies.
        var probed = store();
        var failure =
                probed.isEmpty()
                        ? ActiveConditions.store(state)
                        : ActiveConditions.continuing(state, probed.get().condition(state.name()));
        ClusterFacts facts =
                FactReader.inDaemon(state, since, live().orElseThrow(), recovery, failure);
        return Optional.of(StatusRules.conditions(facts));
    }

    private ClusterSample.Stored stored() {
        var now = clock.instant();
        Optional<BackupStatus> recovery =
                lastProbe()
                        .flatMap(probe ->
                                read(
                                        () ->
                                                Optional.of(
                                                        FactReader.backups(
                                                                state, probe.spec(), true, clock)),
                                        Optional.empty()));
        return new ClusterSample.Stored(
                now,
                recovery,
                read(() -> RepositorySummary.read(state), Optional.empty()),
                read(() -> RepositorySummary.lastDrill(state), Optional.empty()),
                read(() -> Optional.of(state.suspensions()), Optional.empty()),
                read(() -> PerformanceReport.current(state, now), Optional.empty()),
                store());
    }

    private synchronized Optional<ClusterSample.Probe> lastProbe() {
        return probe;
    }

    /// Returns the last probe of the members, or empty before the first.
    public Optional<ClusterView> lastView() {
        return lastProbe().map(ClusterSample.Probe::view);
    }

    /// A probe that is late on a starved machine says nothing about the store.
    private synchronized Optional<StoreProbeResult> store() {
        if (sinceStoreProbe.reached(STORE_PROBE_MAX_AGE) && !processor.starved()) {
            store = Optional.of(StoreProbeResult.unreachable("the probe timed out"));
        }
        return store;
    }

    private interface Reading<T> {
        T read() throws IOException;
    }

    /// Reads a value, or returns `otherwise` if its file is unreadable.
    private static <T> T read(Reading<T> reading, T otherwise) {
        try {
            return reading.read();
        } catch (OperatorException | IOException unreadable) {
            return otherwise;
        }
    }
}
