package dev.quorate.app.status.rules;

import dev.quorate.ErrorCode;
import dev.quorate.Text;
import dev.quorate.app.status.model.ClusterFacts;
import dev.quorate.app.status.model.Condition;
import dev.quorate.app.status.model.Condition.Reason;
import dev.quorate.app.status.model.Condition.Severity;
import dev.quorate.app.status.model.MemberStatus;
import dev.quorate.app.status.model.PodFacts;
import dev.quorate.app.status.rules.PodFault.Cause;
import dev.quorate.manager.observe.ClusterView;
import dev.quorate.manager.observe.MemberView;
import dev.quorate.manager.observe.NodeView.NodeProblem;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/// Reports what the pods of a StatefulSet show beyond etcd's API.
final class PodRules {
    static final List<Rule> ALL = List.of(PodRules::faults, PodRules::blocks, PodRules::unknowns);

    private PodRules() {}

    /// Returns the inspected pods, if any.
    static List<PodFault> pods(ClusterFacts facts) {
        return facts.pods() instanceof PodFacts.Inspected pods
                ? PodFault.of(pods.view())
                : List.of();
    }

    static Optional<PodFault> podOf(ClusterFacts facts, MemberStatus member) {
        return pods(facts).stream()
                .filter(pod ->
                        pod.member()
                                .filter(seen -> seen.member().id().toString().equals(member.id()))
                                .isPresent())
                .findFirst();
    }

    /// Returns whether [#faults] reports this member.
    static boolean explains(ClusterFacts facts, MemberStatus member) {
        return podOf(facts, member).filter(pod -> pod.cause() != Cause.NONE).isPresent();
    }

    /// Returns the view by which to judge an outage. It has the pods if all silent ones are known
    /// to be down, because no quorum can then be hidden behind a partition.
    static ClusterView outageView(ClusterFacts facts) {
        if (!(facts.pods() instanceof PodFacts.Inspected pods)) {
            return facts.view();
        }
        long known =
                pods(facts).stream()
                        .filter(pod -> pod.state().isPresent() || pod.host().answered().isPresent())
                        .count();
        boolean allHavePods =
                pods.view().members().stream().allMatch(seen -> seen.host().isPresent());
        return allHavePods && known == pods.view().hosts().size() ? pods.view() : facts.view();
    }

    /// Returns the rows of the member table, with what the pods show.
    static List<MemberStatus> members(ClusterFacts facts) {
        var members = new ArrayList<MemberStatus>();
        for (MemberStatus member : facts.members()) {
            members.add(
                    podOf(facts, member)
                            .map(pod ->
                                    member.inPod(
                                            pod.name(),
                                            pod.state().orElse(member.state()),
                                            pod.evidence()))
                            .orElse(member));
        }
        return members;
    }

    static List<Condition> faults(ClusterFacts facts) {
        var remedies = new PodRemedies(facts);
        var conditions = new ArrayList<Condition>();
        for (PodFault pod : pods(facts)) {
            Cause cause = pod.cause();
            if (cause == Cause.NONE || (cause == Cause.SURPLUS && pod.member().isEmpty())) {
                continue;
            }
            Reason reason =
                    switch (cause) {
                        case AHEAD -> Reason.MEMBER_AHEAD;
                        case SEPARATE -> Reason.SEPARATE_CLUSTER;
                        default -> Reason.MEMBER_UNHEALTHY;
                    };
            String message = pod.describe();
            // The table has the evidence of a member.
            if (pod.member().isEmpty() && pod.evidence().isPresent()) {
                message += "; last error: " + pod.evidence().get();
            }
            conditions.add(
                    Condition.of(reason, pod.name(), Text.printable(message))
                            .withRemedy(remedies.forPod(pod)));
            obstacle(remedies, pod).ifPresent(conditions::add);
        }
        return conditions;
    }

    private static Optional<Condition> obstacle(PodRemedies remedies, PodFault pod) {
        if (remedies.anyAhead() || pod.cause() == Cause.STOPPED || pod.cause() == Cause.SURPLUS) {
            return Optional.empty();
        }
        return remedies.obstacle(pod)
                .map(problem ->
                        Condition.of(
                                Reason.REPAIR_REFUSED,
                                pod.name(),
                                "%s cannot be repaired yet: %s"
                                        .formatted(pod.name(), problem.text())));
    }

    static List<Condition> blocks(ClusterFacts facts) {
        var conditions = new ArrayList<Condition>();
        for (PodFault pod : pods(facts)) {
            if (!pod.node().hasBlock()) {
                continue;
            }
            String message =
                    "%s is %s by Quorate, which prevents drains and the deletion of its namespace"
                            .formatted(
                                    pod.name(),
                                    pod.node().blocked() ? "blocked" : "partly blocked");
            if (pod.pod().survivor() || pod.cause() == Cause.AHEAD) {
                message += "; releasing it can destroy its data";
            }
            conditions.add(
                    Condition.of(Reason.POD_BLOCKED, pod.name(), message)
                            .withRemedy(new PodRemedies(facts).forBlock(pod)));
        }
        return conditions;
    }

    /// Says what could not be inspected, and why.
    static List<Condition> unknowns(ClusterFacts facts) {
        return switch (facts.pods()) {
            case PodFacts.Skipped _ -> List.of();
            case PodFacts.Unavailable(var problem) ->
                    uninspected(facts, "", "the pods were", problem).stream().toList();
            case PodFacts.Inspected pods -> unknowns(facts, pods);
        };
    }

    private static List<Condition> unknowns(ClusterFacts facts, PodFacts.Inspected pods) {
        var conditions = new ArrayList<Condition>();
        pods.view()
                .hosts()
                .forEach(host ->
                        host.requireNode()
                                .obstacles()
                                .inspection()
                                .flatMap(problem ->
                                        uninspected(
                                                facts, host.name(), host.name() + " was", problem))
                                .ifPresent(conditions::add));
        for (PodFault pod : pods(facts)) {
            Optional<NodeProblem> problem = pod.pod().volumeProblem();
            // An obstacle may have the same text.
            Optional<NodeProblem> obstacle = new PodRemedies(facts).obstacle(pod);
            if (problem.isPresent()
                    && obstacle.filter(known -> known.text().equals(problem.get().text()))
                            .isEmpty()) {
                conditions.add(
                        Condition.of(
                                Reason.POD_UNINSPECTED,
                                pod.name(),
                                "%s has a volume that was not read: %s"
                                        .formatted(pod.name(), problem.get().text())));
            }
        }
        return conditions;
    }

    /// Reports a failed inspection. While the members are healthy, only an outage of the API is
    /// worth a note, because the chart grants no access by default.
    ///
    /// @param what the subject and the verb of the message
    private static Optional<Condition> uninspected(
            ClusterFacts facts, String subject, String what, NodeProblem problem) {
        boolean healthy =
                facts.view().quorum().held()
                        && facts.view().members().stream().allMatch(MemberView::healthy)
                        && facts.view().members().size() >= facts.history().mostVoters()
                        && facts.view().endpoints().stream()
                                .allMatch(at -> at.separate().isEmpty());
        if (!healthy) {
            return Optional.of(
                    Condition.of(
                            Reason.POD_UNINSPECTED,
                            subject,
                            "%s not inspected, so causes and blocks are unknown: %s"
                                    .formatted(what, problem.text())));
        }
        if (problem.code() != ErrorCode.KUBE_API_UNAVAILABLE
                || problem.text().contains("forbidden")) {
            return Optional.empty();
        }
        return Optional.of(
                Condition.of(
                                Reason.POD_UNINSPECTED,
                                subject,
                                "%s not inspected, so blocks are unknown: %s"
                                        .formatted(what, problem.text()))
                        .withSeverity(Severity.INFO));
    }
}
