package dev.quorate.manager.simulation;

import dev.quorate.ErrorCode;
import dev.quorate.OperatorException;
import dev.quorate.manager.apply.OperationListener;
import dev.quorate.manager.control.Cluster.Request;
import dev.quorate.manager.control.ClusterReconciler;
import dev.quorate.manager.control.ManagedContext;
import dev.quorate.manager.plan.model.Intent;
import dev.quorate.manager.plan.model.MemberSettings;
import dev.quorate.manager.spec.ManagedSpec;
import dev.quorate.manager.state.ClusterRecord;
import dev.quorate.manager.state.LockManager.Role;

import java.io.IOException;
import java.time.Duration;
import java.util.Optional;
import java.util.function.UnaryOperator;

/// Runs an operator's command, starting with taking the operation lock.
///
/// @param change the spec change that the operation applies
record CommandActor(
        World world,
        SimulatedProcess program,
        ManagedContext context,
        ClusterReconciler.Binaries binaries,
        Intent intent,
        UnaryOperator<ManagedSpec> change)
        implements Scheduler.ActorBody {
    private static final Duration TIMEOUT = Duration.ofMinutes(10);

    @Override
    public void play() throws InterruptedException {
        var what = intent.getClass().getSimpleName().toLowerCase(java.util.Locale.ROOT);
        try (var hold =
                context.state().locks().acquire(Role.OPERATION, what, "ann", Duration.ZERO)) {
            world.log("%s took the operation lock", program.name());
            world.stateDirectory().write(program, change.apply(world.stateDirectory().spec()));
            var report =
                    intent instanceof Intent.Defragment
                            ? context.defragment(
                                    new Request(intent, what, "ann", TIMEOUT),
                                    hold,
                                    OperationListener.none())
                            : context.run(
                                    new Request(intent, what, "ann", TIMEOUT),
                                    hold,
                                    binaries,
                                    Optional.empty(),
                                    OperationListener.none());
            if (intent instanceof Intent.Rollout rollout) {
                store(rollout.to());
            }
            if (intent instanceof Intent.Create) {
                world.stateDirectory()
                        .write(world.stateDirectory().record().in(ClusterRecord.State.ACTIVE));
            }
            world.log("%s: %s", program.name(), report.result());
        } catch (OperatorException refused) {
            world.log("%s: %s: %s", program.name(), refused.code(), refused.problem());
            world.refused(refused.code().name());
            if (intent instanceof Intent.Rollout rollout
                    && refused.code() == ErrorCode.ROLLOUT_REVERTED) {
                store(rollout.from());
            }
        } catch (IOException problem) {
            world.log("%s: %s", program.name(), String.valueOf(problem.getMessage()));
        }
    }

    private void store(MemberSettings settings) {
        world.stateDirectory().write(program, settings.applyTo(world.stateDirectory().spec()));
    }
}
