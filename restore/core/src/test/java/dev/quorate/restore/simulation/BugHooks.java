package dev.quorate.restore.simulation;

import dev.quorate.backup.retention.PrunePlan;
import dev.quorate.backup.retention.RetentionPolicy;
import dev.quorate.backup.store.BackupStore;

import java.util.function.UnaryOperator;

/// Hooks through which a planted bug changes the manager's behavior.
///
/// @param store wraps the backup store
/// @param policy alters the retention policy
/// @param plan alters the prune plan
/// @param ignoresLostLock whether a process continues after losing its lock
/// @param reusesClusterToken whether a restored cluster reuses the source's cluster token
record BugHooks(
        UnaryOperator<BackupStore> store,
        UnaryOperator<RetentionPolicy> policy,
        UnaryOperator<PrunePlan> plan,
        boolean ignoresLostLock,
        boolean reusesClusterToken) {
    static final BugHooks NONE =
            new BugHooks(
                    UnaryOperator.identity(),
                    UnaryOperator.identity(),
                    UnaryOperator.identity(),
                    false,
                    false);
    static final BugHooks IGNORES_LOST_LOCK =
            new BugHooks(NONE.store, NONE.policy, NONE.plan, true, false);
    static final BugHooks REUSES_CLUSTER_TOKEN =
            new BugHooks(NONE.store, NONE.policy, NONE.plan, false, true);

    static BugHooks inStore(UnaryOperator<BackupStore> store) {
        return new BugHooks(store, NONE.policy, NONE.plan, false, false);
    }

    static BugHooks inPolicy(UnaryOperator<RetentionPolicy> policy) {
        return new BugHooks(NONE.store, policy, NONE.plan, false, false);
    }

    static BugHooks inPlans(UnaryOperator<PrunePlan> plan) {
        return new BugHooks(NONE.store, NONE.policy, plan, false, false);
    }
}
