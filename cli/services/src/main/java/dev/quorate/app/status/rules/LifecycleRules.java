package dev.quorate.app.status.rules;

import dev.quorate.Remedy;
import dev.quorate.Subcommand;
import dev.quorate.Text;
import dev.quorate.app.status.model.ClusterFacts;
import dev.quorate.app.status.model.Condition;
import dev.quorate.app.status.model.Condition.Reason;
import dev.quorate.manager.apply.EndpointsHook;
import dev.quorate.manager.observe.ClusterView;
import dev.quorate.manager.observe.HostView;
import dev.quorate.manager.plan.model.UpgradePath;
import dev.quorate.manager.spec.value.EtcdVersion;
import dev.quorate.manager.state.ClusterRecord;
import dev.quorate.manager.state.ClusterRecord.State;

import java.util.Collections;
import java.util.List;
import java.util.Optional;

/// Reports changes that have not finished.
public final class LifecycleRules {
    static final List<Rule> ALL =
            List.of(
                    Rule.single(LifecycleRules::unfinished),
                    Rule.single(LifecycleRules::oldMembers),
                    Rule.single(LifecycleRules::moreVotersThanDesired),
                    Rule.single(LifecycleRules::mixedVersions),
                    Rule.single(LifecycleRules::mixedFlags),
                    Rule.single(LifecycleRules::hookFailing),
                    Rule.single(LifecycleRules::memberMoved));

    private LifecycleRules() {}

    static Optional<Condition> unfinished(ClusterFacts facts) {
        return ofRecord(facts.record())
                .map(found -> found.withRemedy(facts.diagnosis().remedy().orElse(Remedy.NONE)));
    }

    /// Returns the condition of a cluster that is half created, restored or destroyed.
    public static Optional<Condition> ofRecord(ClusterRecord record) {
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
        return Optional.of(Condition.of(Reason.LIFECYCLE_INCOMPLETE, message));
    }

    static Optional<Condition> oldMembers(ClusterFacts facts) {
        ClusterView view = facts.view();
        var record = facts.record();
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
                        ? Subcommand.CLUSTER_APPLY
                                .on(facts.name())
                                .comment("stops them and quarantines their data")
                        : Subcommand.DOCTOR
                                .on(facts.name())
                                .comment("Quorate needs SSH to stop them");
        String names = String.join(", ", hosts.stream().map(HostView::name).toList());
        return Optional.of(
                Condition.of(
                                Reason.LIFECYCLE_INCOMPLETE,
                                names,
                                "members from before the restore may serve old data on: " + names)
                        .withRemedy(remedy));
    }

    /// Reports that the cluster has more voters than its spec. A recovery would rebuild the cluster
    /// with the size in the spec.
    static Optional<Condition> moreVotersThanDesired(ClusterFacts facts) {
        int voters = facts.view().voters().size();
        int desired = facts.spec().desiredMembers().orElse(voters);
        // A replacement adds its new member first.
        if (voters <= desired
                || !facts.view().quorum().held()
                || facts.manager().operation().isPresent()) {
            return Optional.empty();
        }
        return Optional.of(
                Condition.of(
                                Reason.MEMBERS_UNEXPECTED,
                                "the cluster has %d voters, but the spec has %d"
                                        .formatted(voters, desired))
                        .withRemedy(MemberRemedies.repair(facts)));
    }

    static Optional<Condition> mixedVersions(ClusterFacts facts) {
        if (facts.spec().desiredVersion().isEmpty()) {
            return Optional.empty();
        }
        EtcdVersion desired = facts.spec().desiredVersion().get();
        List<EtcdVersion> other =
                running(facts).stream()
                        .flatMap(host -> host.version().stream())
                        .filter(version -> !version.equals(desired))
                        .toList();
        if (other.isEmpty()) {
            return Optional.empty();
        }
        // Only an interrupted downgrade asks for an older version. Otherwise the spec is outdated.
        EtcdVersion newest = Collections.max(other);
        boolean outdated = newest.compareTo(desired) > 0 && !facts.diagnosis().rolloutOpen();
        return Optional.of(
                Condition.of(
                                Reason.ROLLOUT_INCOMPLETE,
                                "%s etcd %s, but the spec has %s"
                                        .formatted(
                                                Text.count(
                                                        other.size(), "member runs", "members run"),
                                                other.getFirst(),
                                                desired))
                        .withRemedy(
                                UpgradePath.command(facts.name(), outdated ? newest : desired)));
    }

    static Optional<Condition> mixedFlags(ClusterFacts facts) {
        List<HostView> running = running(facts);
        long drifted = running.stream().filter(host -> !host.flagDrift().isEmpty()).count();
        if (drifted == 0 || drifted == running.size() || mixedVersions(facts).isPresent()) {
            return Optional.empty();
        }
        return Optional.of(
                Condition.of(
                                Reason.ROLLOUT_INCOMPLETE,
                                Text.count(drifted, "member runs", "members run")
                                        + " with other flags than the spec")
                        .withRemedy(
                                Subcommand.CLUSTER_APPLY
                                        .on(facts.name())
                                        .comment("add -f FILE to resume an interrupted change")));
    }

    private static List<HostView> running(ClusterFacts facts) {
        return facts.view().members().stream()
                .flatMap(member -> member.host().stream())
                .filter(HostView::running)
                .toList();
    }

    /// Reports a move by the daemon. A hook that was added since has told the clients.
    static Optional<Condition> memberMoved(ClusterFacts facts) {
        if (facts.view().membership().filter(list -> list.confirmed()).isEmpty()) {
            return Optional.empty();
        }
        Optional<EndpointsHook.Move> move =
                facts.manager()
                        .endpointsBefore()
                        .flatMap(before ->
                                EndpointsHook.Move.between(
                                        before.endpoints(), facts.view().voterUrls()));
        if (move.isEmpty() || !facts.spec().endpointsHook().isEmpty()) {
            return Optional.empty();
        }
        return Optional.of(
                Condition.of(Reason.MEMBER_MOVED, move.get().text())
                        .withRemedy(
                                Subcommand.CLUSTER_ENDPOINTS
                                        .on(facts.name())
                                        .comment(
                                                "lists the endpoints for the clients, and ends this"
                                                        + " warning")));
    }

    static Optional<Condition> hookFailing(ClusterFacts facts) {
        return facts.manager()
                .hookFailure()
                .map(failed ->
                        Condition.of(Reason.HOOK_FAILING, failed.message())
                                .withSince(failed.since())
                                .withRemedy(
                                        Subcommand.CLUSTER_APPLY
                                                .on(facts.name())
                                                .comment("runs the hook again")));
    }
}
