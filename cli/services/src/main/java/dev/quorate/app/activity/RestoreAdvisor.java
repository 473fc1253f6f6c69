package dev.quorate.app.activity;

import static dev.quorate.app.ProgressListener.NONE;

import dev.quorate.ErrorCode;
import dev.quorate.NeededKey;
import dev.quorate.OperatorException;
import dev.quorate.Problem;
import dev.quorate.Remedy;
import dev.quorate.RemedyStep;
import dev.quorate.Subcommand;
import dev.quorate.Text;
import dev.quorate.app.activity.MinuteFile.Minute;
import dev.quorate.app.activity.RestoreAdvice.Changes;
import dev.quorate.app.activity.RestoreAdvice.Command;
import dev.quorate.app.backup.DeletionBurst;
import dev.quorate.app.backup.KeyHistoryService;
import dev.quorate.app.backup.TrustedHistory;
import dev.quorate.app.kube.KubeDeletionService;
import dev.quorate.app.restore.RestorePreview;
import dev.quorate.app.restore.RestoreService;
import dev.quorate.app.restore.UnreachableTarget;
import dev.quorate.app.revert.RevertService;
import dev.quorate.app.status.model.DaemonRecipients;
import dev.quorate.backup.encryption.AgeIdentities;
import dev.quorate.backup.format.LineageId;
import dev.quorate.backup.format.RevisionRange;
import dev.quorate.backup.inspect.ChangeSelection;
import dev.quorate.backup.inspect.HistoryQuery;
import dev.quorate.backup.inspect.KeyScope;
import dev.quorate.backup.inspect.MassDeletionDetector;
import dev.quorate.backup.inspect.TimelinePart;
import dev.quorate.backup.kubernetes.ObjectDecoder;
import dev.quorate.manager.control.Cluster;
import dev.quorate.manager.release.Machine;
import dev.quorate.restore.kubernetes.ObjectScope;
import dev.quorate.restore.plan.RestoreTarget;
import dev.quorate.restore.revert.RevertWindow;

import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;

/// Builds one [RestoreAdvice] from the backup store, without downloading a snapshot.
final class RestoreAdvisor {
    /// The default of `backup log --deleted`.
    private static final Duration QUIET_PERIOD = Duration.ofSeconds(10);

    private static final int BURSTS_MAX = 10;

    /// An incident can need a command for each of its objects.
    private static final int COMMANDS_MAX = 1000;

    private static final String PREVIEW =
            "Count the changes by prefix. To revert some, narrow the prefix and remove --dry-run";

    private static final String PREVIEW_OBJECTS =
            "Show the changes to Kubernetes objects and their writers. To revert some, narrow the"
                    + " selection and remove --dry-run";

    private static final String NO_COUNTS =
            "The daemon has no identity for these encrypted backups, so it cannot read the changes."
                    + " The plan of the command shows the counts.";

    /// The longest pause within an incident. Kubernetes deletes pods after a grace period of 30s.
    private static final Duration INCIDENT_PAUSE = Duration.ofSeconds(40);

    private final RestoreService service;
    private final KeyHistoryService history;
    private final KubeDeletionService kubeDeletions;
    private final RevertAdvisor reverts;
    private final TrustedHistory stored;

    private final Cluster cluster;
    private final boolean lacksIdentity;
    private final boolean kubeadm;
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
            KubeDeletionService kubeDeletions,
            RevertService reverts)
            throws IOException {
        this.reverts = new RevertAdvisor(cluster.name(), history, reverts);
        this.service = service;
        this.stored = stored;

        this.history = history;
        this.kubeDeletions = kubeDeletions;
        this.cluster = cluster;
        this.kubeadm = cluster.spec().isKubeadm();
        this.lacksIdentity =
                !cluster.recipients().isEmpty()
                        && !DaemonRecipients.of(identities).canRead(cluster.recipients());
        this.key = neededKey(cluster, identities);
    }

    /// Returns the key that a command needs on the daemon's machine.
    static NeededKey neededKey(Cluster cluster, AgeIdentities identities) throws IOException {
        return DaemonRecipients.of(identities)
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
        if (!needsIdentity(failed)) {
            throw failed;
        }
        notes.add(
                "The daemon has no identity for these backups, so only the command can plan this"
                        + " restore.");
        List<String> missing = NeededKey.ofOperator(cluster.state().hasRecoveryKit()).option();
        commands.add(new Command("Plan a restore of the whole cluster", plan.withAll(missing)));
        return withoutPoint();
    }

    private static boolean needsIdentity(OperatorException failed) {
        return failed.code() == ErrorCode.IDENTITY_NEEDED
                || failed.code() == ErrorCode.WRONG_IDENTITY;
    }

    private RestoreAdvice withoutPoint() {
        return new RestoreAdvice(Optional.empty(), Optional.empty(), deletions, commands, notes);
    }

    RestoreAdvice revert(ChangeSelection selection, Instant since, Instant until)
            throws IOException, InterruptedException {
        try {
            addRevert(selection, new RevertWindow.Times(since, until));
            return withoutPoint();
        } catch (OperatorException refused) {
            throw refused.withRemedy(withKey(refused.remedy()));
        }
    }

    /// Adds the command without counts if only the daemon is unable to read the changes.
    private void addRevert(ChangeSelection selection, RevertWindow window)
            throws IOException, InterruptedException {
        Optional<ObjectScope> objects = knownObjects(selection);
        if (objects.isPresent()) {
            addObjects(objects.get(), window);
            return;
        }
        if (lacksIdentity) {
            addUncounted(selection, window, NO_COUNTS);
            return;
        }
        try {
            addCounted(selection, window);
        } catch (OperatorException refused) {
            Optional<ObjectScope> overlap = ObjectKeys.overlap(selection.keys());
            // The values have shown that an API server wrote the keys.
            if (overlap.isPresent() && runsKubeRevert(refused.remedy())) {
                addObjects(overlap.get(), window);
            } else if (needsIdentity(refused)) {
                addUncounted(selection, window, NO_COUNTS);
            } else if (refused.code() == ErrorCode.TOO_MANY_KEYS) {
                addUncounted(
                        selection,
                        window,
                        "Too many keys have changed for the daemon to count them. The plan of the"
                                + " command shows the counts.");
            } else {
                throw refused;
            }
        }
    }

    /// Returns the Kubernetes objects of a selection, if that is known without the values. Other
    /// programs also use `/registry`, so the key counts only if the values cannot be read.
    private Optional<ObjectScope> knownObjects(ChangeSelection selection) {
        if (kubeadm) {
            return ObjectKeys.overlap(selection.keys());
        }
        return lacksIdentity ? ObjectKeys.scope(selection.keys()) : Optional.empty();
    }

    private static boolean runsKubeRevert(Remedy remedy) {
        return remedy.steps().stream().anyMatch(step -> step.runs(Subcommand.KUBE_REVERT));
    }

    private void addObjects(ObjectScope scope, RevertWindow window) {
        Command preview = command(PREVIEW_OBJECTS, reverts.objects(scope, window));
        if (!commands.contains(preview)) {
            commands.add(preview);
        }
    }

    /// Adds a dry run for all keys in whole minutes, without reading the backups.
    private void addPreview(ChangeSelection all, Minute first, Minute last) {
        RevertWindow window = RevertAdvisor.minutes(first, last, now());
        if (!kubeadm) {
            commands.add(command(PREVIEW, reverts.uncounted(all, window).with("--dry-run")));
        } else if (all.deletionsOnly()) {
            addObjects(ObjectScope.deleted(List.of(), List.of(), List.of()), window);
        } else {
            addObjects(ObjectScope.of(List.of(), List.of()), window);
        }
    }

    private void addUncounted(ChangeSelection selection, RevertWindow window, String reason) {
        notes.add(reason);
        commands.add(
                command(RevertAdvisor.describe(selection), reverts.uncounted(selection, window)));
    }

    private void addCounted(ChangeSelection selection, RevertWindow window)
            throws IOException, InterruptedException {
        Optional<Command> counted = reverts.counted(selection, window);
        if (counted.isEmpty()) {
            notes.add(
                    "There were no changes to %s in this interval."
                            .formatted(selection.keys().text()));
            return;
        }
        Command found = counted.get();
        commands.add(new Command(found.description(), withKey(found.command()), found.changes()));
        if (found.changes().filter(Changes::complete).isEmpty()) {
            notes.add(
                    "The backups end before this interval does, so its latest changes are not"
                            + " counted. The plan of the command includes them.");
        }
    }

    RestoreAdvice beforePuts(Instant from, Instant to) throws IOException, InterruptedException {
        Optional<MinuteSpike> found =
                MinuteSpike.highest(MinuteFile.of(cluster.state()), from, to, Minute::puts);
        if (found.isEmpty()) {
            notes.add("No puts were recorded in this interval.");
            return at(from);
        }
        MinuteSpike spike = found.get();
        noteArchiveDelays(spike);
        if (lacksIdentity) {
            addUnreadable(ChangeSelection.of(KeyScope.all()), spike);
            return planRevision(spike, spike.first().firstRevision() - 1);
        }
        var gaps = new LinkedHashSet<TimelinePart.Missing>();
        List<WriteBurst> bursts = reverts.bursts(spike, gaps::add);
        gaps.forEach(gap -> noteGap(gap.revisions(), gap.reasons()));
        if (bursts.isEmpty()) {
            notes.add(
                    "No writes stand out from the steady rate in the %s of this minute."
                            .formatted(Text.count(spike.peak().puts(), "put")));
            addPreview(ChangeSelection.of(KeyScope.all()), spike.peak(), spike.peak());
        } else {
            notes.add(
                    "The prefix and the revisions are those that stand out from the steady rate."
                            + " They can include good writes, so check the plan of the command.");
        }
        for (WriteBurst burst : bursts) {
            addBurst(burst);
        }

        long first =
                bursts.stream()
                        .mapToLong(burst -> burst.revisions().first())
                        .min()
                        .orElse(spike.peak().firstRevision());
        return planRevision(spike, first - 1);
    }

    /// A refusal of one burst leaves the others and the restore of the whole cluster.
    private void addBurst(WriteBurst burst) throws IOException, InterruptedException {
        RevisionRange range = burst.revisions();
        try {
            addRevert(
                    burst.selection(),
                    new RevertWindow.Revisions(
                            Optional.of(range.lineage()), range.first(), range.last()));
        } catch (OperatorException refused) {
            String keys = burst.selection().keys().text();
            notes.add("No revert of %s: %s.".formatted(keys, refused.problem()));
            Command next = command("Instead of a revert", refused.remedy());
            if (!commands.contains(next)) {
                commands.add(next);
            }
        }
    }

    /// The prefix is unknown, so the command must not write anything as it is printed.
    private void addUnreadable(ChangeSelection all, MinuteSpike spike) {
        notes.add(NO_COUNTS + " The restore plan is for a revision shortly before the spike.");
        addPreview(all, spike.first(), spike.last());
    }

    private Instant now() {
        return stored.clock().instant();
    }

    private void noteArchiveDelays(MinuteSpike spike) {
        if (spike.peak().late() > 0) {
            notes.add(
                    "The archiver caught up on changes in this minute, so they may have been made"
                            + " earlier.");
        }
        // Changes are counted when they arrive, and stored some seconds later.
        long archived = stored.all().log().lastRevision(spike.lineage());
        if (archived < spike.last().lastRevision()) {
            notes.add(
                    "The changes after revision %d are not archived yet, and were not searched. Reload the page to include them."
                            .formatted(archived));
        }
    }

    private void noteGap(RevisionRange revisions, List<String> reasons) {
        notes.add("Cannot search %s: %s.".formatted(revisions.text(), String.join("; ", reasons)));
    }

    RestoreAdvice beforeDeletions(Instant from, Instant to)
            throws IOException, InterruptedException {
        Optional<MinuteSpike> found =
                MinuteSpike.highest(MinuteFile.of(cluster.state()), from, to, Minute::deletes);
        if (found.isEmpty()) {
            notes.add("No deletions were recorded in this interval.");
            return at(from);
        }
        MinuteSpike spike = found.get();
        Minute first = spike.first();
        noteArchiveDelays(spike);
        if (lacksIdentity) {
            addUnreadable(ChangeSelection.deleted(new byte[0]), spike);
        } else {
            deletions = search(spike.peak(), spike.baseline(), first, spike.last());
            if (deletions.stream().anyMatch(DeletionBurst::kubernetes)) {
                kubernetes = searchKubernetes(spike.baseline(), first, spike.last());
            }
        }
        var earliest =
                deletions.stream()
                        .filter(burst -> !burst.routine())
                        .mapToLong(DeletionBurst::revisionBefore)
                        .min();
        long revision = earliest.orElse(first.firstRevision() - 1);
        int omitted = deletions.size() - BURSTS_MAX;
        deletions = deletions.stream().limit(BURSTS_MAX).toList();
        deletions.stream()
                .filter(burst -> kubernetes.isEmpty() || !burst.kubernetes())
                .forEach(this::addUndoCommand);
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
        return planRevision(spike, revision);
    }

    private RestoreAdvice planRevision(MinuteSpike spike, long revision)
            throws IOException, InterruptedException {
        LineageId lineage = spike.lineage();
        long target = Math.max(1, revision);
        try {
            return plan(new RestoreTarget.Revision(target, Optional.of(lineage)));
        } catch (OperatorException failed) {
            return withoutIdentity(
                    failed,
                    Subcommand.RESTORE_PLAN
                            .on(cluster.name())
                            .with("--to-revision", "%s@%d".formatted(lineage, target)));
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
        commands.addAll(0, incidents.stream().limit(BURSTS_MAX).map(this::recreate).toList());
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

    private Command recreate(KubeDeletionService.Incident incident) {
        if (incident.restore().steps().size() > COMMANDS_MAX) {
            return command(
                    "List the %s that re-create %s"
                            .formatted(
                                    Text.count(incident.restore().steps().size(), "command"),
                                    incident.summary()),
                    Subcommand.KUBE_DELETED
                            .on(cluster.name())
                            .with(
                                    "--since",
                                    Text.time(incident.time().minus(Duration.ofHours(1))),
                                    "-o",
                                    "wide"));
        }
        List<RemedyStep> dryRuns =
                incident.restore().steps().stream()
                        .flatMap(step ->
                                new Remedy(List.of(step)).with("--dry-run").steps().stream())
                        .toList();
        return command(
                "Re-create %s (%s) through the Kubernetes API server. Check the plan, then remove --dry-run"
                        .formatted(
                                incident.summary(),
                                Text.count(incident.objects().size(), "object")),
                new Remedy(dryRuns));
    }

    private void addUndoCommand(DeletionBurst burst) {
        String keys = burst.prefix().isEmpty() ? "any prefix" : burst.prefix();
        if (burst.revert().isPresent()) {
            String count =
                    Text.count(burst.keys(), burst.routine() ? "routine deletion" : "deletion");
            String time =
                    burst.timed()
                            ? "from " + Text.time(burst.from())
                            : "made by " + Text.time(burst.until());
            String description = "Revert %s under %s, %s".formatted(count, keys, time);
            commands.add(command(description, burst.revert().get()));
            return;
        }
        // Keys that survived may have changed since. Without the option, they would be conflicts.
        commands.add(
                command(
                        "These deletions cannot be reverted. Restore all keys under %s that existed before them and are missing now, except keys that had a lease"
                                .formatted(keys),
                        burst.restoreKeys().with("--on-conflict", "skip")));
    }

    private static boolean counts(Minute minute, Minute spike) {
        return minute.deletes() > 0 && minute.lineage().equals(spike.lineage());
    }

    /// Returns the largest burst in the spike, the bursts that lead up to it without a long pause,
    /// and the later bursts, largest first. Routine deletions come last, and do not prolong it.
    static List<DeletionBurst> incident(List<DeletionBurst> chronological, Minute spike) {
        var bySize =
                Comparator.comparing((DeletionBurst burst) -> !burst.routine())
                        .thenComparingLong(DeletionBurst::keys);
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
                if (!burst.routine() && burst.from().isBefore(start)) {
                    start = burst.from();
                }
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
        found.gaps().forEach(gap -> noteGap(gap.revisions(), gap.reasons()));
        return incident;
    }

    private RestoreAdvice plan(RestoreTarget target) throws IOException, InterruptedException {
        return switch (service.outline(stored, target)) {
            case UnreachableTarget unreachable -> {
                var nearest = unreachable.nearest();
                boolean ambiguous = unreachable.reason() == ErrorCode.TIME_AMBIGUOUS;
                String earlier = ambiguous ? "first candidate" : "nearest earlier point";
                String later = ambiguous ? "last candidate" : "nearest later point";
                nearest.before().ifPresent(point -> addNearest(earlier, point));
                nearest.after().ifPresent(point -> addNearest(later, point));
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

    private void addNearest(String role, RestorePreview.Point point) {
        addPlanCommand(
                "%s, revision %d (%s)".formatted(role, point.revision(), point.timeText()),
                revision(point));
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
        return new Command(description, withKey(remedy));
    }

    private Remedy withKey(Remedy remedy) {
        return Machine.current().remedies().withKey(key).render(remedy);
    }
}
