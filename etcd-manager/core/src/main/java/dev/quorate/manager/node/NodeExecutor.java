package dev.quorate.manager.node;

import dev.quorate.manager.apply.DatabaseMaintainer;
import dev.quorate.manager.apply.StepExecutor;
import dev.quorate.manager.apply.StepOutcome;
import dev.quorate.manager.apply.StepRunner;
import dev.quorate.manager.etcd.Etcd;
import dev.quorate.manager.observe.ClusterView;
import dev.quorate.manager.plan.model.PlanStep;
import dev.quorate.manager.spec.ClusterSpec;
import dev.quorate.manager.spec.HostSpec;

import java.io.IOException;
import java.util.HashMap;
import java.util.function.Supplier;

/// Executes one step on an adopted cluster. The flags, the binaries and the certificates are the
/// owner's.
///
/// @param nodes not used by the steps that need only etcd's API
/// @param abandons whether a pod on an unreachable node counts as stopped
public record NodeExecutor(
        ClusterSpec spec, Etcd etcd, Supplier<NodeAccess> nodes, boolean abandons)
        implements StepRunner {
    @Override
    public StepOutcome execute(PlanStep step, ClusterView seen, StepExecutor.LockCheck permission)
            throws IOException, InterruptedException {
        var evidence = new HashMap<String, String>();
        permission.check();
        switch (step) {
            case PlanStep.StopMember stop -> stop(host(stop.host(), seen));
            case PlanStep.QuarantineData quarantine ->
                    nodes.get()
                            .hosts()
                            .quarantine(host(quarantine.host(), seen), quarantine.reason())
                            .ifPresent(directory -> evidence.put("quarantine", directory));
            case PlanStep.PrepareHost prepare -> {
                var header =
                        new LogHeader(
                                prepare.id().orElseThrow(),
                                seen.membership().orElseThrow().clusterId());
                nodes.get().hosts().writeLogHeader(host(prepare.host(), seen), header);
            }
            case PlanStep.StartMember start -> nodes.get().hosts().start(host(start.host(), seen));
            case PlanStep.AddLearner _,
                    PlanStep.PromoteLearner _,
                    PlanStep.RemoveMember _,
                    PlanStep.MoveLeader _,
                    PlanStep.DatabaseStep _ -> {
                return new DatabaseMaintainer(spec, etcd).execute(step, seen, permission);
            }
            case PlanStep.PrepareHostForRestore _,
                    PlanStep.InstallRestoredData _,
                    PlanStep.RecordMemberId _,
                    PlanStep.SetDowngrade _,
                    PlanStep.CertificateStep _ ->
                    throw new IllegalArgumentException(step + " is not for an adopted cluster");
        }
        return new StepOutcome.Applied(evidence);
    }

    private static HostSpec host(String name, ClusterView seen) {
        return seen.host(name).orElseThrow().spec();
    }

    private void stop(HostSpec host) throws IOException, InterruptedException {
        NodeAccess access = nodes.get();
        access.stops().begin(host.name());
        if (abandons) {
            access.hosts().stopOrAbandon(host);
        } else {
            access.hosts().stop(host);
        }
    }
}
