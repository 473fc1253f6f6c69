package dev.quorate.restore.simulation;

/// Bugs that backup managers have had. The simulation must detect each one.
@SuppressWarnings("ImmutableEnumChecker") // The fields are stateless functions.
enum PlantedBug {
    SKIPS_READ_BACK(Flaws.inStore(StoreBugs::skipsReadBack)),
    PUBLISHES_MANIFEST_FIRST(Flaws.inStore(StoreBugs::publishesManifestFirst)),
    PRUNES_NEWEST_VERIFIED(Flaws.inPlans(PlanBugs::prunesNewestVerified)),
    PRUNES_WINDOW_BASE(Flaws.inPlans(PlanBugs::prunesWindowBase)),
    IGNORES_RECOVERY_WINDOW(Flaws.inPolicy(PlanBugs::ignoresRecoveryWindow)),
    DROPS_GAP_RECORDS(Flaws.inStore(StoreBugs::dropsGapRecords)),
    IGNORES_ROLLBACK(Flaws.inStore(StoreBugs::ignoresRollback)),
    IGNORES_LOST_LOCK(Flaws.IGNORES_LOST_LOCK),
    REUSES_CLUSTER_TOKEN(Flaws.REUSES_CLUSTER_TOKEN);

    private final Flaws flaws;

    PlantedBug(Flaws flaws) {
        this.flaws = flaws;
    }

    Flaws flaws() {
        return flaws;
    }
}
