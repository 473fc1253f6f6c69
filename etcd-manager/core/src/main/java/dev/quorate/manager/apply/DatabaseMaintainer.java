package dev.quorate.manager.apply;

import dev.quorate.ErrorCode;
import dev.quorate.OperatorException;
import dev.quorate.Remedy;
import dev.quorate.Subcommand;
import dev.quorate.manager.etcd.AccessDenied;
import dev.quorate.manager.etcd.Alarm;
import dev.quorate.manager.etcd.Etcd;
import dev.quorate.manager.etcd.Etcd.Maintenance;
import dev.quorate.manager.etcd.EtcdException;
import dev.quorate.manager.observe.ClusterView;
import dev.quorate.manager.plan.model.PlanStep;
import dev.quorate.manager.spec.ClusterSpec;

import java.io.IOException;
import java.time.Duration;
import java.util.Map;
import java.util.Set;

/// Executes the steps that need only etcd's API, and no host or binaries.
public record DatabaseMaintainer(ClusterSpec spec, Etcd etcd) implements StepRunner {
    /// etcd responds only when it has finished. The client adds time for the database size.
    private static final Duration DEADLINE = Duration.ofMinutes(30);

    /// @throws OperatorException if a request fails. It is not retried, because each attempt blocks
    ///   the member.
    @Override
    public StepOutcome execute(PlanStep step, ClusterView seen, StepExecutor.LockCheck permission)
            throws IOException, InterruptedException {
        if (!(step instanceof PlanStep.DatabaseStep database)) {
            return new MembershipChanger(etcd).change(spec.name(), step, seen, permission);
        }
        if (database instanceof PlanStep.CompareData comparison) {
            return new HashComparison(spec.name(), etcd).compare(comparison, seen);
        }
        try {
            send(database, seen, permission);
            return new StepOutcome.Applied(Map.of());
        } catch (EtcdException failed) {
            var error = String.valueOf(failed.getMessage());
            var unchanged = "No further step was started.";
            if (failed.kind() == EtcdException.Kind.DENIED) {
                throw AccessDenied.of(spec, error, unchanged);
            }
            throw ErrorCode.STEP_FAILED.error(
                    "cannot %s: %s".formatted(step.summary(), error),
                    unchanged,
                    Subcommand.CLUSTER_STATUS
                            .on(spec.name())
                            .then(Remedy.check("run the same command again to resume")),
                    failed);
        }
    }

    private void send(
            PlanStep.DatabaseStep step, ClusterView seen, StepExecutor.LockCheck permission)
            throws EtcdException, IOException, InterruptedException {
        switch (step) {
            case PlanStep.Compact(var revision) -> {
                // The first request compacts all members. Each further one waits until its member
                // has freed the pages.
                for (var voter : seen.voters()) {
                    permission.check();
                    etcd.maintain(voter.endpoint(), new Maintenance.Compact(revision), DEADLINE);
                }
            }
            case PlanStep.Defragment(var id, var _) -> {
                permission.check();
                etcd.maintain(
                        seen.member(id).orElseThrow().endpoint(),
                        new Maintenance.Defragment(),
                        DEADLINE);
            }
            case PlanStep.CompareData _ ->
                    throw new IllegalArgumentException(step + " has a result");
            case PlanStep.DisarmAlarm() -> {
                for (var member : seen.alarms().getOrDefault(Alarm.NOSPACE, Set.of())) {
                    permission.check();
                    etcd.maintain(
                            seen.leader().orElseThrow().endpoint(),
                            new Maintenance.DisarmNoSpace(member),
                            DEADLINE);
                }
            }
        }
    }
}
