package dev.quorate.app.activity;

import static dev.quorate.app.ProgressListener.NONE;

import dev.quorate.ErrorCode;
import dev.quorate.NeededKey;
import dev.quorate.OperatorException;
import dev.quorate.Problem;
import dev.quorate.Remedy;
import dev.quorate.Subcommand;
import dev.quorate.Text;
import dev.quorate.app.activity.MinuteFile.Minute;
import dev.quorate.app.activity.RestoreAdvice.Command;
import dev.quorate.app.backup.DeletionBurst;
import dev.quorate.app.backup.KeyHistoryService;
import dev.quorate.app.backup.TrustedHistory;
import dev.quorate.app.kube.KubeDeletionService;
import dev.quorate.app.restore.RestorePreview;
import dev.quorate.app.restore.RestoreService;
import dev.quorate.app.restore.UnreachableTarget;
import dev.quorate.app.status.model.DaemonRecipients;
import dev.quorate.backup.encryption.AgeIdentities;
import dev.quorate.backup.inspect.HistoryQuery;
import dev.quorate.backup.inspect.KeyScope;
import dev.quorate.backup.inspect.MassDeletionDetector;
import dev.quorate.backup.kubernetes.ObjectDecoder;
import dev.quorate.manager.control.Cluster;
import dev.quorate.manager.release.Machine;
import dev.quorate.restore.plan.RestoreTarget;

import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;

/// Builds one [RestoreAdvice] from the backup store, without downloading a snapshot.
final class RestoreAdvisor {
    /// The default of `backup log --deleted`.
    private static final Duration QUIET_PERIOD = Duration.ofSeconds(10);

    private static final int BURSTS_MAX = 10;
    private static final int BASELINE_MINUTES = 5;

    /// The longest pause within an incident. Kubernetes deletes pods after a grace period of 30s.
    private static final Duration INCIDENT_PAUSE = Duration.ofSeconds(40);

    /// Limits how much of the archive one request reads on each side of a spike.
    private static final int SPIKE_MINUTES_MAX = 30;

    private final RestoreService service;
    private final KeyHistoryService history;
    private final KubeDeletionService kubeDeletions;
    private final TrustedHistory stored;
    private final boolean hasIdentity;
    private final Cluster cluster;
    private final boolean encrypted;
    private final NeededKey key;
    private final List<Command> commands = new ArrayList<>();
    private final List<String> notes = new ArrayList<>();
    private List<DeletionBurst> deletions = List.of();
    private Optional<KubeDeletionService.Incidents> kubernetes = Optional.empty();

    RestoreAdvisor(
            Cluster cluster,
            AgeIdentities identities,
            TrustedHistory stored,
            RestoreService service,
            KeyHistoryService history,
            KubeDeletionService kubeDeletions)
            throws IOException {
        this.service = service;
        this.stored = stored;
        this.hasIdentity = identities.any();
        this.history = history;
        this.kubeDeletions = kubeDeletions;
        this.cluster = cluster;
        this.encrypted = !cluster.recipients().isEmpty();
        this.key =
                DaemonRecipients.of(identities)
                        .adviceFor(
                                cluster.recipients(),
                                cluster.state().hasRecoveryKit(),
                                Machine.current().place());
    }

    RestoreAdvice at(Instant time) throws IOException, InterruptedException {
        try {
            return plan(new RestoreTarget.Time(time, Text.time(time)));
        } catch (OperatorException failed) {
            return withoutIdentity(
                    failed,
                    Subcommand.RESTORE_PLAN.on(cluster.name()).with("--to-time", Text.time(time)));
        }
    }

    /// Gives the command that plans the restore with the operator's identity, if the daemon has
    /// none that fits.
    ///
    /// @throws OperatorException `failed`, if it has another cause
    private RestoreAdvice withoutIdentity(OperatorException failed, Remedy plan)
            throws IOException {
        if (failed.code() != ErrorCode.IDENTITY_NEEDED
                && failed.code() != ErrorCode.WRONG_IDENTITY) {
            throw failed;
        }
        notes.add(
                "The daemon has no identity for these backups, so only the command can plan this"
                        + " restore.");
        List<String> missing = NeededKey.ofOperator(cluster.state().hasRecoveryKit()).option();
        commands.add(new Command("Plan a restore of the whole cluster", plan.withAll(missing)));
        return new RestoreAdvice(Optional.empty(), Optional.empty(), deletions, commands, notes);
    }

    RestoreAdvice beforeDeletions(Instant from, Instant to)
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
        long at = spike.number();
        var around = file.read(at - SPIKE_MINUTES_MAX, at + SPIKE_MINUTES_MAX);
        var first = edge(around.reversed(), spike);
        if (encrypted && !hasIdentity) {
            notes.add(
                    "The archive is encrypted and the daemon has no identity, so the deleted keys"
                            + " cannot be shown. The plan is for a revision shortly before the"
                            + " deletions.");
        } else {
            var baseline = file.read(first.number() - BASELINE_MINUTES, first.number() - 1);
            var last = edge(around, spike);
            deletions = search(spike, baseline, first, last);
            if (deletions.stream().anyMatch(DeletionBurst::overlapsKubernetes)) {
                kubernetes = searchKubernetes(baseline, first, last);
            }
        }
        if (spike.late() > 0) {
            notes.add(
                    "The archiver caught up on changes in this minute, so the keys may have been"
                            + " deleted earlier.");
        }
        var earliest = deletions.stream().mapToLong(DeletionBurst::revisionBefore).min();
        long revision = earliest.orElse(first.firstRevision() - 1);
        int omitted = deletions.size() - BURSTS_MAX;
        deletions = deletions.stream().limit(BURSTS_MAX).toList();
        // `restore keys` refuses Kubernetes objects.
        deletions.stream()
                .filter(burst -> kubernetes.isEmpty() || !burst.overlapsKubernetes())
                .forEach(this::addKeysCommand);
        if (kubernetes.isPresent()) {
            revision = Math.min(revision, addKubeCommands(kubernetes.get(), first));
        }
        if (omitted > 0) {
            notes.add(Text.count(omitted, "smaller burst") + " of deletions not shown.");
        }
        if (deletions.isEmpty() || omitted > 0) {
            commands.add(
                    command(
                            "Find the deleted keys and the command that restores them",
                            Subcommand.BACKUP_LOG
                                    .on(cluster.name())
                                    .with("--deleted", "", "--from-revision", revision + 1)));
        }
        long target = Math.max(1, revision);
        try {
            return plan(new RestoreTarget.Revision(target, spike.lineage()));
        } catch (OperatorException failed) {
            return withoutIdentity(
                    failed,
                    Subcommand.RESTORE_PLAN
                            .on(cluster.name())
                            .with("--to-revision", "%s@%d".formatted(spike.lineage(), target)));
        }
    }

    /// Starts before the first deletion, because a namespace becomes terminating before that.
    private Optional<KubeDeletionService.Incidents> searchKubernetes(
            List<Minute> baseline, Minute from, Minute to)
            throws IOException, InterruptedException {
        var start =
                baseline.stream()
                        .filter(each -> each.lineage().equals(from.lineage()))
                        .findFirst()
                        .orElse(from);
        var query =
                HistoryQuery.of(KeyScope.all()).revisions(start.firstRevision(), to.lastRevision());
        return Optional.of(kubeDeletions.find(query, ObjectDecoder.DEFAULT, List.of(), NONE))
                .filter(KubeDeletionService.Incidents::kubernetes);
    }

    /// Returns the revision before the earliest incident.
    private long addKubeCommands(KubeDeletionService.Incidents found, Minute first) {
        found.warnings().stream()
                .limit(BURSTS_MAX)
                .forEach(warning -> notes.add("The search " + warning + "."));
        var incidents =
                found.items().stream()
                        .filter(incident ->
                                first.isOf(incident.lineage())
                                        && MinuteFile.number(incident.time()) >= first.number() - 1)
                        .sorted(Comparator.comparingInt(incident -> -incident.objects().size()))
                        .toList();
        commands.addAll(
                0,
                incidents.stream()
                        .limit(BURSTS_MAX)
                        .map(incident ->
                                command(
                                        "Re-create %s (%s) through the Kubernetes API server"
                                                .formatted(
                                                        incident.summary(),
                                                        Text.count(
                                                                incident.objects().size(),
                                                                "object")),
                                        incident.restore()))
                        .toList());
        if (incidents.stream()
                .flatMap(each -> each.objects().stream())
                .anyMatch(key -> key.resource().equals("secrets"))) {
            notes.add(
                    "If Kubernetes encrypts Secrets at rest, add --recovery-kit FILE, --identity"
                            + " FILE with the escrow's identity, or --encryption-config FILE.");
        }
        if (incidents.isEmpty() || incidents.size() > BURSTS_MAX) {
            commands.add(
                    command(
                            "List the deleted Kubernetes objects, without routine deletions",
                            Subcommand.KUBE_DELETED.on(cluster.name())));
        }
        return incidents.stream()
                .mapToLong(KubeDeletionService.Incident::revisionBefore)
                .min()
                .orElse(Long.MAX_VALUE);
    }

    private void addKeysCommand(DeletionBurst burst) {
        var keys = burst.prefix().isEmpty() ? "the whole keyspace" : burst.prefix();
        if (burst.prefix().isEmpty()) {
            notes.add("The keys have no common prefix, so one command covers the whole keyspace.");
        }
        var first =
                "Restore all missing keys in %s into the running cluster, except keys that had a"
                    + " lease. This includes keys that have since been deleted on purpose. Existing"
                    + " keys are not changed";
        var description = (commands.isEmpty() ? first : "Do the same for %s").formatted(keys);
        // Keys that survived may have changed since. Without the option, they would be conflicts.
        commands.add(command(description, burst.restoreKeys().with("--on-conflict", "skip")));
    }

    /// Follows a spike in the order of the list, and returns the first minute that is close to the
    /// steady rate. That minute is included because a burst may have only a few deletions in it.
    static Minute edge(List<Minute> minutes, Minute spike) {
        long steady = steadyRate(minutes);
        long limit = steady + (spike.deletes() - steady) / 10;
        var edge = spike;
        for (var next : minutes.stream().dropWhile(m -> m.number() != spike.number()).toList()) {
            boolean open = edge.number() == spike.number() || edge.deletes() > limit;
            boolean adjacent = Math.abs(next.number() - edge.number()) == 1;
            edge = open && adjacent && counts(next, spike) ? next : edge;
        }
        return edge;
    }

    /// Returns the median of the deletions per minute.
    static long steadyRate(List<Minute> minutes) {
        var sorted = minutes.stream().map(Minute::deletes).sorted().toList();
        return sorted.get((sorted.size() - 1) / 2);
    }

    private static boolean counts(Minute minute, Minute spike) {
        return minute.deletes() > 0 && minute.lineage().equals(spike.lineage());
    }

    /// Returns the largest burst in the spike, the bursts that lead up to it without a long pause,
    /// and the later bursts, largest first.
    static List<DeletionBurst> incident(List<DeletionBurst> chronological, Minute spike) {
        var bySize = Comparator.comparingLong(DeletionBurst::keys);
        var bursts = new ArrayList<>(chronological);
        bursts.removeIf(burst -> !spike.isOf(burst.lineage()));
        var start =
                bursts.stream()
                        .filter(burst -> burst.firstRevision() <= spike.lastRevision())
                        .filter(burst -> burst.lastRevision() >= spike.firstRevision())
                        .max(bySize)
                        .map(DeletionBurst::from)
                        .orElse(Instant.MAX);
        var incident = new ArrayList<DeletionBurst>();
        for (var burst : bursts.reversed()) {
            if (!burst.until().plus(INCIDENT_PAUSE).isBefore(start)) {
                incident.addFirst(burst);
                start = burst.from().isBefore(start) ? burst.from() : start;
            }
        }
        return incident.stream().sorted(bySize.reversed()).toList();
    }

    private List<DeletionBurst> search(Minute spike, List<Minute> baseline, Minute from, Minute to)
            throws IOException, InterruptedException {
        var ends = baseline.stream().map(each -> counts(each, spike) ? each.lastRevision() : 0);
        var first = baseline.stream().filter(each -> counts(each, spike)).findFirst().orElse(from);
        var all = HistoryQuery.of(KeyScope.all());
        var query = all.revisions(first.firstRevision(), to.lastRevision());
        var detector = new MassDeletionDetector(QUIET_PERIOD, 1, 10_000, ends.toList());
        var found = history.findDeletions(query, detector, List.of(), NONE);
        var incident = incident(found.items(), spike);
        if (incident.isEmpty()) {
            notes.add("No deletions stand out from the steady rate. They may have begun earlier.");
        }
        for (var gap : found.gaps()) {
            notes.add(
                    "Cannot search %s: %s."
                            .formatted(gap.revisions().text(), String.join("; ", gap.reasons())));
        }
        if (found.newest()
                .filter(end -> spike.isOf(end.lineage()) && end.last() < spike.lastRevision())
                .isPresent()) {
            notes.add("The latest changes are not archived yet and were not searched.");
        }
        return incident;
    }

    private RestoreAdvice plan(RestoreTarget target) throws IOException, InterruptedException {
        return switch (service.outline(stored, target)) {
            case UnreachableTarget unreachable -> {
                var nearest = unreachable.nearest();
                boolean ambiguous = unreachable.reason() == ErrorCode.TIME_AMBIGUOUS;
                String earlier = ambiguous ? "first candidate" : "nearest earlier point";
                String later = ambiguous ? "last candidate" : "nearest later point";
                nearest.before().ifPresent(point -> addPlanCommand(earlier, revision(point)));
                nearest.after().ifPresent(point -> addPlanCommand(later, revision(point)));
                yield new RestoreAdvice(
                        Optional.empty(),
                        Optional.of(new Problem(unreachable.problem())),
                        deletions,
                        commands,
                        notes);
            }
            case RestoreService.Plan plan -> {
                RestorePreview preview = plan.preview();
                var point = preview.nearest().before().orElseThrow();
                // Users and roles can change within a revision, so a revision cannot replace a
                // time.
                List<String> option =
                        target instanceof RestoreTarget.Time
                                ? List.of("--to-time", Text.exactTime(target.time()))
                                : revision(point);
                if (cluster.spec().onServers()) {
                    addPlanCommand("whole cluster", option);
                } else {
                    int members = cluster.spec().membersForNewCluster();

                    var text = "Restore the whole cluster as a new cluster on this machine";
                    commands.add(
                            command(
                                    text,
                                    Subcommand.RESTORE_RUN
                                            .on(cluster.name())
                                            .withAll(option)
                                            .with("--as", service.freeName(), "--local", members)));
                }

                notes.addAll(plan.point().warnings());
                notes.addAll(plan.point().users().notes());
                yield new RestoreAdvice(
                        Optional.of(
                                new RestoreAdvice.Point(
                                        point.lineage(),
                                        point.revision(),
                                        point.time(),
                                        preview.base().id(),
                                        preview.bytes(),
                                        preview.estimateSeconds(),
                                        !preview.estimate().firstGuess(),
                                        preview.lost().text(),
                                        preview.explanation())),
                        Optional.empty(),
                        deletions,
                        commands,
                        notes);
            }
        };
    }

    private void addPlanCommand(String target, List<String> option) {
        commands.add(
                command(
                        "Plan a restore of the " + target,
                        Subcommand.RESTORE_PLAN.on(cluster.name()).withAll(option)));
    }

    private static List<String> revision(RestorePreview.Point point) {
        return List.of("--to-revision", point.lineage() + "@" + point.revision());
    }

    private Command command(String description, Remedy remedy) {
        return new Command(description, Machine.current().remedies().withKey(key).render(remedy));
    }
}
