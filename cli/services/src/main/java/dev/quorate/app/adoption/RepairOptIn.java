package dev.quorate.app.adoption;

import dev.quorate.ErrorCode;
import dev.quorate.Remedy;
import dev.quorate.app.cluster.MemberHosts;
import dev.quorate.backup.format.WriterId;
import dev.quorate.manager.claim.ClaimState;
import dev.quorate.manager.claim.HostClaims;
import dev.quorate.manager.claim.SettingsConfirmation;
import dev.quorate.manager.claim.SettingsGate;
import dev.quorate.manager.control.AdoptedCluster;
import dev.quorate.manager.control.Cluster;
import dev.quorate.manager.control.ClusterRegistry;
import dev.quorate.manager.observe.ClusterView;
import dev.quorate.manager.observe.HostView;
import dev.quorate.manager.observe.MemberView;
import dev.quorate.manager.observe.NodeView;
import dev.quorate.manager.plan.AdoptedRefusals;
import dev.quorate.manager.spec.AdoptedSpec;
import dev.quorate.manager.spec.Capability;
import dev.quorate.manager.spec.ClusterSpec;

import java.io.IOException;
import java.security.SecureRandom;
import java.util.List;
import java.util.Optional;

/// Turns on the automatic repair of an adopted cluster. It claims the nodes, so that no other
/// manager changes the members.
public record RepairOptIn(AdoptedCluster cluster) {
    /// @throws OperatorException if the spec asks for repair, but has no nodes that Quorate can
    ///   repair
    static void requirePossible(AdoptedSpec spec) {
        if (spec.replacement().automatic() && !spec.can(Capability.REPAIR_AUTOMATICALLY)) {
            throw new AdoptedRefusals(spec.name(), spec.access())
                    .lacks(Capability.REPAIR_AUTOMATICALLY);
        }
    }

    /// Returns whether a change of the spec turns on automatic repair.
    static boolean isRequested(AdoptedSpec current, AdoptedSpec desired) {
        return desired.replacement().automatic() && !current.repairsAutomatically();
    }

    /// Returns the spec to register. Automatic repair is turned on only once the nodes are claimed.
    static AdoptedSpec before(ClusterRegistry registry, AdoptedSpec spec) throws IOException {
        boolean alreadyOn =
                registry.adoptedSpec(spec.name())
                        .filter(ClusterSpec::repairsAutomatically)
                        .isPresent();
        return spec.withRepair(alreadyOn && spec.replacement().automatic());
    }

    /// Checks that every voter has a usable node that no other manager has claimed. The observation
    /// also records where the members' data is.
    ///
    /// @throws OperatorException if automatic repair could not work
    void check(AdoptedSpec desired) throws IOException, InterruptedException {
        requirePossible(desired);
        ClusterView view = cluster.observeWithHosts(desired, Cluster.PROBE_TIMEOUT);
        var _ = MemberHosts.voters(view, cluster.name());
        for (HostView host : view.hosts()) {
            NodeView.Obstacles obstacles = host.requireNode().obstacles();
            Optional<NodeView.NodeProblem> problem =
                    obstacles.otherOwner().or(obstacles::inspection);
            if (problem.isPresent()) {
                throw problem.get()
                        .code()
                        .error(
                                "cannot turn on automatic repair: " + problem.get().text(),
                                problem.get().remedy());
            }
        }
        for (MemberView voter : view.voters()) {
            if (voter.host().isEmpty()) {
                throw cluster.noHostFor(voter.member().label());
            }
        }
    }

    /// Claims the nodes, and stores the spec. The caller holds the cluster's lock.
    void apply(AdoptedSpec desired, SettingsConfirmation confirmation)
            throws IOException, InterruptedException {
        if (new SettingsGate(cluster.state()).onlyRestores()) {
            throw SettingsGate.notManager(cluster.name());
        }
        check(desired);
        new ClaimState(cluster.state()).raiseFirst(new SecureRandom(), WriterId.hostName());
        List<HostClaims.Reply> failed = cluster.hostClaims(desired).claim();
        if (!failed.isEmpty()) {
            throw ErrorCode.HOST_UNREACHABLE.error(
                    "cannot turn on automatic repair: " + failed.getFirst().problem().orElseThrow(),
                    "The spec is unchanged. Other nodes may have been claimed.",
                    Remedy.repeat());
        }
        cluster.write(desired, confirmation);
    }

    public static String result(String cluster) {
        return "Automatic repair is on for cluster \"%s\", and this manager has claimed its nodes"
                .formatted(cluster);
    }
}
