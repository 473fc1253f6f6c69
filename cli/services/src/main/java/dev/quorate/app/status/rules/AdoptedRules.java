package dev.quorate.app.status.rules;

import dev.quorate.app.status.model.ClusterFacts;
import dev.quorate.app.status.model.Condition;
import dev.quorate.app.status.model.Condition.Reason;
import dev.quorate.manager.etcd.Endpoint;
import dev.quorate.manager.observe.EndpointView;
import dev.quorate.manager.observe.MemberView;
import dev.quorate.manager.observe.ProbeResult.NoResponse;
import dev.quorate.manager.plan.OutageAdvice;
import dev.quorate.manager.spec.AdoptedAccess;
import dev.quorate.manager.spec.AdoptedSpec;
import dev.quorate.manager.spec.ManagedSpec;
import dev.quorate.manager.state.ClusterRecord;
import dev.quorate.net.Urls;

import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.function.BiFunction;

/// Reports the states that only an adopted cluster reaches, because its owner starts and removes
/// the members.
final class AdoptedRules {
    static final List<Rule> ALL =
            List.of(
                    ifAdopted(AdoptedRules::separateClusters),
                    ifAdopted(AdoptedRules::supersededEndpoints),
                    ifAdopted((facts, access) ->
                            twoVotersOnMoreNodes(facts, access).stream().toList()),
                    ifAdopted(AdoptedRules::joinBlocked));

    private AdoptedRules() {}

    private static Rule ifAdopted(BiFunction<ClusterFacts, AdoptedAccess, List<Condition>> rule) {
        return facts ->
                switch (facts.spec()) {
                    case ManagedSpec _ -> List.of();
                    case AdoptedSpec adopted -> rule.apply(facts, adopted.access());
                };
    }

    static List<Condition> separateClusters(ClusterFacts facts, AdoptedAccess access) {
        if (PodRules.pods(facts).stream().anyMatch(pod -> pod.cause() == PodFault.Cause.SEPARATE)) {
            // The condition of the pod says more.
            return List.of();
        }
        var conditions = new ArrayList<Condition>();
        for (EndpointView endpoint : facts.view().endpoints()) {
            if (endpoint.separate().isPresent()) {
                String message =
                        "etcd at %s serves a separate cluster (revision %d); writes to it are not in this cluster (revision %d)"
                                .formatted(
                                        endpoint.url(),
                                        endpoint.separate().get().revision(),
                                        facts.view().revision());
                conditions.add(
                        Condition.of(
                                        Reason.SEPARATE_CLUSTER,
                                        Endpoint.of(endpoint.url()).toString(),
                                        message)
                                .withRemedy(
                                        new AdoptedRemedies(facts, access)
                                                .endSeparateCluster(endpoint)));
            }
        }
        return conditions;
    }

    static List<Condition> supersededEndpoints(ClusterFacts facts, AdoptedAccess access) {
        var conditions = new ArrayList<Condition>();
        for (EndpointView endpoint : facts.view().endpoints()) {
            if (endpoint.probe() instanceof NoResponse(var reason, var _)
                    && endpoint.superseded()) {
                String host = Urls.host(endpoint.url());

                conditions.add(
                        Condition.of(Reason.SEPARATE_CLUSTER, host, "etcd at " + reason)
                                .withRemedy(OutageAdvice.stopNode(access).comment("on " + host)));
            }
        }
        if (!conditions.isEmpty()) {
            // These steps follow the stop of every node.
            long restored =
                    facts.record().inPlace().map(ClusterRecord.InPlace::revision).orElse(0L);
            Condition last = conditions.removeLast();
            conditions.add(
                    last.withRemedy(
                            last.remedy()
                                    .orElseThrow()
                                    .then(
                                            OutageAdvice.saveReturnedWrites(
                                                    facts.name(), restored))));
        }
        return conditions;
    }

    static Optional<Condition> twoVotersOnMoreNodes(ClusterFacts facts, AdoptedAccess access) {
        if (facts.view().voters().size() != 2
                || RedundancyRules.minorityOfHosts(facts).isPresent()) {
            return Optional.empty();
        }
        int nodes = knownNodes(facts, access);
        if (nodes <= 2) {
            return Optional.empty();
        }
        return Optional.of(
                Condition.of(
                                Reason.MEMBERS_MISSING,
                                "the cluster has 2 voters on %d known nodes, so any failure loses quorum"
                                        .formatted(nodes))
                        .withRemedy(new AdoptedRemedies(facts, access).addVoter()));
    }

    /// Returns the highest number of nodes that any source knows of. An endpoint at which a member
    /// responds is no further node. It may be a load balancer.
    private static int knownNodes(ClusterFacts facts, AdoptedAccess access) {

        int nodes = facts.view().voters().size();
        for (EndpointView endpoint : facts.view().endpoints()) {
            boolean ofVoter =
                    facts.view().voters().stream()
                            .anyMatch(voter -> AdoptedRemedies.isAt(voter, endpoint.url()));
            if (access.endpoints().contains(endpoint.url())
                    && endpoint.answered().isEmpty()
                    && !ofVoter) {
                nodes++;
            }
        }
        return Collections.max(
                List.of(
                        nodes,
                        facts.view().members().size(),
                        access.hosts().size(),
                        facts.history().mostVoters()));
    }

    /// Reports the members that would make `kubeadm join` fail. `kubeadm join` checks the health of
    /// every member, and then adds a learner. etcd allows only one learner by default.
    static List<Condition> joinBlocked(ClusterFacts facts, AdoptedAccess access) {
        boolean kubeadm = access.installation() == AdoptedAccess.InstallationKind.KUBEADM;
        if (!kubeadm || Availability.of(facts) != Availability.AVAILABLE) {
            return List.of();
        }
        var conditions = new ArrayList<Condition>();
        for (MemberView seen : facts.view().members()) {
            String name = seen.member().label();
            String message;
            if (seen.member().learner() && facts.manager().operation().isPresent()) {
                // The operation is about to promote it.
                continue;
            }
            if (seen.member().learner()) {
                message =
                        "learner %s would block kubeadm join (\"too many learner members in cluster\")"
                                .formatted(name);
            } else if (AdoptedRemedies.isDown(facts.view(), seen)) {
                message = name + " would block kubeadm join";
            } else {
                continue;
            }
            conditions.add(
                    Condition.of(Reason.JOIN_BLOCKED, name, message)
                            .withRemedy(new AdoptedRemedies(facts, access).unblockJoin(seen)));
        }
        return conditions;
    }
}
