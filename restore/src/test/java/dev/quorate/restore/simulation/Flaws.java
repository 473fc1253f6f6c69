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
record Flaws(
        UnaryOperator<BackupStore> store,
        UnaryOperator<RetentionPolicy> policy,
        UnaryOperator<PrunePlan> plan,
        boolean ignoresLostLock,
        boolean reusesClusterToken) {
    static final Flaws NONE =
            new Flaws(
                    UnaryOperator.identity(),
                    UnaryOperator.identity(),
                    UnaryOperator.identity(),
                    false,
                    false);
    static final Flaws IGNORES_LOST_LOCK =
            new Flaws(NONE.store, NONE.policy, NONE.plan, true, false);
    static final Flaws REUSES_CLUSTER_TOKEN =
            new Flaws(NONE.store, NONE.policy, NONE.plan, false, true);

    static Flaws inStore(UnaryOperator<BackupStore> store) {
        return new Flaws(store, NONE.policy, NONE.plan, false, false);
    }

    static Flaws inPolicy(UnaryOperator<RetentionPolicy> policy) {
        return new Flaws(NONE.store, policy, NONE.plan, false, false);
    }

    static Flaws inPlans(UnaryOperator<PrunePlan> plan) {
        return new Flaws(NONE.store, NONE.policy, plan, false, false);
    }
}
