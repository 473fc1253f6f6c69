package dev.quorate.app.status.rules;

import dev.quorate.Remedy;
import dev.quorate.Subcommand;
import dev.quorate.app.status.model.BackupStatus;
import dev.quorate.app.status.model.ClusterFacts;
import dev.quorate.app.status.model.ClusterStatus;
import dev.quorate.app.status.model.Condition;
import dev.quorate.app.status.model.Condition.Reason;
import dev.quorate.app.status.model.Health;
import dev.quorate.app.status.model.Incident;
import dev.quorate.app.status.model.PerformanceReport;
import dev.quorate.app.status.model.RemediationStatus;
import dev.quorate.backup.format.LineageId;
import dev.quorate.backup.history.CurrentLineage;
import dev.quorate.backup.status.StoreInventory;
import dev.quorate.backup.store.StoreProtection;
import dev.quorate.certs.CertificateStatus.Usable;
import dev.quorate.manager.claim.model.ClaimConflict;
import dev.quorate.manager.observe.ClusterView;
import dev.quorate.manager.observe.Membership;
import dev.quorate.manager.observe.Quorum;
import dev.quorate.manager.spec.value.ClusterId;
import dev.quorate.manager.spec.value.StoreAddress;
import dev.quorate.manager.state.ReconcileStatus;

import java.time.Duration;
import java.time.Instant;
import java.util.Comparator;
import java.util.EnumSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;

/// Computes the status of a cluster from its [ClusterFacts].
public final class StatusRules {
    private static final List<Rule> RULES =
            Stream.of(
                            AvailabilityRules.ALL,
                            RedundancyRules.ALL,
                            AdoptedRules.ALL,
                            PodRules.ALL,
                            IntegrityRules.ALL,
                            ProtectionRules.ALL,
                            StoreRules.ALL,
                            CapacityRules.ALL,
                            PerformanceRules.ALL,
                            CertificateRules.ALL,
                            LifecycleRules.ALL,
                            OutlookRules.ALL,
                            AutomationRules.ALL)
                    .flatMap(List::stream)
                    .toList();

    private static final Set<Reason> UNOBSERVED =
            EnumSet.of(Reason.MANAGER_STARVED, Reason.MANAGER_REPLACED, Reason.STATE_OUTDATED);

    /// During a longer grace period, as for a lost host, the operator can still help.
    private static final Duration REPAIR_IMMINENT = Duration.ofSeconds(30);

    private StatusRules() {}

    /// Returns the conditions that apply, most severe first.
    public static List<Condition> conditions(ClusterFacts facts) {
        Optional<ClaimConflict> conflict = facts.manager().conflict();
        if (conflict.isPresent()) {
            // The other rules would judge the cluster by an outdated spec, outdated CAs or outdated
            // records.
            return List.of(AutomationRules.notCurrentManager(conflict.get()));
        }
        return RULES.stream()
                .flatMap(rule -> rule.apply(facts).stream())
                .map(condition -> condition.withRemedy(remedy(facts, condition)))
                .sorted(Comparator.comparing(Condition::reason))
                .toList();
    }

    /// Returns the missed RPO of a cluster that cannot be probed, because a restore has not
    /// finished.
    public static Optional<Condition> rpoDuringRestore(BackupStatus backups) {
        return ProtectionRules.rpoOf(backups)
                .map(missed ->
                        missed.withRemedy(Subcommand.CLUSTER_STATUS.on(backups.spec().name())));
    }

    /// Returns whether the probes show an outage, as opposed to a manager that is too slow or not
    /// current.
    public static boolean observed(List<Condition> conditions) {
        return conditions.stream().noneMatch(each -> UNOBSERVED.contains(each.reason()));
    }

    /// Withholds a remedy that cannot work before another condition has ended.
    private static Remedy remedy(ClusterFacts facts, Condition condition) {
        // The usual remedies, such as a restore, are wrong for a half-created or half-destroyed
        // cluster.
        if (LifecycleRules.ofRecord(facts.record()).isPresent()
                && condition.reason() != Reason.LIFECYCLE_INCOMPLETE) {
            return Remedy.NONE;
        }
        boolean needsTls =
                condition.reason() != Reason.SSH_UNREACHABLE
                        && (condition.type() == Condition.Type.AVAILABILITY
                                || condition.type() == Condition.Type.REDUNDANCY);
        if (needsTls && CertificateRules.invalid(facts).isPresent()) {
            return Remedy.NONE;
        }
        return facts.manager().remedies().render(condition.remedy().orElse(Remedy.NONE));
    }

    /// @param store the address of the configured backup store
    public static ClusterStatus status(ClusterFacts facts, StoreAddress store) {
        ClusterView view = facts.view();
        List<Condition> conditions = withoutCompetingRemedies(facts, conditions(facts));
        BackupStatus backups = facts.backups().given(conditions);
        List<Incident> incidents =
                Incident.of(
                        conditions,
                        Optional.of(new Incident.Context(PodRules.outageView(facts), backups)));
        Health health = Health.of(conditions);
        Quorum quorum = view.quorum();
        StoreProtection protection =
                facts.store()
                        .inventory()
                        .map(StoreInventory::protection)
                        .orElse(StoreProtection.UNKNOWN);
        Optional<Instant> expiry =
                facts.certificates().all().stream()
                        .map(Usable::notAfter)
                        .min(Comparator.naturalOrder());
        RemediationStatus automation = RemediationStatus.of(facts.manager(), view.at());
        return new ClusterStatus(
                facts.name(),
                facts.spec().mode(),
                health != Health.UNKNOWN,
                view.membership()
                        .map(list -> new ClusterId(list.clusterId()).toString())
                        .orElse(""),
                lineage(facts),
                health,
                conditions,
                incidents,
                new ClusterStatus.QuorumStatus(
                        quorum.voters(),
                        quorum.healthy(),
                        quorum.required(),
                        quorum.faultTolerance()),
                view.leader().map(leader -> leader.member().id().toString()),
                Optional.of(view.revision()).filter(revision -> revision > 0),
                view.membership().map(Membership::confirmed).orElse(false),
                PodRules.members(facts),
                facts.performance().map(PerformanceReport::performance),
                new ClusterStatus.BackupTarget(
                        store.toString(),
                        !facts.manager().settings().recipients().isEmpty(),
                        protection.text(),
                        facts.manager().backupKey()),
                Obstacles.toRestore(facts, conditions)
                        .map(backups::withRestoreObstacle)
                        .orElse(backups),
                new ClusterStatus.Certificates(expiry),
                facts.manager()
                        .operation()
                        .map(holder ->
                                new ClusterStatus.RunningOperation(
                                        holder.command(),
                                        holder.user(),
                                        holder.since(),
                                        holder.pid())),
                automation,
                withReleases(
                                CertificateRules.beforeOtherRemedies(facts)
                                        .or(() ->
                                                next(incidents, health, automation)
                                                        .map(remedy ->
                                                                Obstacles.before(
                                                                        remedy, conditions)))
                                        .orElse(Remedy.NONE),
                                conditions)
                        .ifAny());
    }

    /// Withholds the commands for the members while the daemon repairs them. Notifications keep
    /// those commands, because they are read later.
    private static List<Condition> withoutCompetingRemedies(
            ClusterFacts facts, List<Condition> conditions) {
        if (!daemonRepairs(facts.manager(), facts.now())) {
            return conditions;
        }
        return conditions.stream()
                .map(each ->
                        each.type() == Condition.Type.REDUNDANCY
                                ? each.withRemedy(Remedy.NONE)
                                : each)
                .toList();
    }

    /// Returns whether the daemon changes the members, or is about to, and has refused nothing.
    private static boolean daemonRepairs(ClusterFacts.ManagerFacts manager, Instant now) {
        List<ReconcileStatus> decisions =
                manager.decision().stream().flatMap(ReconcileStatus::all).toList();
        if (manager.daemonState() != ClusterFacts.DaemonState.RUNNING
                || decisions.stream()
                        .anyMatch(each -> each.kind() == ReconcileStatus.Kind.REFUSED)) {
            return false;
        }
        if (manager.operation().isPresent()) {
            return manager.operation().get().yields();
        }
        return decisions.stream()
                .filter(each -> each.action().isPresent())
                .flatMap(each -> each.until().stream())
                .anyMatch(end -> Duration.between(now, end).abs().compareTo(REPAIR_IMMINENT) < 0);
    }

    /// Adds the steps that release blocked pods, which no worse fault may hide.
    private static Remedy withReleases(Remedy next, List<Condition> conditions) {
        return conditions.stream()
                .filter(each -> each.reason() == Reason.POD_BLOCKED)
                .flatMap(each -> each.remedy().stream())
                .reduce(next, Remedy::then);
    }

    private static Optional<LineageId> lineage(ClusterFacts facts) {
        Optional<LineageId> first =
                facts.view()
                        .membership()
                        .map(Membership::clusterId)
                        .or(facts.diagnosis()::clusterId)
                        .map(id -> LineageId.of(id, facts.record().incarnation()));
        // After a rollback, the cluster has the same ID but a later lineage.
        return facts.history()
                .lineage()
                .map(CurrentLineage::lineage)
                .filter(last -> first.isEmpty() || last.clusterId().equals(first.get().clusterId()))
                .or(() -> first);
    }

    /// Returns the remedy of the worst incident that has one. Warnings wait until the cluster is
    /// healthy.
    private static Optional<Remedy> next(
            List<Incident> incidents, Health health, RemediationStatus automation) {
        // Between two crashes a member is healthy, so no incident has the remedy.
        Optional<Remedy> forCrashLoop = automation.crashLoopRemedy();
        if (health == Health.HEALTHY && forCrashLoop.isPresent()) {
            return forCrashLoop;
        }
        List<Incident> candidates =
                incidents.stream()
                        .filter(incident ->
                                health == Health.HEALTHY
                                        ? incident.first().needsAttention()
                                        : incident.first().affectsHealth())
                        .filter(incident -> incident.next().isPresent())
                        .toList();
        boolean membersNeedWork =
                candidates.stream()
                        .anyMatch(incident ->
                                incident.root() == Reason.MEMBER_UNHEALTHY
                                        || incident.root() == Reason.LIFECYCLE_INCOMPLETE);
        return candidates.stream()
                .filter(incident -> !membersNeedWork || !canWaitForMembers(incident.root()))
                .findFirst()
                .flatMap(Incident::next);
    }

    /// Returns whether a condition's remedy can wait until the members are repaired. Such
    /// conditions may stay for days, and no repair of a member depends on them.
    private static boolean canWaitForMembers(Reason reason) {
        return switch (reason) {
            case JOB_FAILING, ARCHIVE_MISMATCH, SPLIT_BRAIN -> true;
            case UNKNOWN_SUCCESSOR -> false;
            default -> reason.type() == Condition.Type.PROTECTION;
        };
    }
}
