package dev.quorate.restore.simulation;

import dev.quorate.backup.retention.PrunePlan;
import dev.quorate.backup.retention.RetentionPolicy;
import dev.quorate.backup.store.BackupStore;

import java.util.function.UnaryOperator;

/// What is wrong with the manager in a run.
///
/// @param store how it uses the store
/// @param policy what it makes of the rules of retention
/// @param plan what it makes of a plan by them
/// @param heedsNoHold whether it goes on when another has taken over
/// @param reusesTheToken whether a restored cluster gets the token of the one before
record Flaws(
        UnaryOperator<BackupStore> store,
        UnaryOperator<RetentionPolicy> policy,
        UnaryOperator<PrunePlan> plan,
        boolean heedsNoHold,
        boolean reusesTheToken) {
    static final Flaws NONE =
            new Flaws(
                    UnaryOperator.identity(),
                    UnaryOperator.identity(),
                    UnaryOperator.identity(),
                    false,
                    false);
    static final Flaws HEEDS_NO_HOLD = new Flaws(NONE.store, NONE.policy, NONE.plan, true, false);
    static final Flaws REUSES_THE_TOKEN =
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
