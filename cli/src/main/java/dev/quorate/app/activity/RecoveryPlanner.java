package dev.quorate.app.activity;

import dev.quorate.Text;
import dev.quorate.app.AppContext;
import dev.quorate.app.ProgressListener;
import dev.quorate.app.activity.MinuteFile.Minute;
import dev.quorate.app.activity.RecoveryPlan.Command;
import dev.quorate.app.backup.BackupScope;
import dev.quorate.app.backup.DeletionBurst;
import dev.quorate.app.backup.KeyHistoryService;
import dev.quorate.app.backup.Revisions;
import dev.quorate.app.restore.RestorePreview;
import dev.quorate.app.restore.RestoreService;
import dev.quorate.backup.format.LineageId;
import dev.quorate.backup.inspect.HistoryQuery;
import dev.quorate.backup.inspect.KeyScope;
import dev.quorate.backup.inspect.MassDeletionDetector;
import dev.quorate.manager.control.Cluster;
import dev.quorate.restore.plan.RestoreTarget;
import dev.quorate.restore.plan.TrustedSigners;

import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;

/// Builds one [RecoveryPlan] from the backup store, without downloading a snapshot.
final class RecoveryPlanner {
    /// The default of `backup find`.
    private static final Duration QUIET_PERIOD = Duration.ofSeconds(10);

    private static final int BURSTS_MAX = 5;

    /// Limits how much of the archive one request reads on each side of a spike.
    private static final int SPIKE_MINUTES_MAX = 30;

    private final AppContext app;
    private final BackupScope scope;
    private final Cluster cluster;
    private final String identity;
    private final List<Command> commands = new ArrayList<>();
    private final List<String> notes = new ArrayList<>();
    private List<DeletionBurst> deletions = List.of();

    RecoveryPlanner(AppContext app, BackupScope scope) throws IOException {
        this.app = app;
        this.scope = scope;
        this.cluster = scope.cluster().orElseThrow();
        this.identity = cluster.spec().backup().recipients().isEmpty() ? "" : " --identity FILE";
    }

    RecoveryPlan at(Instant time) throws IOException, InterruptedException {
        return plan(new RestoreTarget.Time(time, Text.time(time)));
    }

    RecoveryPlan beforeDeletions(Instant from, Instant to)
            throws IOException, InterruptedException {
        var file = MinuteFile.of(cluster.state());
        var peak =
                file.read(MinuteFile.number(from), MinuteFile.number(to.minusNanos(1))).stream()
                        .filter(minute -> minute.deletes() > 0)
                        .max(Comparator.comparingLong(Minute::deletes));
        if (peak.isEmpty()) {
            notes.add("No deletions were recorded in this interval.");
            return at(from);
        }
        var spike = peak.get();
        var around =
                file
                        .read(
                                spike.number() - SPIKE_MINUTES_MAX,
                                spike.number() + SPIKE_MINUTES_MAX)
                        .stream()
                        .filter(minute -> minute.lineage().equals(spike.lineage()))
                        .toList();
        var first = edge(around.reversed(), spike);
        if (!identity.isEmpty() && !scope.identities().any()) {
            notes.add(
                    "The archive is encrypted and the daemon has no identity, so the deleted keys"
                            + " cannot be shown. The plan is for a revision shortly before the"
                            + " deletions.");
        } else {
            search(spike, first.firstRevision(), edge(around, spike).lastRevision());
        }
        if (spike.late() > 0) {
            notes.add(
                    "The archiver caught up on changes in this minute, so the keys may have been"
                            + " deleted earlier.");
        }
        long revision = first.firstRevision() - 1;
        if (deletions.isEmpty()) {
            commands.add(
                    new Command(
                            "Find the deleted keys and the command that restores them",
                            "quorate backup find -c %s --deleted '' --from-revision %d%s"
                                    .formatted(scope.name(), first.firstRevision(), identity)));
        } else {
            revision = deletions.getFirst().revisionBefore();
            // Keys that survived may have changed since. Without the option, they would be
            // conflicts.
            commands.add(
                    new Command(
                            "Restore the deleted keys into the running cluster; existing keys are"
                                    + " not changed",
                            deletions.getFirst().restoreKeys() + " --on-conflict skip"));
        }
        return plan(
                new RestoreTarget.Revision(
                        Math.max(1, revision), Optional.of(new LineageId(spike.lineage()))));
    }

    /// Follows a spike in the order of the list, and returns the first minute that is clearly
    /// quieter. That minute is included because a burst may have only a few deletions in it.
    private static Minute edge(List<Minute> minutes, Minute spike) {
        var onward =
                minutes.stream().dropWhile(minute -> minute.number() != spike.number()).toList();
        var edge = spike;
        for (var next : onward) {
            if (edge.deletes() * 10 <= spike.deletes()
                    || Math.abs(next.number() - edge.number()) > 1) {
                break;
            }
            edge = next.deletes() > 0 ? next : edge;
        }
        return edge;
    }

    private void search(Minute spike, long first, long last)
            throws IOException, InterruptedException {
        var query = HistoryQuery.of(KeyScope.all()).revisions(first, last);
        var found =
                new KeyHistoryService(scope)
                        .findDeletions(
                                query,
                                new MassDeletionDetector(QUIET_PERIOD, 1, 1000),
                                identity,
                                ProgressListener.NONE);
        deletions =
                found.items().stream()
                        .filter(burst ->
                                burst.lineage().equals(spike.lineage())
                                        && burst.firstRevision() <= spike.lastRevision()
                                        && burst.lastRevision() >= spike.firstRevision())
                        .sorted(Comparator.comparingLong(DeletionBurst::keys).reversed())
                        .limit(BURSTS_MAX)
                        .toList();
        for (var gap : found.gaps()) {
            notes.add(
                    "Cannot search %s: %s."
                            .formatted(
                                    Revisions.text(gap.firstRevision(), gap.lastRevision()),
                                    String.join("; ", gap.reasons())));
        }
        if (found.newest()
                .filter(end ->
                        end.lineage().text().equals(spike.lineage())
                                && end.last() < spike.lastRevision())
                .isPresent()) {
            notes.add("The latest changes are not archived yet and were not searched.");
        }
    }

    private RecoveryPlan plan(RestoreTarget target) throws IOException, InterruptedException {
        var service =
                new RestoreService(
                        app, scope, new TrustedSigners.Known(scope.trustedKey().orElseThrow()));
        return switch (service.outline(target)) {
            case RestorePreview.Unreachable unreachable -> {
                unreachable
                        .nearest()
                        .before()
                        .ifPresent(point ->
                                addPlanCommand(
                                        "Plan a restore of the nearest earlier point", point));
                unreachable
                        .nearest()
                        .after()
                        .ifPresent(point ->
                                addPlanCommand("Plan a restore of the nearest later point", point));
                yield new RecoveryPlan(
                        Optional.empty(),
                        Optional.of(unreachable.problem()),
                        deletions,
                        commands,
                        notes);
            }
            case RestorePreview.Reachable preview -> {
                var point = preview.nearest().before().orElseThrow();
                if (cluster.spec().onServers()) {
                    addPlanCommand("Plan a restore of the whole cluster", point);
                } else {
                    commands.add(
                            new Command(
                                    "Restore the whole cluster as a new cluster on this machine",
                                    command("run", point)
                                            + " --as %s --local %d"
                                                    .formatted(
                                                            service.freeName(),
                                                            cluster.spec()
                                                                    .membersForNewCluster())));
                }
                notes.addAll(preview.plan().point().warnings());
                yield new RecoveryPlan(
                        Optional.of(
                                new RecoveryPlan.Point(
                                        point.lineage(),
                                        point.revision(),
                                        point.time(),
                                        preview.base().id(),
                                        preview.bytes(),
                                        preview.estimateSeconds(),
                                        !preview.estimate().firstGuess(),
                                        preview.lost().text())),
                        Optional.empty(),
                        deletions,
                        commands,
                        notes);
            }
        };
    }

    private void addPlanCommand(String description, RestorePreview.Point point) {
        commands.add(new Command(description, command("plan", point)));
    }

    private String command(String verb, RestorePreview.Point point) {
        return "quorate restore %s -c %s --to-revision %s@%d%s"
                .formatted(verb, scope.name(), point.lineage(), point.revision(), identity);
    }
}
