package dev.quorate.app.status;

import dev.quorate.Text;
import dev.quorate.app.status.Condition.Type;
import dev.quorate.manager.observe.ClusterView;
import dev.quorate.manager.observe.Quorum;
import dev.quorate.manager.plan.model.RemediationState.Suspensions;
import dev.quorate.manager.spec.ClusterSpec;
import dev.quorate.manager.state.ClusterRecord.State;
import dev.quorate.manager.state.file.FileClusterState;

import java.io.IOException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;

/// Evaluates the conditions of a cluster from a completed probe and the state directory. It
/// contacts no member and no backup store, so a metrics scrape can use it.
public final class Conditions {
    private Conditions() {}

    /// The part of the status that is too expensive for a scrape. It affects messages and remedies,
    /// but never which conditions apply.
    ///
    /// @param stopped the members that an operator stopped
    /// @param remedy the operator's next step if `cluster apply` cannot repair the cluster
    record Diagnosis(Set<String> stopped, Optional<String> remedy) {
        static final Diagnosis NONE = new Diagnosis(Set.of(), Optional.empty());
    }

    /// Returns the conditions that apply, most severe first.
    ///
    /// @param expiry the earliest expiry of the cluster's certificates
    public static List<Condition> of(
            FileClusterState state,
            ClusterView view,
            RecoveryStatus recovery,
            Optional<Instant> expiry)
            throws IOException {
        return of(state, view, recovery, expiry, Diagnosis.NONE);
    }

    static List<Condition> of(
            FileClusterState state,
            ClusterView view,
            RecoveryStatus recovery,
            Optional<Instant> expiry,
            Diagnosis diagnosis)
            throws IOException {
        var spec = recovery.spec();
        var conditions = new ArrayList<>(availability(spec, view, diagnosis));
        conditions.addAll(recovery.conditions());
        expiry.flatMap(end -> certificate(spec, end, recovery.now())).ifPresent(conditions::add);
        conditions.addAll(automation(spec.name(), state.suspensions(), recovery));
        var lifecycle = state.record().state();
        if (lifecycle == State.BOOTSTRAPPING || lifecycle == State.DESTROYING) {
            // The usual remedies, such as a restore, are wrong for a half-created or half-destroyed
            // cluster.
            conditions.replaceAll(condition -> condition.withRemedy(""));
            var message =
                    lifecycle == State.BOOTSTRAPPING
                            ? "cluster creation or restore has not finished"
                            : "cluster destruction has not finished";
            conditions.add(
                    Condition.of(Type.LIFECYCLE_INCOMPLETE, message)
                            .withRemedy(diagnosis.remedy().orElse("")));
        }
        conditions.sort(Comparator.comparing(Condition::type));
        return List.copyOf(conditions);
    }

    /// Returns the conditions that concern quorum, members and alarms.
    static List<Condition> availability(ClusterSpec spec, ClusterView view, Diagnosis diagnosis) {
        var members = MemberStatus.of(view, diagnosis.stopped());
        var quorum = view.quorum();
        var remedy =
                diagnosis.remedy().orElseGet(() -> repairCommand(spec.name(), quorum, members));
        var conditions = new ArrayList<Condition>();
        if (view.hosts().stream().noneMatch(host -> host.answered().isPresent())) {
            conditions.add(Condition.of(Type.UNREACHABLE, "no member is responding"));
        } else if (view.membership().isEmpty()) {
            conditions.add(Condition.of(Type.QUORUM_LOST, "no member returned the member list"));
        } else if (!quorum.held()) {
            conditions.add(Condition.of(Type.QUORUM_LOST, "quorum is lost"));
        } else if (quorum.faultTolerance() == 0 && quorum.healthy() < quorum.voters()) {
            conditions.add(
                    Condition.of(Type.NO_FAILURE_TOLERANCE, "the next failure loses quorum"));
        }
        view.alarms()
                .keySet()
                .forEach(alarm ->
                        conditions.add(
                                Condition.of(
                                        Type.ALARM, "etcd raised a %s alarm".formatted(alarm))));
        if (view.membership().isPresent() && quorum.voters() < spec.members()) {
            conditions.add(
                    Condition.of(
                            Type.MEMBERS_MISSING,
                            "the cluster has %s, the spec requires %d"
                                    .formatted(
                                            Text.count(quorum.voters(), "voter"), spec.members())));
        }
        conditions.replaceAll(condition -> condition.withRemedy(remedy));
        for (var member : members) {
            if (member.state() != MemberStatus.State.HEALTHY) {
                var logs =
                        member.state() == MemberStatus.State.CRASHED && quorum.held()
                                ? "quorate member logs %s -c %s\n"
                                        .formatted(member.label(), spec.name())
                                : "";
                conditions.add(
                        Condition.of(Type.MEMBER_UNHEALTHY, member.describe())
                                .withRemedy(logs + remedy));
            }
        }
        return conditions;
    }

    private static String repairCommand(String cluster, Quorum quorum, List<MemberStatus> members) {
        return members.stream()
                .filter(member -> quorum.held() && member.needsReplacement())
                .findFirst()
                .map(member -> "quorate member replace %s -c %s".formatted(member.label(), cluster))
                .orElse("quorate cluster apply -c " + cluster);
    }

    /// Warns when a quarter of the lifetime is left. The daemon renews at one third, so the renewal
    /// is overdue by then.
    private static Optional<Condition> certificate(ClusterSpec spec, Instant expiry, Instant now) {
        var overdue = expiry.minus(spec.tls().leafValidity().dividedBy(4));
        if (!now.isAfter(overdue)) {
            return Optional.empty();
        }
        var message =
                "a certificate %s at %s"
                        .formatted(expiry.isAfter(now) ? "expires" : "expired", Text.time(expiry));
        return Optional.of(
                Condition.of(Type.CERTIFICATE_EXPIRING, message)
                        .withRemedy("quorate certs status -c " + spec.name()));
    }

    private static List<Condition> automation(
            String cluster, Suspensions suspensions, RecoveryStatus recovery) {
        var conditions = new ArrayList<Condition>();
        if (!recovery.daemonRunning()) {
            conditions.add(
                    Condition.of(
                                    Type.DAEMON_NOT_RUNNING,
                                    "the daemon is not running: no automatic repair, scheduled"
                                            + " backups or archiving")
                            .withRemedy("quorate daemon run"));
        }
        if (suspensions.pause().isPresent()) {
            var pause = suspensions.pause().get();
            var message =
                    "automatic repair was paused by %s at %s: %s"
                            .formatted(pause.user(), Text.time(pause.since()), pause.reason());
            conditions.add(
                    Condition.of(Type.REPAIR_PAUSED, message)
                            .withSince(pause.since())
                            .withRemedy("quorate cluster resume " + cluster));
        }
        for (var window : new TreeMap<>(suspensions.maintenance()).values()) {
            if (window.activeAt(recovery.now())) {
                var message =
                        "%s is in maintenance until %s (set by %s)"
                                .formatted(
                                        window.member(), Text.time(window.until()), window.user());
                conditions.add(
                        Condition.of(Type.MEMBER_IN_MAINTENANCE, message)
                                .withSince(window.since()));
            }
        }
        return conditions;
    }
}
