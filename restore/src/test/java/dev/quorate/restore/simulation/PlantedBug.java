package dev.quorate.restore.simulation;

/// Bugs that backup managers have had. The simulation must detect each one.
@SuppressWarnings("ImmutableEnumChecker") // The fields are stateless functions.
enum PlantedBug {
    SKIPS_READ_BACK(BugHooks.inStore(StoreBugs::skipsReadBack)),
    PUBLISHES_MANIFEST_FIRST(BugHooks.inStore(StoreBugs::publishesManifestFirst)),
    PRUNES_NEWEST_VERIFIED(BugHooks.inPlans(PlanBugs::prunesNewestVerified)),
    PRUNES_WINDOW_BASE(BugHooks.inPlans(PlanBugs::prunesWindowBase)),
    IGNORES_RECOVERY_WINDOW(BugHooks.inPolicy(PlanBugs::ignoresRecoveryWindow)),
    DROPS_GAP_RECORDS(BugHooks.inStore(StoreBugs::dropsGapRecords)),
    IGNORES_ROLLBACK(BugHooks.inStore(StoreBugs::ignoresRollback)),
    IGNORES_LOST_LOCK(BugHooks.IGNORES_LOST_LOCK),
    REUSES_CLUSTER_TOKEN(BugHooks.REUSES_CLUSTER_TOKEN);

    private final BugHooks flaws;

    PlantedBug(BugHooks flaws) {
        this.flaws = flaws;
    }

    BugHooks flaws() {
        return flaws;
    }
}
