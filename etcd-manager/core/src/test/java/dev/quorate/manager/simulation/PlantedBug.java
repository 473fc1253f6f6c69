package dev.quorate.manager.simulation;

import java.util.Optional;

/// Bugs that etcd managers have had. The simulation must detect each one through the expected
/// invariant.
@SuppressWarnings("ImmutableEnumChecker") // The fields are stateless functions.
enum PlantedBug {
    KEEPS_CLUSTER_STATE_NEW(
            "state-new-only-at-bootstrap", BugHooks.inHosts(StartBugs::keepsClusterStateNew)),
    RESTARTS_WIPED_MEMBER(
            "no-restart-after-data-loss", BugHooks.inHosts(StartBugs::restartsWipedMember)),
    SKIPS_START_GUARD("permit-", BugHooks.inHosts(StartBugs::skipsStartGuard)),
    STARTS_ON_STALE_DATA("no-lost-writes", BugHooks.inHosts(StartBugs::startsOnStaleData)),
    SKIPS_REMOVED_MEMBER_CLEANUP(
            "removed-member-fenced", BugHooks.inHosts(HostBugs::skipsRemovedMemberCleanup)),
    QUARANTINES_BEFORE_REMOVAL(
            "journal-before-effect", BugHooks.inHosts(HostBugs::quarantinesBeforeRemoval)),
    OVERCOUNTS_REMAINING_VOTERS(
            "quorum-preserved", BugHooks.inEtcd(ProbeBugs::overcountsRemainingVoters), 263),
    TREATS_UNRESPONSIVE_AS_HEALTHY(
            "quorum-preserved", BugHooks.inEtcd(ProbeBugs::treatsUnresponsiveAsHealthy), 263),
    READS_WITHOUT_QUORUM(
            "linearizable-member-list", BugHooks.inEtcd(ProbeBugs::readsWithoutQuorum)),
    LISTS_MEMBERS_WITHOUT_BARRIER(
            "linearizable-member-list", BugHooks.inEtcd(ProbeBugs::listsMembersWithoutBarrier)),
    MISSES_ELECTIONS("same-raft-term", BugHooks.inEtcd(ProbeBugs::missesElections), 92),
    COUNTS_LEARNERS_AS_VOTERS(
            "one-change-at-a-time", BugHooks.inEtcd(ProbeBugs::countsLearnersAsVoters)),
    ADDS_VOTERS_DIRECTLY("learner-first", BugHooks.inEtcd(MembershipBugs::addsVotersDirectly)),
    PROMOTES_LAGGING_LEARNER(
            "learner-caught-up", BugHooks.inEtcd(ProbeBugs::promotesLaggingLearner)),
    REMOVES_TWO_AT_ONCE(
            "one-change-at-a-time", BugHooks.inEtcd(MembershipBugs::removesTwoAtOnce), 26),
    RETRIES_AFTER_LOST_RESPONSE(
            "linearizable-member-list", BugHooks.inEtcd(MembershipBugs::retriesAfterLostResponse)),
    IGNORES_CLUSTER_ID("foreign-etcd-ignored", BugHooks.inEtcd(ProbeBugs::ignoresClusterId)),
    IGNORES_LOST_LOCK("single-lock-holder", BugHooks.inRecords(LockBugs::ignoresLostLock)),
    STEALS_LOCK("single-lock-holder", BugHooks.inRecords(LockBugs::stealsLock)),
    USES_STALE_HOST_FACTS("intact-member-", BugHooks.inHosts(HostBugs::usesStaleHostFacts)),
    BOOTSTRAPS_AFTER_JOURNAL_LOSS(
            "no-automatic-bootstrap", BugHooks.extraAction(StateBugs::bootstrapsAfterJournalLoss)),
    SHRINKS_SPEC_TO_ACTUAL_SIZE(
            "member-count-", BugHooks.extraAction(StateBugs::shrinksSpecToActualSize)),
    SKIPS_JOURNAL_INTENT(
            "journal-before-effect", BugHooks.inRecords(StateBugs::skipsJournalIntent)),
    EXPIRES_TIMEOUTS_EARLY("restart-limit", BugHooks.inClock(HostBugs::expiresTimeoutsEarly)),
    FORGETS_REPLACEMENTS(
            "replacement-limit", BugHooks.inRecords(StateBugs::forgetsReplacements), 93),
    FORGETS_RESTARTS("restart-limit", BugHooks.inRecords(StateBugs::forgetsRestarts)),
    FORGETS_REQUESTED_SIZE(
            "member-count-", BugHooks.inRecords(StateBugs::forgetsRequestedSize), 70),
    IGNORES_PAUSE("pause-respected", BugHooks.inRecords(StateBugs::ignoresPause), 188),
    IGNORES_MAINTENANCE(
            "maintenance-respected", BugHooks.inRecords(StateBugs::ignoresMaintenance), 91),
    TRUSTS_MEMBER_RECORD(
            "removed-member-fenced", BugHooks.inHosts(HostBugs::trustsMemberRecord), 1536),
    CACHES_HOST_ADDRESSES(
            "step-targets-named-member", BugHooks.inHosts(HostBugs::cachesHostAddresses), 167),
    TREATS_UNREACHABLE_AS_WIPED(
            "intact-member-", BugHooks.inHosts(HostBugs::treatsUnreachableAsWiped)),
    IGNORES_LAST_LOG_INDEX(
            "no-restart-after-data-loss", BugHooks.inHosts(HostBugs::ignoresLastLogIndex), 157),
    MISSES_ALARMS_OF_REMOVED_MEMBERS(
            "alarms-reported", BugHooks.inEtcd(ProbeBugs::missesAlarmsOfRemovedMembers));

    private final String invariantPrefix;
    private final BugHooks hooks;
    private final long likelySeed;

    PlantedBug(String invariantPrefix, BugHooks hooks) {
        this(invariantPrefix, hooks, 1);
    }

    /// @param invariantPrefix a prefix of the name of the invariant that must detect the bug
    /// @param likelySeed a seed to try first, for bugs that few seeds expose
    PlantedBug(String invariantPrefix, BugHooks hooks, long likelySeed) {
        this.invariantPrefix = invariantPrefix;
        this.hooks = hooks;
        this.likelySeed = likelySeed;
    }

    long likelySeed() {
        return likelySeed;
    }

    BugHooks hooks() {
        return hooks;
    }

    /// Runs the fault phase of a seed and returns the violation, if it is of the expected
    /// invariant.
    Optional<Violation> detect(long seed) {
        try (var run = new Simulation(ScenarioGenerator.storm(seed), hooks, false)) {
            var _ = run.runFaultPhase();
            return Optional.empty();
        } catch (Violation violation) {
            return Optional.of(violation)
                    .filter(seen -> seen.invariant().startsWith(invariantPrefix));
        }
    }
}
