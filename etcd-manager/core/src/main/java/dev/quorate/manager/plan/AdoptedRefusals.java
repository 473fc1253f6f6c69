package dev.quorate.manager.plan;

import dev.quorate.ErrorCode;
import dev.quorate.OperatorException;
import dev.quorate.Remedy;
import dev.quorate.Subcommand;
import dev.quorate.manager.spec.AdoptedAccess;
import dev.quorate.manager.spec.AdoptedAccess.InstallationKind;
import dev.quorate.manager.spec.Capability;

/// Explains why Quorate cannot do something with an adopted cluster.
public record AdoptedRefusals(String cluster, AdoptedAccess access) {

    /// Returns the refusal of an operation that only a managed cluster supports.
    public OperatorException notManaged() {
        var owner =
                access.installation() == InstallationKind.OTHER
                        ? ""
                        : " (" + access.installation().label() + ")";
        return ErrorCode.NOT_APPLICABLE.error(
                "cluster \"%s\" is adopted: Quorate backs it up, but only its owner%s can do this"
                        .formatted(cluster, owner),
                Subcommand.DR_RUNBOOK
                        .on(cluster)
                        .comment("how to repair or restore it")
                        .then(Subcommand.CLUSTER_FORGET.on(cluster).comment("stop backing it up")));
    }

    /// Returns the refusal of a command that needs a capability which this cluster does not have.
    public OperatorException lacks(Capability wanted) {
        if (wanted == Capability.REPAIR_AUTOMATICALLY && access.statefulSet().isPresent()) {
            return ErrorCode.NOT_APPLICABLE.error(
                    "cluster \"%s\" is a StatefulSet, which has no automatic repair, because its start scripts may also change members"
                            .formatted(cluster),
                    Subcommand.CLUSTER_STATUS
                            .on(cluster)
                            .comment("shows the command that repairs a pod"));
        }
        boolean needsHosts =
                wanted == Capability.CHANGE_MEMBERS || wanted == Capability.REPAIR_AUTOMATICALLY;
        if (!needsHosts || access.installation().managesMembers()) {
            return notManaged();
        }
        return ErrorCode.NOT_APPLICABLE.error(
                "cluster \"%s\" is adopted, and its spec has no kubeadm or systemd hosts on which Quorate could change the members"
                        .formatted(cluster),
                addHosts());
    }

    /// Returns the refusal of a change to a member whose node is not in the spec, or that has no
    /// pod.
    public OperatorException noHostFor(String member) {
        if (access.statefulSet().isPresent()) {
            return ErrorCode.NOT_APPLICABLE.error(
                    "StatefulSet %s has no pod for %s"
                            .formatted(access.statefulSet().get().label(), member),
                    Subcommand.MEMBER_LIST
                            .on(cluster)
                            .then(
                                    Remedy.check(
                                            "name a pod of the StatefulSet, or scale it up"
                                                    + " first")));
        }
        return ErrorCode.NOT_APPLICABLE.error(
                "the spec of cluster \"%s\" has no host for %s".formatted(cluster, member),
                addHosts());
    }

    private Remedy addHosts() {
        return Subcommand.CLUSTER_ADOPT
                .on(cluster)
                .with("--ssh", "USER@HOST,...")
                .comment("adds nodes that have etcd's unit or manifest")
                .or(Subcommand.DR_RUNBOOK.on(cluster).comment("shows the manual procedure"));
    }
}
