package dev.quorate.daemon.metrics;

import dev.quorate.OperatorException;
import dev.quorate.backup.schedule.ScheduleRecords;
import dev.quorate.backup.status.ArchiverStatus;
import dev.quorate.backup.status.LatestBackup;
import dev.quorate.backup.status.RepositorySummary;
import dev.quorate.certs.CertificateStatus;
import dev.quorate.certs.CertificateStatus.Usable;
import dev.quorate.certs.ClusterPki;
import dev.quorate.manager.control.ReconcileListener;
import dev.quorate.manager.observe.ClusterView;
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
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;

/// Gathers what is told of one cluster. Its watch tells what it sees; records are read when
/// somebody asks.
public final class ClusterCollector implements ReconcileListener {
    static final List<String> KINDS = List.of("healthy", "acting", "waiting", "refused");

    private static final Logger LOG = LoggerFactory.getLogger(ClusterCollector.class);

    /// Certificates live for months, and to read those of many clusters takes a while.
    private static final Duration CERTIFICATES_EVERY = Duration.ofMinutes(5);

    /// The store is asked once a minute. Where that hangs, nothing is told any more.
    private static final Duration STORE_SILENCE_MAX = Duration.ofMinutes(3);

    private final FileClusterState home;
    private final InstantSource clock;
    private final DurationHistogram looks = new DurationHistogram();
    private final Map<String, Long> decisions = new TreeMap<>();
    private Optional<ClusterSample.Look> look = Optional.empty();
    private Optional<ReconcileStatus> decision = Optional.empty();
    private List<Operation> operations = List.of();
    private List<Usable> certificates = List.of();
    private long certificatesRead = System.nanoTime() - CERTIFICATES_EVERY.toNanos();
    private Optional<StoreProbeResult> store = Optional.empty();
    private Instant storeAnswered;
    private long roundsFailed;

    ClusterCollector(FileClusterState home, InstantSource clock) {
        this.home = home;
        this.clock = clock;
        this.storeAnswered = clock.instant();
        KINDS.forEach(kind -> decisions.put(kind, 0L));
    }

    @Override
    public void looked(ClusterSpec spec, ClusterView view, Duration took) {
        looks.add(took);
        var read = due() ? readCertificates() : certificates();
        synchronized (this) {
            look = Optional.of(new ClusterSample.Look(spec, view));
            certificates = read;
        }
    }

    /// By a clock that never jumps: else it may be due in a year.
    private synchronized boolean due() {
        return System.nanoTime() - certificatesRead >= CERTIFICATES_EVERY.toNanos();
    }

    private synchronized List<Usable> certificates() {
        return certificates;
    }

    /// On the thread of the watch: whoever asks for numbers does not wait for it.
    private List<Usable> readCertificates() {
        var now = clock.instant();
        synchronized (this) {
            certificatesRead = System.nanoTime();
        }
        try {
            return CertificateStatus.of(ClusterPki.open(home.pki()), now).stream()
                    .filter(Usable.class::isInstance)
                    .map(Usable.class::cast)
                    .toList();
        } catch (OperatorException | IOException unreadable) {
            LOG.atWarn()
                    .addKeyValue("cluster", home.name())
                    .log("its certificates cannot be read: {}", unreadable.getMessage());
            return List.of();
        }
    }

    @Override
    public synchronized void decided(ReconcileStatus note) {
        if (decision.filter(note::says).isEmpty()) {
            decisions.merge(note.kind(), 1L, Long::sum);
        }
        decision = Optional.of(note);
    }

    @Override
    public synchronized void read(List<Operation> journal) {
        operations = List.copyOf(journal);
    }

    /// Something kept a round from being done.
    public synchronized void failed() {
        roundsFailed++;
    }

    /// The cluster's store was asked.
    public synchronized void asked(StoreProbeResult answer) {
        store = Optional.of(answer);
        storeAnswered = clock.instant();
    }

    synchronized boolean looked() {
        return look.isPresent() || decision.isPresent();
    }

    ClusterSample sight(Optional<ArchiverStatus> archive) {
        Optional<LatestBackup> backup = read(() -> LatestBackup.read(home), Optional.empty());
        var kept = kept();
        synchronized (this) {
            return new ClusterSample(
                    home.name(),
                    look,
                    looks.counts(),
                    decision,
                    new TreeMap<>(decisions),
                    roundsFailed,
                    operations,
                    certificates,
                    backup,
                    archive,
                    kept);
        }
    }

    private ClusterSample.Kept kept() {
        var seen = spec();
        return new ClusterSample.Kept(
                clock.instant(),
                read(() -> RepositorySummary.read(home), Optional.empty()),
                seen.isEmpty()
                        ? List.of()
                        : read(() -> new ScheduleRecords(home).schedules(seen.get()), List.of()),
                read(() -> LatestDrill.read(home), Optional.empty()),
                read(() -> Optional.of(home.orders()), Optional.empty()),
                store());
    }

    private synchronized Optional<ClusterSpec> spec() {
        return look.map(ClusterSample.Look::spec);
    }

    private synchronized Optional<StoreProbeResult> store() {
        return clock.instant().isAfter(storeAnswered.plus(STORE_SILENCE_MAX))
                ? Optional.of(StoreProbeResult.NONE)
                : store;
    }

    private interface Reading<T> {
        T read() throws IOException;
    }

    /// What cannot be read is not known.
    private static <T> T read(Reading<T> reading, T otherwise) {
        try {
            return reading.read();
        } catch (OperatorException | IOException unreadable) {
            return otherwise;
        }
    }
}
