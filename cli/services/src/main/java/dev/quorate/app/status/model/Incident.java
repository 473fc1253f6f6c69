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
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Optional;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/// A cause together with the conditions that follow from it. The status, the dashboard and
/// notifications report each incident once.
///
/// @param conditions most severe first
/// @param root the reason that explains the others; `MEMBER_UNHEALTHY` for all that follows from
///   the state of the members
/// @param causes one clause for each fault, worst first
/// @param effects one clause for each consequence
/// @param summary the causes, followed by the effects
/// @param impact what still works, if the incident concerns the members
/// @param coverage what the backups cover, if the incident concerns the members or the backups
/// @param next the remedy of the cause that must end first
public record Incident(
        @JsonIgnore List<Condition> conditions,
        @JsonIgnore Reason root,
        @JsonIgnore List<String> causes,
        @JsonIgnore List<String> effects,
        String summary,
        Optional<String> impact,
        Optional<String> coverage,
        Optional<Remedy> next) {
    /// Identifies an incident. Members or hosts with the same finding share one, but jobs fail
    /// independently.
    public record Key(Reason root, String job) {
        /// Returns the incident to which a condition belongs.
        ///
        /// @param all the conditions that apply at the same time
        /// @param archives whether the cluster has an archive
        public static Key of(Condition condition, List<Condition> all, boolean archives) {
            return of(condition, new Causes(all, archives));
        }

        private static Key of(Condition condition, Causes causes) {
            Condition origin = causes.origin(condition);
            if (causes.concernsMembers(origin)) {
                return new Key(Reason.MEMBER_UNHEALTHY, "");
            }
            return new Key(origin.reason(), origin.job());
        }
    }

    /// The facts that an incident needs besides its conditions.
    public record Context(ClusterView view, BackupStatus recovery) {}

    /// Groups conditions by their [cause][Causes], most severe first.
    public static List<Incident> of(List<Condition> conditions, Optional<Context> context) {
        boolean archives =
                context.flatMap(known -> known.recovery().spec().backup().archive()).isPresent();
        var causes = new Causes(conditions, archives);
        var groups = new LinkedHashMap<Key, List<Condition>>();
        conditions.stream()
                .sorted(
                        Comparator.comparing(Condition::severity)
                                .reversed()
                                .thenComparing(Condition::reason))
                .forEach(each ->
                        groups.computeIfAbsent(Key.of(each, causes), _ -> new ArrayList<>())
                                .add(each));
        return groups.entrySet().stream()
                .map(group -> of(group.getKey().root(), group.getValue(), context))
                .toList();
    }

    /// Describes conditions that are known to be one incident.
    ///
    /// @param group most severe first
    public static Incident of(Reason root, List<Condition> group, Optional<Context> context) {
        List<Condition> faults = faults(root, group);
        // If no member can be used, their own conditions would only repeat why.
        boolean general =
                faults.stream()
                        .anyMatch(each ->
                                each.reason() == Reason.ACCESS_REFUSED
                                        || each.reason() == Reason.CERTIFICATE_INVALID);
        List<String> causes =
                general ? List.of(faults.getFirst().message()) : merged(faults).toList();
        List<String> effects =
                group.stream()
                        .filter(each -> !faults.contains(each) && each.reason() != Reason.DISK_LOW)
                        .map(each ->
                                each.reason() == Reason.JOB_FAILING
                                                || each.reason() == Reason.SECONDARY_FAILING
                                        ? headline(each) + " fails"
                                        : headline(each))
                        .toList();
        String summary =
                Stream.concat(causes.stream(), effects.stream()).collect(Collectors.joining("; "));

        boolean members = root == Reason.MEMBER_UNHEALTHY;
        Optional<String> impact = Optional.empty();
        if (members) {
            impact = context.map(known -> impact(group, known.view()));
        }
        Optional<String> coverage = Optional.empty();
        if (members || group.stream().anyMatch(Condition::concernsBackups)) {
            coverage = context.map(known -> known.recovery().restorable());
        }
        return new Incident(
                List.copyOf(group),
                root,
                causes,
                effects,
                summary,
                impact,
                coverage,
                next(faults, group));
    }

    /// Returns the conditions that follow from no other. An unfinished change explains the most, so
    /// it comes first.
    private static List<Condition> faults(Reason root, List<Condition> group) {
        List<Condition> faults =
                group.stream()
                        .filter(each -> isFault(root, each.reason()))
                        .sorted(
                                Comparator.comparing(
                                        each -> each.reason() != Reason.LIFECYCLE_INCOMPLETE))
                        .toList();
        return faults.isEmpty() ? group : faults;
    }

    /// Returns the conditions that follow from no other.
    public List<Condition> faults() {
        return faults(root, conditions);
    }

    private static boolean isFault(Reason root, Reason reason) {
        if (root != Reason.MEMBER_UNHEALTHY) {
            return reason == root;
        }
        return switch (reason) {
            case DISK_LOW, NO_FAILURE_TOLERANCE, JOIN_BLOCKED -> false;
            case ARCHIVE_FAILING, JOB_FAILING, ARCHIVE_STALLED, BACKUP_OVERDUE, RPO_MISSED -> false;
            default -> true;
        };
    }

    /// Returns the remedy of one fault. The status names the next fault once that one has ended.
    private static Optional<Remedy> next(List<Condition> faults, List<Condition> group) {
        List<Condition> candidates =
                Stream.concat(
                                faults.stream(),
                                group.stream()
                                        .filter(each -> Causes.MEMBERS.contains(each.reason())))
                        .filter(each -> each.remedy().isPresent())
                        // No member starts on a full disk.
                        .sorted(Comparator.comparing(each -> each.reason() != Reason.DISK_FULL))
                        .toList();
        if (candidates.isEmpty()) {
            return Optional.empty();
        }
        Condition first = candidates.getFirst();
        return candidates.stream()
                .filter(each -> each.equals(first) || completesRemedy(first, each))
                .flatMap(each -> each.remedy().stream())
                .collect(Remedy.inOrder())
                .ifAny();
    }

    private static boolean completesRemedy(Condition first, Condition other) {
        return switch (other.reason()) {
            case JOIN_BLOCKED -> other.subject().equals(first.subject());
            case SEPARATE_CLUSTER, POD_BLOCKED -> true;
            default -> false;
        };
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
                            : "; %s possibly stale reads"
                                    .formatted(
                                            Text.count(
                                                    reading,
                                                    "member still serves",
                                                    "members still serve")));
        }
        if (view.answers().isEmpty()
                && (view.hosts().stream().anyMatch(HostView::owned) || view.allHostsEmpty())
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

    /// Returns the most severe condition, which names the incident.
    public Condition first() {
        return conditions.getFirst();
    }
}
