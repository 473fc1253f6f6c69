package dev.quorate.app.status.model;

import com.fasterxml.jackson.annotation.JsonIgnore;

import dev.quorate.Remedy;
import dev.quorate.Text;
import dev.quorate.app.status.model.Condition.Reason;
import dev.quorate.manager.observe.ClusterView;
import dev.quorate.manager.observe.HostView;
import dev.quorate.manager.observe.ProbeResult.Answered;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.EnumSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/// A cause together with the conditions that follow from it. The status, the dashboard and
/// notifications report each incident once.
///
/// @param conditions most severe first
/// @param summary the cause, followed by its consequences
/// @param impact what still works, if the incident concerns the members
/// @param coverage what the backups cover, if the incident concerns the members or the backups
/// @param next the remedies of the cause
public record Incident(
        @JsonIgnore List<Condition> conditions,
        String summary,
        Optional<String> impact,
        Optional<String> coverage,
        Optional<Remedy> next) {
    /// Quorate cannot read the cluster while one of these applies.
    private static final Set<Reason> OUTAGE =
            EnumSet.of(
                    Reason.ACCESS_REFUSED,
                    Reason.MANAGER_STARVED,
                    Reason.UNREACHABLE,
                    Reason.QUORUM_LOST);

    private static final Set<Reason> MEMBERS =
            EnumSet.of(
                    Reason.MEMBER_UNHEALTHY,
                    Reason.MEMBERS_MISSING,
                    Reason.NO_FAILURE_TOLERANCE,
                    Reason.JOIN_BLOCKED);

    /// What can stop backups. A cause precedes its consequences.
    private static final List<Reason> BACKUP_CAUSES =
            List.of(
                    Reason.STORE_UNREACHABLE,
                    Reason.BACKUPS_DENIED,
                    Reason.DAEMON_STOPPED,
                    Reason.DAEMON_NOT_RUNNING,
                    Reason.ARCHIVE_FAILING,
                    Reason.JOB_FAILING,
                    Reason.ARCHIVE_STALLED,
                    Reason.BACKUP_OVERDUE,
                    Reason.RPO_MISSED);

    /// These explain elections and failed proposals. A cause precedes its consequences.
    private static final List<Reason> SLOWNESS_CAUSES =
            List.of(Reason.DISK_SLOW, Reason.NETWORK_SLOW, Reason.ELECTIONS_FREQUENT);

    /// These make every backup fail.
    private static final Set<Reason> NO_BACKUPS =
            EnumSet.of(Reason.STORE_UNREACHABLE, Reason.BACKUPS_DENIED);

    /// These say that the newest restore point is too old, and not why.
    private static final Set<Reason> OUTDATED =
            EnumSet.of(Reason.ARCHIVE_STALLED, Reason.BACKUP_OVERDUE, Reason.RPO_MISSED);

    /// What is known beyond the conditions.
    public record Context(ClusterView view, BackupStatus recovery) {}

    /// Groups conditions by their cause, most severe first.
    public static List<Incident> of(List<Condition> conditions, Optional<Context> context) {
        var groups = new LinkedHashMap<Reason, List<Condition>>();
        conditions.stream()
                .sorted(Comparator.comparing(Condition::reason))
                .forEach(each ->
                        groups.computeIfAbsent(cause(each, conditions), _ -> new ArrayList<>())
                                .add(each));
        return groups.entrySet().stream()
                .map(group -> of(group.getKey(), group.getValue(), context))
                .toList();
    }

    /// Returns `MEMBER_UNHEALTHY` for everything that follows from the state of the members.
    private static Reason cause(Condition condition, List<Condition> all) {
        var reason = condition.reason();
        var full =
                all.stream()
                        .filter(each ->
                                each.reason() == Reason.DISK_FULL
                                        && each.subject().equals(condition.subject()))
                        .findFirst();
        if (reason == Reason.DISK_LOW && full.isPresent()) {
            return cause(full.get(), all);
        }
        var reasons = all.stream().map(Condition::reason).toList();
        var backups =
                condition.concernsBackups()
                        && BACKUP_CAUSES.contains(reason)
                        && !NO_BACKUPS.contains(reason);
        if (OUTAGE.contains(reason)
                || MEMBERS.contains(reason)
                || ((reason == Reason.SSH_UNREACHABLE || reason == Reason.CERTIFICATE_INVALID)
                        && reasons.contains(Reason.UNREACHABLE))
                || (reason == Reason.CERTIFICATE_INVALID && reasons.contains(Reason.ACCESS_REFUSED))
                || (reason == Reason.DISK_FULL
                        && all.stream()
                                .anyMatch(each ->
                                        each.reason() == Reason.MEMBER_UNHEALTHY
                                                && each.subject().equals(condition.subject())))
                || (backups && reasons.stream().anyMatch(OUTAGE::contains))) {
            return Reason.MEMBER_UNHEALTHY;
        }
        if (!backups) {
            return reason;
        }
        // Only an old restore point is known to follow from a failing job or archive, or from a
        // stopped daemon.
        return BACKUP_CAUSES.stream()
                .filter(reasons::contains)
                .filter(cause -> NO_BACKUPS.contains(cause) || OUTDATED.contains(reason))
                .filter(cause ->
                        cause != Reason.JOB_FAILING
                                || all.stream()
                                        .anyMatch(each ->
                                                each.reason() == cause && each.concernsBackups()))
                .findFirst()
                .orElse(reason);
    }

    private static Incident of(Reason cause, List<Condition> group, Optional<Context> context) {
        var members = cause == Reason.MEMBER_UNHEALTHY;
        var byCause =
                group.stream()
                        .filter(each ->
                                each.reason() != Reason.DISK_LOW || cause == Reason.DISK_LOW)
                        .collect(
                                Collectors.partitioningBy(each ->
                                        members
                                                ? !BACKUP_CAUSES.contains(each.reason())
                                                : each.reason() == cause));
        var causes = byCause.getOrDefault(true, List.of());
        var consequences =
                byCause.getOrDefault(false, List.of()).stream()
                        .map(each ->
                                each.reason() == Reason.JOB_FAILING
                                        ? headline(each) + " fails"
                                        : headline(each));
        // If no member can be used, their own conditions would only repeat why.
        var general =
                causes.stream()
                        .anyMatch(each ->
                                each.reason() == Reason.ACCESS_REFUSED
                                        || each.reason() == Reason.CERTIFICATE_INVALID);
        var summary =
                Stream.concat(
                                general ? Stream.of(causes.getFirst().message()) : merged(causes),
                                consequences)
                        .collect(Collectors.joining("; "));
        // The consequences end with their cause, so only its remedies are listed.
        var next =
                causes.stream()
                        // No member starts on a full disk.
                        .sorted(Comparator.comparing(each -> each.reason() != Reason.DISK_FULL))
                        .flatMap(each -> each.remedy().stream())
                        .collect(Remedy.inOrder())
                        .ifAny();
        Optional<String> impact = Optional.empty();
        if (members) {
            impact = context.map(known -> impact(group, known.view()));
        }
        Optional<String> coverage = Optional.empty();
        if (members || group.stream().anyMatch(Condition::concernsBackups)) {
            coverage = context.map(known -> known.recovery().restorable());
        }
        return new Incident(List.copyOf(group), summary, impact, coverage, next);
    }

    private static String headline(Condition condition) {
        return condition.message().split(": ", 2)[0];
    }

    /// Returns the messages, with one for all members or hosts that have the same problem.
    private static Stream<String> merged(List<Condition> conditions) {
        var full =
                conditions.stream()
                        .filter(each -> each.reason() == Reason.DISK_FULL)
                        .map(Condition::subject)
                        .toList();
        var same =
                conditions.stream()
                        .filter(each ->
                                each.reason() != Reason.MEMBER_UNHEALTHY
                                        || !full.contains(each.subject()))
                        .collect(
                                Collectors.groupingBy(
                                        each ->
                                                (each.reason() == Reason.SSH_UNREACHABLE
                                                                ? headline(each)
                                                                : each.message())
                                                        .replaceFirst(
                                                                "(^|host )"
                                                                        + Pattern.quote(
                                                                                each.subject()),
                                                                ""),
                                        LinkedHashMap::new,
                                        Collectors.toList()));
        return same.values().stream()
                .map(alike -> {
                    var first = alike.getFirst();
                    var subjects = alike.stream().map(Condition::subject).toList();
                    if (alike.size() == 1) {
                        return first.message();
                    }
                    return first.reason() != Reason.MEMBER_UNHEALTHY
                            ? "%s (likewise %s)"
                                    .formatted(
                                            first.message(),
                                            names(subjects.subList(1, subjects.size())))
                            : names(subjects)
                                    + first.message()
                                            .substring(first.subject().length())
                                            .replaceFirst("^ is ", " are ")
                                            .replaceFirst("^ has ", " have ")
                                            .replaceFirst("^ was ", " were ")
                                            .replace(" its ", " their ");
                });
    }

    /// Joins names as in `a, b and c`.
    public static String names(List<String> names) {
        return names.size() == 1
                ? names.getFirst()
                : String.join(", ", names.subList(0, names.size() - 1)) + " and " + names.getLast();
    }

    private static String impact(List<Condition> group, ClusterView view) {
        if (group.stream().anyMatch(each -> each.reason() == Reason.QUORUM_LOST)) {
            var reading =
                    view.answers().stream()
                            .filter(Answered::serializable)
                            .map(Answered::member)
                            .distinct()
                            .count();
            String writes =
                    MemberStatus.quorumMayBeHidden(view)
                            ? "unknown: the unreachable members may still serve clients behind a"
                                    + " network partition"
                            : "writes and linearizable reads fail";
            return writes
                    + (reading == 0
                            ? ""
                            : "; %s serializable reads, which may be stale"
                                    .formatted(
                                            Text.count(
                                                    reading,
                                                    "member still serves",
                                                    "members still serve")));
        }
        if (view.answers().isEmpty()
                && view.hosts().stream().anyMatch(HostView::owned)
                && view.hosts().stream().allMatch(host -> host.reachable() && !host.running())) {
            return "reads and writes fail: no member is running";
        }
        if (view.answers().stream().noneMatch(Answered::linearizable)) {
            return "unknown: clients may still be served, but Quorate cannot monitor or back up the"
                    + " cluster";
        }
        return view.alarms().isEmpty()
                ? "reads and writes still work"
                : "the cluster has quorum, but an alarm is active";
    }

    /// Returns whether a condition follows from the first. Another member's failure is news of its
    /// own.
    public boolean isConsequence(Condition condition) {
        var first = first();
        return condition.reason() != first.reason()
                && (condition.reason() != Reason.MEMBER_UNHEALTHY
                        || first.reason() != Reason.DISK_FULL
                        || first.subject().equals(condition.subject()));
    }

    /// Returns the most severe condition, which names the incident.
    public Condition first() {
        return conditions.getFirst();
    }
}
