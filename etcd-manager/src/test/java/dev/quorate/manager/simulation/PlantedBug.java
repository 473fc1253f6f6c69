package dev.quorate.manager.simulation;

import java.util.Optional;

/// Bugs that etcd managers have had. The simulation must detect each one through the expected
/// invariant.
@SuppressWarnings("ImmutableEnumChecker") // The fields are stateless functions.
enum PlantedBug {
    KEEPS_CLUSTER_STATE_NEW(
            "state-new-only-at-bootstrap", Flaws.inHosts(StartBugs::keepsClusterStateNew)),
    RESTARTS_WIPED_MEMBER(
            "no-restart-after-data-loss", Flaws.inHosts(StartBugs::restartsWipedMember)),
    SKIPS_START_GUARD("permit-", Flaws.inHosts(StartBugs::skipsStartGuard)),
    STARTS_ON_STALE_DATA("no-lost-writes", Flaws.inHosts(StartBugs::startsOnStaleData)),
    SKIPS_REMOVED_MEMBER_CLEANUP(
            "removed-member-fenced", Flaws.inHosts(HostBugs::skipsRemovedMemberCleanup)),
    QUARANTINES_BEFORE_REMOVAL(
            "journal-before-effect", Flaws.inHosts(HostBugs::quarantinesBeforeRemoval)),
    OVERCOUNTS_REMAINING_VOTERS(
            "quorum-preserved", Flaws.inEtcd(LookBugs::overcountsRemainingVoters), 263),
    TREATS_UNRESPONSIVE_AS_HEALTHY(
            "quorum-preserved", Flaws.inEtcd(LookBugs::treatsUnresponsiveAsHealthy), 263),
    READS_WITHOUT_QUORUM("linearizable-member-list", Flaws.inEtcd(LookBugs::readsWithoutQuorum)),
    LISTS_MEMBERS_WITHOUT_BARRIER(
            "linearizable-member-list", Flaws.inEtcd(LookBugs::listsMembersWithoutBarrier)),
    MISSES_ELECTIONS("same-raft-term", Flaws.inEtcd(LookBugs::missesElections), 682),
    COUNTS_LEARNERS_AS_VOTERS(
            "one-change-at-a-time", Flaws.inEtcd(LookBugs::countsLearnersAsVoters)),
    ADDS_VOTERS_DIRECTLY("learner-first", Flaws.inEtcd(ChangeBugs::addsVotersDirectly)),
    PROMOTES_LAGGING_LEARNER("learner-caught-up", Flaws.inEtcd(LookBugs::promotesLaggingLearner)),
    REMOVES_TWO_AT_ONCE("one-change-at-a-time", Flaws.inEtcd(ChangeBugs::removesTwoAtOnce)),
    RETRIES_AFTER_LOST_RESPONSE(
            "linearizable-member-list", Flaws.inEtcd(ChangeBugs::retriesAfterLostResponse)),
    IGNORES_CLUSTER_ID("foreign-etcd-ignored", Flaws.inEtcd(LookBugs::ignoresClusterId)),
    IGNORES_LOST_LOCK("single-lock-holder", Flaws.inRecords(HoldBugs::ignoresLostLock)),
    STEALS_LOCK("single-lock-holder", Flaws.inRecords(HoldBugs::stealsLock)),
    USES_STALE_HOST_FACTS("intact-member-", Flaws.inHosts(HostBugs::usesStaleHostFacts)),
    BOOTSTRAPS_AFTER_JOURNAL_LOSS(
            "no-automatic-bootstrap", Flaws.besides(MemoryBugs::bootstrapsAfterJournalLoss)),
    SHRINKS_SPEC_TO_ACTUAL_SIZE(
            "member-count-", Flaws.besides(MemoryBugs::shrinksSpecToActualSize)),
    SKIPS_JOURNAL_INTENT("journal-before-effect", Flaws.inRecords(MemoryBugs::skipsJournalIntent)),
    EXPIRES_TIMEOUTS_EARLY("restart-limit", Flaws.inClock(HostBugs::expiresTimeoutsEarly)),
    FORGETS_REPLACEMENTS("replacement-limit", Flaws.inRecords(MemoryBugs::forgetsReplacements)),
    FORGETS_RESTARTS("restart-limit", Flaws.inRecords(MemoryBugs::forgetsRestarts)),
    FORGETS_REQUESTED_SIZE("member-count-", Flaws.inRecords(MemoryBugs::forgetsRequestedSize), 205),
    IGNORES_PAUSE("pause-respected", Flaws.inRecords(MemoryBugs::ignoresPause)),
    IGNORES_MAINTENANCE(
            "maintenance-respected", Flaws.inRecords(MemoryBugs::ignoresMaintenance), 1_012),
    TRUSTS_IDENTITY_RECORD(
            "removed-member-fenced", Flaws.inHosts(HostBugs::trustsIdentityRecord), 197),
    CACHES_HOST_ADDRESSES(
            "step-targets-named-member", Flaws.inHosts(HostBugs::cachesHostAddresses), 175),
    TREATS_UNREACHABLE_AS_WIPED(
            "intact-member-", Flaws.inHosts(HostBugs::treatsUnreachableAsWiped)),
    IGNORES_LAST_LOG_INDEX(
            "no-restart-after-data-loss", Flaws.inHosts(HostBugs::ignoresLastLogIndex), 157),
    MISSES_ALARMS_OF_REMOVED_MEMBERS(
            "alarms-reported", Flaws.inEtcd(LookBugs::missesAlarmsOfRemovedMembers));

    private final String rule;
    private final Flaws flaws;
    private final long likely;

    PlantedBug(String rule, Flaws flaws) {
        this(rule, flaws, 1);
    }

    /// @param rule a prefix of the name of the invariant that must detect the bug
    /// @param likely a seed to try first, for bugs that few seeds expose
    PlantedBug(String rule, Flaws flaws, long likely) {
        this.rule = rule;
        this.flaws = flaws;
        this.likely = likely;
    }

    long likely() {
        return likely;
    }

    Flaws flaws() {
        return flaws;
    }

    /// Runs the fault phase of a seed and returns the violation, if it is of the expected
    /// invariant.
    Optional<Violation> shownBy(long seed) {
        try (var run = new Simulation(Scenarios.storm(seed), flaws, false)) {
            var _ = run.storm();
            return Optional.empty();
        } catch (Violation violation) {
            return Optional.of(violation).filter(seen -> seen.invariant().startsWith(rule));
        }
    }
}
