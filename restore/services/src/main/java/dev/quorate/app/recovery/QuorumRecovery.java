package dev.quorate.app.recovery;

import dev.quorate.OperatorException;
import dev.quorate.app.cluster.ChangeResult;
import dev.quorate.manager.replace.SourceChoice.Wanted;
import dev.quorate.manager.spec.Capability;

import java.io.IOException;
import java.util.List;
import java.util.Optional;

/// Recovers a cluster that has lost quorum, and loses as few writes as possible.
///
/// 1. Start the stopped members whose data is intact, and wait for an election ([QuorumStarter]).
///    If that restores quorum, the recovery ends here and replaces no data. [#mayRestart] has the
///    cases that skip this step.
/// 2. If an unfinished restore can be resumed, plan that instead of steps 3 to 5, because it loses
///    nothing more.
/// 3. Refuse if the cluster has quorum or may have it ([InPlaceCluster#requireNoQuorum]), or if a
///    member cannot be stopped. The operator can override silent members and unreachable hosts.
///    Then block the pods of a StatefulSet ([SurvivorBlocker]).
/// 4. Copy the data of each surviving member to this machine, and rescue a snapshot from each copy
///    ([Survivors]). Find the last revision in the backups and the archive
///    ([RecoverySourceSelector]).
/// 5. Select the source that the operator has named, or else the one without a known problem that
///    has the highest revision. At the same revision, a member is preferred to the backups.
/// 6. After the operator has confirmed the plan, check again that quorum has not returned. Stop the
///    old members, and repeat steps 4 and 5, because they may have accepted more writes.
/// 7. Restore that source on all members, including the survivors. Their old data is quarantined.
///    Writes that the source lacks are lost.
///
/// This class runs step 1, [InPlacePlanner] steps 2 to 5, and [InPlaceRun] the rest. **The point of
/// no return** is in step 7, when the cluster record has the chosen revision and its snapshot is
/// kept. After that, the same command resumes the recovery. After a failure in step 6, it starts
/// over with step 4.
public final class QuorumRecovery {
    private final InPlacePlanner planner;
    private final InPlaceObserver observer;

    private final QuorumStarter starter;

    public QuorumRecovery(InPlacePlanner planner, QuorumStarter starter) {
        this.planner = planner;
        this.observer = planner.observer();

        this.starter = starter;
    }

    /// Asks the operator to confirm a consequence, and throws if the operator does not.
    public interface Consent {
        void ask(String consequence) throws IOException;
    }

    /// The result of [#restartOrPlan].
    public sealed interface Attempt {}

    /// The outcome when starting the intact members has restored quorum.
    public record QuorumRestored(ChangeResult result) implements Attempt {}

    /// The data must be replaced. The caller has the plan confirmed, and passes it to [InPlaceRun].
    public record ReplacementNeeded(InPlacePlan plan) implements Attempt {}

    /// Restores quorum by starting members, or else plans the replacement of the data.
    ///
    /// @param from may name a member or [RecoverySource#BACKUP]
    /// @param dryRun whether to only name the members that would be started
    /// @param consent asks before pods are blocked
    /// @throws OperatorException if the cluster has quorum, a member cannot be stopped, or no
    ///   source is usable
    public Attempt restartOrPlan(Wanted from, boolean dryRun, Consent consent)
            throws IOException, InterruptedException {
        boolean restart = mayRestart(from) && starter.mayHelp(observer.view());
        if (restart && dryRun) {
            announceRestart();
        } else if (restart) {
            Optional<ChangeResult> restored = startIntactMembers();
            if (restored.isPresent()) {
                return new QuorumRestored(restored.get());
            }
        }
        Optional<MemberBlocks> pods = observer.cluster().blocks();
        if (pods.isPresent() && planner.recoversFromServedMembers(from)) {
            var blocker = new SurvivorBlocker(observer, pods.get(), from);
            if (dryRun) {
                blocker.announce();
            } else {
                blocker.block(consent);
            }
        }
        return new ReplacementNeeded(planner.planRecovery(from));
    }

    /// Adds the pods that stay blocked to the error of a declined or failed recovery.
    public OperatorException explain(OperatorException failed) throws InterruptedException {
        Optional<MemberBlocks> pods = observer.cluster().blocks();
        if (pods.isEmpty()) {
            return failed;
        }
        return SurvivorBlocker.explain(failed, pods.get(), observer.cluster().handle().name());
    }

    private boolean mayRestart(Wanted from) {
        InPlaceCluster cluster = observer.cluster();
        boolean movesToOtherHosts = cluster.options().specFile().isPresent();
        if (cluster.restoring() || movesToOtherHosts) {
            return false;
        }
        // Members of an adopted cluster that have started empty would overwrite the log of the
        // named one.
        return from.equals(Wanted.BEST) || cluster.handle().can(Capability.GUARD_HISTORY);
    }

    private void announceRestart() throws IOException, InterruptedException {
        List<String> intact = starter.intactMembers(observer.view());
        if (!intact.isEmpty()) {
            observer.cluster()
                    .progress()
                    .note(
                            "Would first start %s. This plan applies only if that does not restore quorum."
                                    .formatted(String.join(", ", intact)));
        }
    }

    /// Returns a result only if members were started, and the cluster has quorum again.
    private Optional<ChangeResult> startIntactMembers() throws IOException, InterruptedException {
        ReplacementOptions options = observer.cluster().options();
        return starter.start(
                observer.view(), observer::observeAgain, options.caller(), options.timeouts());
    }
}
