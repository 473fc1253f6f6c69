package dev.quorate.app.cluster;

import dev.quorate.ErrorCode;
import dev.quorate.Subcommand;
import dev.quorate.Text;
import dev.quorate.manager.control.ManagedCluster;
import dev.quorate.manager.observe.ClusterView;
import dev.quorate.manager.observe.HostView;
import dev.quorate.manager.observe.Membership;
import dev.quorate.manager.plan.model.Decision;
import dev.quorate.manager.plan.model.Decision.Refuse;
import dev.quorate.manager.plan.model.Intent;
import dev.quorate.manager.plan.model.PlanStep;
import dev.quorate.manager.plan.preview.PlanPreview;

import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/// Detects a stored spec that knows less than the running cluster, as after the state was restored
/// from a copy. Reconciling with such a spec would remove members.
public final class OutdatedSpec {
    private OutdatedSpec() {}

    /// Returns how to keep the voters that the spec lacks, unless an operator has asked for fewer.
    public static Optional<Refuse> of(ManagedCluster cluster, ClusterView view) throws IOException {
        var spec = cluster.spec();
        var voters =
                view.voters().stream().filter(voter -> !voter.member().name().isEmpty()).toList();
        var unknown =
                voters.stream()
                        .filter(voter -> voter.host().isEmpty())
                        .map(voter -> voter.member().label())
                        .toList();
        if (view.membership().filter(Membership::confirmed).isEmpty()
                || (unknown.isEmpty() && (voters.size() <= spec.members() || shrinking(cluster)))) {
            return Optional.empty();
        }
        if (unknown.isEmpty()) {
            return Optional.of(
                    new Refuse(
                            ErrorCode.TOO_MANY_VOTERS,
                            "the stored spec may be outdated: it has %s, but the cluster has %d; only cluster scale or a spec file removes them"
                                    .formatted(Text.count(spec.members(), "member"), voters.size()),
                            Subcommand.CLUSTER_SCALE
                                    .on(spec.name())
                                    .with(voters.size() | 1)
                                    .comment(
                                            "keeps all members%s"
                                                    .formatted(
                                                            voters.size() % 2 == 0
                                                                    ? " and adds one"
                                                                    : ""))));
        }
        return Optional.of(
                new Refuse(
                        ErrorCode.TOO_MANY_VOTERS,
                        "the stored spec may be outdated: it has no host for "
                                + String.join(", ", unknown),
                        Subcommand.CLUSTER_APPLY
                                .on(spec.name())
                                .with("-f", "SPEC")
                                .comment(
                                        "with all %s members, and the hosts of %s"
                                                .formatted(
                                                        voters.size(),
                                                        String.join(", ", unknown)))));
    }

    /// Refuses a plan that starts members and then removes some, before any member list is known.
    public static Optional<Refuse> beforeStart(
            ManagedCluster cluster, ClusterView view, PlanPreview plan) throws IOException {
        List<PlanStep> steps = plan.steps().stream().map(Decision.Proceed::step).toList();
        long members = view.hosts().stream().filter(HostView::owned).count();
        int desired = cluster.spec().members();
        if (view.quorum().held()
                || members <= desired
                || steps.stream().noneMatch(PlanStep.StartMember.class::isInstance)
                || shrinking(cluster)) {
            return Optional.empty();
        }
        return Optional.of(
                new Refuse(
                        ErrorCode.TOO_MANY_VOTERS,
                        "the stored spec may be outdated: it has %s, but the hosts have %d"
                                .formatted(Text.count(desired, "member"), members),
                        Subcommand.MEMBER_START
                                .on(cluster.name())
                                .comment("starts the members, and removes none")));
    }

    /// Returns whether the stored spec was edited, or a change of members was interrupted.
    private static boolean shrinking(ManagedCluster cluster) throws IOException {
        int members = cluster.spec().members();
        return cluster.history(new Intent.Repair(), Map.of())
                        .remediation()
                        .appliedMembers()
                        .filter(applied -> applied > members)
                        .isPresent()
                || cluster.state()
                        .journal()
                        .open()
                        .filter(operation ->
                                operation.intent().setsVoterCount()
                                        && operation.intent().initialMembers().isEmpty())
                        .isPresent();
    }
}
