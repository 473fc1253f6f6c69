package dev.quorate.restore.simulation;

/// Bugs that backup managers have had. The simulation must detect each one.
@SuppressWarnings("ImmutableEnumChecker") // The fields are stateless functions.
enum PlantedBug {
    SKIPS_READ_BACK(BugHooks.inStore(StoreBugs::skipsReadBack), 24),
    PUBLISHES_MANIFEST_FIRST(BugHooks.inStore(StoreBugs::publishesManifestFirst)),
    PRUNES_NEWEST_VERIFIED(BugHooks.inPlans(PlanBugs::prunesNewestVerified)),
    PRUNES_WINDOW_BASE(BugHooks.inPlans(PlanBugs::prunesWindowBase)),
    IGNORES_RECOVERY_WINDOW(BugHooks.inPolicy(PlanBugs::ignoresRecoveryWindow)),
    DROPS_GAP_RECORDS(BugHooks.inStore(StoreBugs::dropsGapRecords), 12),
    IGNORES_ROLLBACK(BugHooks.inStore(StoreBugs::ignoresRollback)),
    IGNORES_LOST_LOCK(BugHooks.IGNORES_LOST_LOCK, 7),
    REUSES_CLUSTER_TOKEN(BugHooks.REUSES_CLUSTER_TOKEN);

    private final BugHooks flaws;
    private final long likelySeed;

    PlantedBug(BugHooks flaws) {
        this(flaws, 1);
    }

    /// @param likelySeed where the search starts, for bugs that few seeds expose
    PlantedBug(BugHooks flaws, long likelySeed) {
        this.flaws = flaws;
        this.likelySeed = likelySeed;
    }

    long likelySeed() {
        return likelySeed;
    }

    BugHooks flaws() {
        return flaws;
    }
}
