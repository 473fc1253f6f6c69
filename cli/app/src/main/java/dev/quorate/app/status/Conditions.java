package dev.quorate.app.status;

import dev.quorate.Text;
import dev.quorate.app.status.Condition.Type;
import dev.quorate.certs.CertificateStatus.Usable;
import dev.quorate.manager.control.CertificateValidity;
import dev.quorate.manager.control.EndpointsHook;
import dev.quorate.manager.observe.ClusterView;
import dev.quorate.manager.observe.HostView;
import dev.quorate.manager.plan.RestoreSuggestion;
import dev.quorate.manager.plan.UpgradePath;
import dev.quorate.manager.plan.model.Intent;
import dev.quorate.manager.plan.model.RemediationState.Suspensions;
import dev.quorate.manager.spec.AdoptedSpec;
import dev.quorate.manager.spec.ManagedSpec;
import dev.quorate.manager.state.ClusterRecord;
import dev.quorate.manager.state.ClusterRecord.State;
import dev.quorate.manager.state.directory.StoredClusterState;
import dev.quorate.restore.rebuild.RevisionBump;

import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;

/// Evaluates the conditions of a cluster from a completed probe and the state directory. It
/// contacts no member and no backup store, so a metrics scrape can use it.
public final class Conditions {
    /// The limit of the alert QuorateClockSkew. The store reports whole seconds.
    private static final Duration CLOCK_SKEW_MAX = Duration.ofSeconds(2);

    private Conditions() {}

    /// The part of the status that is too expensive for a scrape. It affects messages and remedies,
    /// but never which conditions apply.
    ///
    /// @param stopped the members that an operator stopped
    /// @param remedy the operator's next step if `cluster apply` may not repair the cluster
    record Diagnosis(Set<String> stopped, Optional<String> remedy) {
        static final Diagnosis NONE = new Diagnosis(Set.of(), Optional.empty());
    }

    /// Returns the conditions that apply, most severe first.
    ///
    /// @param certificates the result of [CertificateValidity#read]
    /// @param store what the last probe of the backup store has found, if anything
    public static List<Condition> of(
            StoredClusterState state,
            ClusterView view,
            BackupStatus recovery,
            List<Usable> certificates,
            Optional<Condition> store)
            throws IOException {
        var diagnose = Optional.of("quorate cluster status -c " + state.name());
        return of(state, view, recovery, certificates, store, new Diagnosis(Set.of(), diagnose));
    }

    static List<Condition> of(
            StoredClusterState state,
            ClusterView view,
            BackupStatus recovery,
            List<Usable> certificates,
            Optional<Condition> store,
            Diagnosis diagnosis)
            throws IOException {
        var spec = recovery.spec();
        var conditions = new ArrayList<>(Availability.of(spec, view, diagnosis));
        var invalid =
                CertificateValidity.check(spec, certificates, view, recovery.now())
                        .or(() -> EscrowCondition.otherAuthorities(state, spec, view));
        if (invalid.isPresent()) {
            // No other repair works until the certificate is valid.
            conditions.replaceAll(condition -> condition.withRemedy(""));
            conditions.add(
                    Condition.of(Type.CERTIFICATE_INVALID, invalid.get().problem())
                            .withRemedy(invalid.get().remedy()));
        }
        state.store().problem().map(Conditions::stateUnavailable).ifPresent(conditions::add);
        store.ifPresent(conditions::add);
        StoreCondition.unread(state, spec).ifPresent(conditions::add);
        var noRestorePoint = StoreCondition.noRestorePoint(state, recovery);
        StoreCondition.of(state, spec).or(() -> noRestorePoint).ifPresent(conditions::add);
        DataComparison.file(state)
                .readIfValid()
                .flatMap(last -> last.condition(spec, view))
                .ifPresent(conditions::add);
        conditions.addAll(Availability.ssh(spec, view));
        oldMembers(state, view).ifPresent(conditions::add);
        if (spec instanceof ManagedSpec managed) {
            rollout(state, managed, view).ifPresent(conditions::add);
        }
        conditions.addAll(new RiskConditions(state, spec, view).all());
        conditions.addAll(recovery.conditions());
        // Only a restore raises the revision this far.
        if (state.record().inPlace().isPresent()
                && recovery.newest()
                        .filter(last -> view.revision() - last.revision() >= RevisionBump.REVISIONS)
                        .isPresent()) {
            conditions.add(
                    Condition.of(
                                    Type.NEW_LINEAGE,
                                    "backup",
                                    "the restored data has no backup in the last listing of the"
                                            + " store")
                            .withRemedy("quorate backup now -c " + spec.name()));
        }
        EscrowCondition.of(state, spec, recovery.daemonRunning()).ifPresent(conditions::add);
        certificates.stream()
                .min(Comparator.comparing(Usable::notAfter))
                .filter(_ -> invalid.isEmpty())
                .flatMap(first ->
                        switch (spec) {
                            case AdoptedSpec adopted -> expiring(adopted, first);
                            case ManagedSpec managed ->
                                    certificate(managed, first.notAfter(), recovery.now());
                        })
                .ifPresent(conditions::add);
        EndpointsHook.failure(spec, state)
                .ifPresent(failed ->
                        conditions.add(
                                Condition.of(Type.HOOK_FAILING, failed.message())
                                        .withSince(failed.since())
                                        .withRemedy(
                                                "quorate cluster apply -c %s  # runs the hook again"
                                                        .formatted(spec.name()))));
        conditions.addAll(HistoryConditions.of(state, view, recovery));
        conditions.addAll(automation(spec.name(), state.suspensions(), recovery));
        var lifecycle = lifecycle(state.record());
        if (lifecycle.isPresent()) {
            // The usual remedies, such as a restore, are wrong for a half-created or half-destroyed
            // cluster.
            conditions.replaceAll(condition -> condition.withRemedy(""));
            conditions.add(lifecycle.get().withRemedy(diagnosis.remedy().orElse("")));
        }
        conditions.replaceAll(each ->
                each.withRemedy(RestoreSuggestion.withIdentity(each.remedy().orElse(""), spec)));
        conditions.sort(Comparator.comparing(Condition::type));
        return List.copyOf(conditions);
    }

    private static Optional<Condition> oldMembers(StoredClusterState state, ClusterView view)
            throws IOException {
        var record = state.record();
        var restored = record.inPlace().isPresent() && view.leader().isPresent();
        // Without SSH, an old member shows itself by this cluster's certificate and another cluster
        // ID.
        var hosts =
                view.hosts().stream()
                        .filter(host ->
                                host.superseded()
                                        || (restored
                                                && !host.reachable()
                                                && host.foreignCluster().isPresent()))
                        .toList();
        if (hosts.isEmpty() || record.state() != State.ACTIVE) {
            return Optional.empty();
        }
        var remedy =
                hosts.stream().anyMatch(HostView::reachable)
                        ? "quorate cluster apply -c %s  # stops them and quarantines their data"
                        : "quorate host check -c %s  # Quorate needs SSH to stop them";
        return Optional.of(
                Condition.of(
                                Type.LIFECYCLE_INCOMPLETE,
                                "members from before the restore may serve old data on: "
                                        + String.join(
                                                ", ", hosts.stream().map(HostView::name).toList()))
                        .withRemedy(remedy.formatted(state.name())));
    }

    /// Returns the condition of a cluster that is half created, restored or destroyed.
    public static Optional<Condition> lifecycle(ClusterRecord record) {
        if (record.hasMismatch()) {
            return incomplete("the restore failed verification; the members serve unverified data");
        }
        return switch (record.state()) {
            case ACTIVE, DESTROYED -> Optional.empty();
            case BOOTSTRAPPING -> incomplete("cluster creation or restore has not finished");
            case RESTORING -> incomplete("the in-place restore has not finished");
            case DESTROYING -> incomplete("cluster destruction has not finished");
        };
    }

    private static Optional<Condition> incomplete(String message) {
        return Optional.of(Condition.of(Type.LIFECYCLE_INCOMPLETE, message));
    }

    /// Returns the condition of a cluster that the daemon no longer probes.
    public static Condition notMonitored(String cluster, String cause) {
        return Condition.of(Type.NOT_MONITORED, "the cluster is not monitored: " + cause)
                .withRemedy("quorate cluster status -c " + cluster);
    }

    /// Reports an upgrade or a change of flags that has reached only some of the members.
    private static Optional<Condition> rollout(
            StoredClusterState state, ManagedSpec spec, ClusterView view) throws IOException {
        var running =
                view.members().stream()
                        .flatMap(member -> member.host().stream())
                        .filter(HostView::running)
                        .toList();
        var other =
                running.stream()
                        .flatMap(host -> host.version().stream())
                        .filter(version -> !version.equals(spec.version()))
                        .toList();
        if (!other.isEmpty()) {
            // Only an interrupted downgrade asks for an older version. Otherwise the spec is
            // outdated.
            var newest = Collections.max(other);
            var wanted =
                    newest.compareTo(spec.version()) > 0
                                    && state.journal()
                                            .open()
                                            .filter(operation ->
                                                    operation.intent() instanceof Intent.Rollout)
                                            .isEmpty()
                            ? newest
                            : spec.version();
            return Optional.of(
                    Condition.of(
                                    Type.ROLLOUT_INCOMPLETE,
                                    "%s etcd %s, but the spec has %s"
                                            .formatted(
                                                    Text.count(
                                                            other.size(),
                                                            "member runs",
                                                            "members run"),
                                                    other.getFirst(),
                                                    spec.version()))
                            .withRemedy(UpgradePath.command(spec.name(), wanted)));
        }
        var drifted = running.stream().filter(host -> !host.flagDrift().isEmpty()).count();
        return drifted == 0 || drifted == running.size()
                ? Optional.empty()
                : Optional.of(
                        Condition.of(
                                        Type.ROLLOUT_INCOMPLETE,
                                        "%s with other flags than the spec"
                                                .formatted(
                                                        Text.count(
                                                                drifted,
                                                                "member runs",
                                                                "members run")))
                                .withRemedy(
                                        "quorate cluster apply -c %s  # add -f FILE to resume an interrupted change"
                                                .formatted(spec.name())));
    }

    /// Returns the condition for an outage of a shared state.
    public static Condition stateUnavailable(String problem) {
        return Condition.of(
                        Type.STATE_UNAVAILABLE,
                        "the state is unavailable, so repairs and scheduled jobs are suspended: "
                                + problem)
                .withRemedy("quorate daemon status  # checks the state again");
    }

    /// Returns the condition for a failed probe of the backup store.
    public static Condition store(String cluster, String problem, Optional<String> remedy) {
        return Condition.of(Type.STORE_UNREACHABLE, "cannot use the backup store: " + problem)
                .withRemedy(
                        remedy.orElse(
                                "quorate backup list -c %s  # checks the store again"
                                        .formatted(cluster)));
    }

    /// Returns the condition for a clock that differs from the store's.
    ///
    /// @param ahead how far the daemon's clock is ahead; negative if it is behind
    public static Optional<Condition> clockSkew(Duration ahead) {
        if (ahead.abs().compareTo(CLOCK_SKEW_MAX) <= 0) {
            return Optional.empty();
        }
        var message =
                "the daemon's clock is %s %s the backup store's, so a restore to a time may select the wrong revision"
                        .formatted(
                                Text.age(ahead.abs()), ahead.isNegative() ? "behind" : "ahead of");
        return Optional.of(
                Condition.of(Type.CLOCK_SKEW, message)
                        .withRemedy(
                                "timedatectl  # on the daemon's machine: shows whether the clock is"
                                        + " synchronized"));
    }

    /// Warns when a quarter of the lifetime is left. The daemon renews at one third, so the renewal
    /// is overdue by then.
    private static Optional<Condition> certificate(ManagedSpec spec, Instant expiry, Instant now) {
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

    /// Warns in the last tenth of the lifetime. Owners renew earlier: kubeadm's certificates last a
    /// year, and k3s renews its own 90 days before they expire.
    private static Optional<Condition> expiring(AdoptedSpec spec, Usable client) {
        if (client.remaining()
                        .compareTo(
                                Duration.between(client.notBefore(), client.notAfter())
                                        .dividedBy(10))
                > 0) {
            return Optional.empty();
        }
        var file = spec.access().client().orElseThrow().certFile();
        var condition =
                Condition.of(
                        Type.CERTIFICATE_EXPIRING,
                        "client certificate %s expires at %s; renew it with the tool that issued it"
                                .formatted(file, Text.time(client.notAfter())));
        return Optional.of(
                spec.access()
                        .refreshCommand(spec.name())
                        .map(condition::withRemedy)
                        .orElse(condition));
    }

    private static List<Condition> automation(
            String cluster, Suspensions suspensions, BackupStatus recovery) {
        var conditions = new ArrayList<Condition>();
        if (!recovery.daemonRunning()) {
            conditions.add(
                    Condition.of(
                                    Type.DAEMON_NOT_RUNNING,
                                    "the daemon is not running: no %sscheduled backups or archiving"
                                            .formatted(
                                                    recovery.spec().external().isPresent()
                                                            ? ""
                                                            : "automatic repair, "))
                            .withRemedy(ServiceStatus.START_DAEMON));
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
                        Condition.of(Type.MEMBER_IN_MAINTENANCE, window.member(), message)
                                .withSince(window.since()));
            }
        }
        return conditions;
    }
}
