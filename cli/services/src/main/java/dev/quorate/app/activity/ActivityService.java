package dev.quorate.app.activity;

import dev.quorate.ErrorCode;
import dev.quorate.KeyText;
import dev.quorate.Remedy;
import dev.quorate.Text;
import dev.quorate.app.Clusters;
import dev.quorate.app.ProgressListener;
import dev.quorate.app.backup.BackupScope;
import dev.quorate.app.backup.BackupService;
import dev.quorate.app.backup.KeyHistoryService;
import dev.quorate.app.backup.Repositories;
import dev.quorate.app.backup.TrustedHistory;
import dev.quorate.app.cluster.OperationService;
import dev.quorate.app.kube.KubeDeletionService;
import dev.quorate.app.restore.RestoreService;
import dev.quorate.app.revert.RevertService;
import dev.quorate.app.status.FactReader;
import dev.quorate.app.status.LiveStatus;
import dev.quorate.backup.encryption.AgeIdentities;
import dev.quorate.backup.inspect.ChangeSelection;
import dev.quorate.backup.inspect.KeyScope;
import dev.quorate.manager.release.Machine;

import org.jspecify.annotations.Nullable;

import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Function;

/// Answers queries about the history of clusters. Only the plans wait for the backup store; all
/// other methods read local files. An unknown cluster causes an `OperatorException`.
///
/// The service is thread-safe. Use one instance per process, because it caches key sizes.
public final class ActivityService {
    private static final int BUCKETS_MAX = 2000;

    private final Clusters clusters;
    private final Repositories repositories;
    private final OperationService operations;
    private final InstantSource clock;
    private final Function<BackupScope, RestoreService> restores;
    private final Function<BackupScope, BackupService> backups;
    private final Function<TrustedHistory, KeyHistoryService> histories;
    private final Function<TrustedHistory, KubeDeletionService> deletions;
    private final Function<TrustedHistory, RevertService> reverts;
    private final AgeIdentities identities;
    private final Map<String, KeyAnalyzer> analyzers = new ConcurrentHashMap<>();
    private final RequestBudget budget;

    /// @param identities decrypt backups for key sizes and deleted prefixes
    /// @param budget limits the analysis of key sizes, which outlasts its request
    public ActivityService(
            Clusters clusters,
            Repositories repositories,
            OperationService operations,
            InstantSource clock,
            Function<BackupScope, RestoreService> restores,
            Function<BackupScope, BackupService> backups,
            Function<TrustedHistory, KeyHistoryService> histories,
            Function<TrustedHistory, KubeDeletionService> deletions,
            Function<TrustedHistory, RevertService> reverts,
            AgeIdentities identities,
            RequestBudget budget) {
        this.restores = restores;
        this.backups = backups;
        this.histories = histories;
        this.deletions = deletions;
        this.reverts = reverts;
        this.clusters = clusters;
        this.repositories = repositories;
        this.operations = operations;
        this.clock = clock;
        this.identities = identities;
        this.budget = budget;
    }

    /// Adds what a command needs to read the backups of a cluster on the daemon's machine.
    public Remedy withKey(String cluster, Remedy command) throws IOException {
        try (var opened = clusters.open(cluster)) {
            return Machine.current()
                    .remedies()
                    .withKey(RestoreAdvisor.neededKey(opened, identities))
                    .render(command);
        }
    }

    /// Returns the writes and the database size of a time range. The last 31 days are known.
    ///
    /// @param bucketsMax limits the number of buckets, which are at least a minute long
    public ActivitySeries series(String cluster, Instant from, Instant to, int bucketsMax)
            throws IOException {
        try (var opened = clusters.open(cluster)) {
            return ActivitySeries.read(
                    MinuteFile.of(opened.state()),
                    from,
                    to,
                    Math.clamp(bucketsMax, 2, BUCKETS_MAX));
        }
    }

    /// Returns each member's latencies, elections and failed proposals for the buckets of a
    /// [#series].
    public List<MemberSeries> members(String cluster, ActivitySeries axis) throws IOException {
        try (var opened = clusters.open(cluster)) {
            return MemberSeries.read(MemberMinutes.of(opened.state()), axis);
        }
    }

    /// Returns the conditions that needed attention in a time range.
    public List<ConditionPeriod> conditions(String cluster, Instant from, Instant to)
            throws IOException {
        try (var opened = clusters.open(cluster)) {
            return ConditionPeriod.read(opened.state(), from, to, clock.instant());
        }
    }

    /// Returns the operations, events and incidents that the state still has.
    public HistoryReport history(@Nullable String cluster) throws IOException {
        try (var opened = clusters.open(cluster)) {
            Instant now = clock.instant();
            List<ConditionPeriod> periods =
                    ConditionPeriod.read(opened.state(), Instant.EPOCH, now, now);
            boolean archives = opened.spec().backup().archive().isPresent();
            return new HistoryReport(
                    operations.history(opened), IncidentPeriod.of(periods, archives, now));
        }
    }

    /// Returns the first observed minute of the last day or, after a longer outage, of the last
    /// month.
    public Optional<Instant> observedSince(String cluster) throws IOException {
        try (var opened = clusters.open(cluster)) {
            long now = MinuteFile.number(clock.instant());
            for (Duration period : List.of(Duration.ofDays(1), MinuteRing.RETENTION)) {
                List<MinuteFile.Minute> minutes =
                        MinuteFile.of(opened.state()).read(now - period.toMinutes(), now);
                if (!minutes.isEmpty()) {
                    return Optional.of(minutes.getFirst().start());
                }
            }
            return Optional.empty();
        }
    }

    /// Returns the snapshot results of the last 30 days, oldest first.
    public List<BackupDay> backupDays(String cluster) throws IOException {
        try (var opened = clusters.open(cluster)) {
            return BackupResults.read(opened.state()).daysUntil(clock.instant());
        }
    }

    public BackupTimeline timeline(String cluster) throws IOException {
        try (var opened = clusters.open(cluster)) {
            var drills = BackupResults.read(opened.state()).drills();
            return BackupTimeline.of(FactReader.backups(opened), drills);
        }
    }

    /// Returns what is known now, and starts analyzing the newest snapshot if that has not been
    /// done.
    public KeyUsage keys(LiveStatus.Entry cluster) throws IOException {
        try (var opened = clusters.open(cluster.name())) {
            return analyzers
                    .computeIfAbsent(
                            opened.record().uid(),
                            _ -> new KeyAnalyzer(repositories, backups, clock, identities, budget))
                    .usage(opened.state(), FactReader.backups(opened), cluster);
        }
    }

    /// Plans a restore of a point in time. This reads the backup store, so do not poll it.
    public RestoreAdvice planAt(String cluster, Instant time)
            throws IOException, InterruptedException {
        return plan(cluster, planner -> planner.at(time));
    }

    /// Plans how to undo the highest spike of deletes in a time range, such as one bucket of a
    /// [#series]. This reads the backup store, so do not poll it.
    ///
    /// @param to exclusive
    public RestoreAdvice planBeforeDeletions(String cluster, Instant from, Instant to)
            throws IOException, InterruptedException {
        return plan(cluster, planner -> planner.beforeDeletions(from, to));
    }

    /// Plans how to undo the highest spike of puts in a time range. This reads the backup store, so
    /// do not poll it.
    ///
    /// @param to exclusive
    public RestoreAdvice planBeforePuts(String cluster, Instant from, Instant to)
            throws IOException, InterruptedException {
        return plan(cluster, planner -> planner.beforePuts(from, to));
    }

    /// Gives the command that reverts the changes under a prefix between two times, with its
    /// counts. This reads the backup store, so do not poll it.
    ///
    /// @param prefix with the escapes of `--prefix`
    public RestoreAdvice planRevert(String cluster, Instant since, Instant until, String prefix)
            throws IOException, InterruptedException {
        if (!since.isBefore(until)) {
            throw ErrorCode.USAGE.error(
                    "since (%s) must be before until (%s)"
                            .formatted(Text.exactTime(since), Text.exactTime(until)),
                    Remedy.NONE);
        }
        ChangeSelection selection = ChangeSelection.of(parsePrefix(prefix));
        return plan(cluster, planner -> planner.revert(selection, since, until));
    }

    private static KeyScope parsePrefix(String text) {
        try {
            return new KeyScope.Prefix(KeyText.parse(text));
        } catch (IllegalArgumentException malformed) {
            throw ErrorCode.USAGE.error(String.valueOf(malformed.getMessage()), Remedy.NONE);
        }
    }

    private interface Planning {
        RestoreAdvice with(RestoreAdvisor planner) throws IOException, InterruptedException;
    }

    private RestoreAdvice plan(String cluster, Planning planning)
            throws IOException, InterruptedException {
        try (var scope = repositories.openConfigured(cluster)) {
            return planning.with(advisor(scope.withIdentities(identities)));
        }
    }

    private RestoreAdvisor advisor(BackupScope.Writable scope) throws IOException {
        var history = TrustedHistory.open(scope, scope.owner().clock(), ProgressListener.NONE);
        return new RestoreAdvisor(
                scope.owner(),
                scope.identities(),
                history,
                restores.apply(scope),
                histories.apply(history),
                deletions.apply(history),
                reverts.apply(history));
    }
}
