package dev.quorate.daemon.metrics;

import dev.quorate.MonotonicClock;
import dev.quorate.Problem;
import dev.quorate.ProcessorTime;
import dev.quorate.Stopwatch;
import dev.quorate.Text;
import dev.quorate.app.automation.RemoteProbes;
import dev.quorate.app.automation.RemoteProbes.Result;
import dev.quorate.app.status.LiveStatus;
import dev.quorate.app.status.ServiceStatus;
import dev.quorate.backup.status.ArchiverStatus;
import dev.quorate.backup.store.StoreRequests;
import dev.quorate.manager.state.directory.StoredClusterState;

import io.prometheus.metrics.core.metrics.Histogram;
import io.prometheus.metrics.instrumentation.jvm.ProcessMetrics;
import io.prometheus.metrics.model.registry.MultiCollector;
import io.prometheus.metrics.model.registry.PrometheusRegistry;
import io.prometheus.metrics.model.snapshots.MetricSnapshots;

import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.Comparator;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.function.Function;
import java.util.function.Supplier;

/// The daemon's metrics registry, with its liveness and readiness checks.
public final class Metrics implements LiveStatus.Probes {
    /// The main loop runs twice a second, so only a hung process exceeds this.
    private static final Duration HEARTBEAT_TIMEOUT = Duration.ofSeconds(30);

    /// Longer than any step of a reconcile loop, including a download of etcd.
    static final Duration STALL_TIMEOUT = Duration.ofMinutes(15);

    private final String version;
    private final InstantSource clock;
    private final MonotonicClock monotonic;
    private final ProcessorTime processor;
    private final Map<String, ClusterCollector> clusters = new ConcurrentSkipListMap<>();
    private final PrometheusRegistry registry = new PrometheusRegistry();
    private final Histogram probeDurations =
            Histogram.builder()
                    .name("quorate_cluster_probe_duration_seconds")
                    .help("Time taken to probe all hosts and members")
                    .labelNames("cluster")
                    .classicOnly()
                    .withoutExemplars()
                    .register(registry);
    private volatile Function<String, Optional<ArchiverStatus>> archives = _ -> Optional.empty();
    private volatile Supplier<Map<String, Integer>> queueLengths = Map::of;
    private volatile Function<String, Optional<Result>> remote = _ -> Optional.empty();
    private volatile boolean active;
    private volatile Instant heartbeatAt;
    private volatile Stopwatch sinceHeartbeat;

    /// The result of a liveness or readiness check.
    ///
    /// @param text `ok`, or the reason for the failure
    public record Check(boolean ok, String text) {}

    public Metrics(String version, InstantSource clock) {
        this(version, clock, MonotonicClock.SYSTEM, ProcessorTime.SYSTEM);
    }

    /// @param monotonic measures the timeouts, which a jump of `clock` must not end
    Metrics(
            String version,
            InstantSource clock,
            MonotonicClock monotonic,
            ProcessorTime processor) {
        this.processor = processor;
        this.version = version;
        this.clock = clock;
        this.heartbeatAt = clock.instant();
        this.monotonic = monotonic;
        this.sinceHeartbeat = Stopwatch.start(monotonic);
        ProcessMetrics.builder().register(registry);
        registry.register((MultiCollector) this::collect);
    }

    /// Registers a cluster and returns its collector.
    public ClusterCollector register(StoredClusterState state) {
        var collector =
                new ClusterCollector(
                        state,
                        clock,
                        monotonic,
                        processor,
                        probeDurations.labelValues(state.name()));
        clusters.put(state.name(), collector);
        return collector;
    }

    /// Removes the metrics of a cluster.
    public void unregister(String cluster) {
        clusters.remove(cluster);
        probeDurations.remove(cluster);
    }

    /// Sets the source of archiver progress.
    public void archives(Function<String, Optional<ArchiverStatus>> statuses) {
        archives = statuses;
    }

    /// Sets the source of the number of queued notifications by channel.
    public void notifications(Supplier<Map<String, Integer>> lengths) {
        queueLengths = lengths;
    }

    /// Sets the source of probes for the clusters of other daemons.
    public void remote(RemoteProbes probes) {
        remote = name -> probes.last(name, RemoteProbes.FRESH);
    }

    /// Records an iteration of the main loop.
    public void heartbeat(boolean isActive) {
        active = isActive;
        sinceHeartbeat = Stopwatch.start(monotonic);
        heartbeatAt = clock.instant();
    }

    /// Returns whether the reconcile loops of all clusters hang. If only some hang, the cause is
    /// probably their disk, and restarting the daemon would only interrupt the others.
    public boolean stalled() {
        return !clusters.isEmpty()
                && clusters.values().stream().allMatch(ClusterCollector::stalled);
    }

    /// Returns whether the daemon has reached each cluster and its backup store.
    public ServiceStatus serviceStatus() {
        return clusters.values().stream()
                .flatMap(cluster -> cluster.contactProblem().stream())
                .max(Comparator.comparing(ServiceStatus::isFailing))
                .orElse(ServiceStatus.ok(clusters.size()));
    }

    @Override
    public boolean standby() {
        return !active;
    }

    @Override
    public Optional<LiveStatus.Probe> last(String cluster) {
        var own = clusters.get(cluster);
        return own != null ? own.live() : reached(cluster).flatMap(Result::probe);
    }

    /// Returns this machine's last probe of a cluster, if it succeeded. A cluster that this machine
    /// cannot reach may be healthy for the daemon that has it.
    private Optional<Result> reached(String cluster) {
        return remote.apply(cluster).filter(result -> result.problem().isEmpty());
    }

    @Override
    public Optional<Problem> failure(String cluster) {
        var own = clusters.get(cluster);
        return own != null ? own.failure() : remote.apply(cluster).flatMap(Result::problem);
    }

    MetricSnapshots snapshots() {
        return registry.scrape();
    }

    private MetricSnapshots collect() {
        var series = new Series();
        series.with("version", version)
                .with("java", Runtime.version().toString())
                .info(
                        "quorate_build_info",
                        "Always 1; the labels carry the Quorate and Java versions");
        series.gauge(
                "quorate_daemon_active",
                "1 if this daemon is active, 0 if it is on standby",
                active);
        series.gauge(
                "quorate_daemon_clusters",
                "Number of clusters that this daemon monitors",
                clusters.size());
        series.gauge(
                "quorate_daemon_heartbeat_timestamp_seconds",
                "Time of the last iteration of the main loop, which runs twice a second",
                heartbeatAt);
        if (active) {
            for (var queue : queueLengths.get().entrySet()) {
                series.with("channel", queue.getKey())
                        .gauge(
                                "quorate_notifications_queued",
                                "Number of notifications that the channel has not accepted",
                                queue.getValue());
            }
        }
        for (var requests : StoreRequests.totals().entrySet()) {
            series.with("store", requests.getKey().store())
                    .with("kind", requests.getKey().kind().text())
                    .counter(
                            "quorate_store_requests_total",
                            "Requests of this daemon to a backup store (`list`, `get`, `head`,"
                                    + " `put`, `delete`), including each page, part and retry",
                            requests.getValue());
        }
        clusters.forEach((name, collector) -> {
            var sample = collector.sample(archives.apply(name));
            var own = series.with("cluster", name);
            new ClusterMetrics(sample, own).collect();
            new StateMetrics(sample, own).collect();
            new BackupMetrics(sample, own).collect();
        });
        return series.snapshots();
    }

    /// Checks liveness. Cluster health is ignored, because restarting the daemon would not improve
    /// it.
    Check health() {
        var silent = sinceHeartbeat.elapsed();
        return silent.compareTo(HEARTBEAT_TIMEOUT) > 0
                ? new Check(false, "the main loop has not run for " + Text.age(silent))
                : new Check(true, "ok");
    }

    /// Checks that the daemon is active and has probed every cluster at least once.
    Check readiness() {
        var alive = health();
        if (!alive.ok()) {
            return alive;
        }
        if (!active) {
            return new Check(false, "standing by: another daemon is active");
        }
        var waiting =
                clusters.entrySet().stream()
                        .filter(entry -> !entry.getValue().probed())
                        .map(Map.Entry::getKey)
                        .toList();
        return waiting.isEmpty()
                ? new Check(true, "ok")
                : new Check(false, "not probed yet: " + String.join(", ", waiting));
    }
}
