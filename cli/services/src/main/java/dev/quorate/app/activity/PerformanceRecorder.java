package dev.quorate.app.activity;

import dev.quorate.OperatorException;
import dev.quorate.Problem;
import dev.quorate.app.activity.SlowdownDetector.Subject;
import dev.quorate.app.status.model.MemberFigures;
import dev.quorate.app.status.model.Performance;
import dev.quorate.app.status.model.PerformanceReport;
import dev.quorate.app.status.model.Slowdown;
import dev.quorate.manager.control.Cluster;
import dev.quorate.manager.observe.ClusterView;
import dev.quorate.manager.observe.MemberView;
import dev.quorate.manager.plan.model.RemediationState.Suspensions;
import dev.quorate.manager.state.LockManager;
import dev.quorate.manager.state.StateStore;
import dev.quorate.manager.state.directory.StoredClusterState;

import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/// Reads the members' metrics once a minute, records their figures, and stores a
/// [PerformanceReport] for the status.
///
/// A minute in which Quorate ran an operation, and the minute after it, are charted but not
/// compared with thresholds. Errors only leave minutes unknown.
public final class PerformanceRecorder {
    /// How often to call [#record].
    public static final Duration INTERVAL = Duration.ofSeconds(5);

    private static final Logger LOG = LoggerFactory.getLogger(PerformanceRecorder.class);

    /// The clusters of a daemon are read at different seconds of the minute.
    private static final int SPREAD_SECONDS = 20;

    private static final int FORECAST_MINUTES = 10;

    private final StoredClusterState state;
    private final Opener opener;
    private final InstantSource clock;
    private final MemberMinutes files;
    private final SlowdownDetector detector;
    private Optional<Performance.Growth> growth;
    private Optional<MetricsRound> previous = Optional.empty();
    private Optional<Long> quotaBytes;
    private long minute;
    private long forecastMinute;
    private long operationMinute;
    private String journalStamp = "";

    /// Opens the cluster with its current credentials.
    public interface Opener {
        Cluster open() throws IOException;
    }

    public PerformanceRecorder(StoredClusterState state, Opener opener, InstantSource clock) {
        this.state = state;
        this.opener = opener;
        this.clock = clock;
        this.files = MemberMinutes.of(state);
        this.minute = minuteAt(clock.instant());
        Optional<PerformanceReport> last = Optional.empty();
        try {
            last = PerformanceReport.current(state, clock.instant());
        } catch (IOException | OperatorException e) {
            LOG.debug("cannot read the performance of {}", state.name(), e);
        }
        this.detector =
                new SlowdownDetector(last.map(PerformanceReport::slowdowns).orElse(List.of()));
        this.quotaBytes = last.flatMap(report -> report.performance().quotaBytes());
        this.growth = last.flatMap(report -> report.performance().growth());
    }

    private long minuteAt(Instant time) {
        return MinuteFile.number(
                time.minusSeconds(Math.floorMod(state.name().hashCode(), SPREAD_SECONDS)));
    }

    /// Measures the last minute if a new one has begun. Only one thread at a time may call this.
    ///
    /// @param probe the last probe of the members
    public void record(Optional<ClusterView> probe) throws InterruptedException {
        Instant now = clock.instant();
        if (probe.isEmpty() || minuteAt(now) == minute) {
            return;
        }
        Optional<MetricsRound> earlier = minuteAt(now) == minute + 1 ? previous : Optional.empty();
        minute = minuteAt(now);
        previous = Optional.empty();
        try (Cluster cluster = opener.open()) {
            MetricsRound round = MetricsRound.read(cluster.etcd(), probe.get());
            previous = Optional.of(round);
            quotaBytes = round.quotaBytes().or(() -> quotaBytes);
            noteOperations();
            Map<Subject, Double> values = Map.of();
            if (earlier.isPresent()) {
                for (Map.Entry<String, MemberFigures> each :
                        round.figuresSince(earlier.get()).entrySet()) {
                    files.write(each.getKey(), minute - 1, each.getValue());
                }
                values = outsideMaintenance(round.valuesSince(earlier.get()), now);
            }
            if (round.view().membership().isPresent()) {
                detector.retain(round.names());
            }
            List<Slowdown> slowdowns = detector.update(values, now);
            if (Math.abs(minute - forecastMinute) >= FORECAST_MINUTES) {
                forecastMinute = minute;
                growth = forecast(now);
                files.prune(round.names(), now);
            }
            var performance = new Performance(now, members(round), quotaBytes, growth);
            PerformanceReport.file(state)
                    .write(
                            new PerformanceReport(PerformanceReport.FORMAT, performance, slowdowns),
                            StateStore.Durability.NONE);
        } catch (IOException | UncheckedIOException | OperatorException e) {
            LOG.debug("cannot record the performance of {}", state.name(), e);
        }
    }

    /// Marks the current minute if an operation has run in it. The journal shows an operation that
    /// fits between two rounds, and the lock shows a long step.
    private void noteOperations() throws IOException {
        String stamp = state.journal().stamp();
        if (!stamp.equals(journalStamp)
                || state.locks().holder(LockManager.Role.OPERATION).isPresent()) {
            operationMinute = minute;
        }
        journalStamp = stamp;
    }

    private Map<Subject, Double> outsideMaintenance(Map<Subject, Double> values, Instant now)
            throws IOException {
        if (Math.abs(minute - operationMinute) <= 1) {
            return Map.of();
        }
        Suspensions suspensions = state.suspensions();
        var kept = new LinkedHashMap<>(values);
        kept.keySet()
                .removeIf(subject ->
                        subject.members().stream()
                                .anyMatch(member -> suspensions.inMaintenance(member, now)));
        return kept;
    }

    private Optional<Performance.Growth> forecast(Instant now) throws IOException {
        if (quotaBytes.isEmpty()) {
            return Optional.empty();
        }
        List<MinuteFile.Minute> sizes =
                MinuteFile.of(state).read(minute - QuotaForecast.HISTORY.toMinutes(), minute);
        boolean warned = growth.filter(Performance.Growth::urgent).isPresent();
        var forecast =
                new QuotaForecast(
                        sizes, quotaBytes.get(), PrefixWrites.current(state, now), warned, now);
        Optional<Performance.Growth> found = forecast.growth();
        return found.filter(Performance.Growth::urgent)
                .or(() -> growth.filter(forecast::cannotRefute))
                .or(() -> found);
    }

    private List<Performance.Measured> members(MetricsRound round) throws IOException {
        var members = new ArrayList<Performance.Measured>();
        for (MemberView member : round.view().members()) {
            String name = round.name(member);
            Optional<Problem> problem =
                    Optional.ofNullable(round.problems().get(member.member().id()))
                            .map(Problem::new);
            MemberFigures figures = MemberFigures.UNKNOWN;
            if (problem.isEmpty()) {
                List<MemberMinutes.Row> rows =
                        files.read(name, minute - Performance.PERIOD.toMinutes(), minute - 1);
                figures =
                        MemberFigures.typicalOf(
                                rows.stream().map(MemberMinutes.Row::figures).toList());
            }
            members.add(new Performance.Measured(name, figures, problem));
        }
        members.sort(Comparator.comparing(Performance.Measured::name));
        return members;
    }
}
