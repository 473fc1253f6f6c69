package dev.quorate.tests.simulation;

import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.quorate.Checkout;
import dev.quorate.manager.simulation.PlantedSource;
import dev.quorate.manager.simulation.Violation;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.FieldSource;

import java.lang.reflect.InvocationTargetException;
import java.nio.file.Path;
import java.util.List;

/// Plants a bug in the source of a real service, and requires that a scenario fails.
@Tag("simulation")
class PlantedServiceBugsTest {
    /// @param file the class below `dev.quorate.app`, or `plan/` or `history/` and a class there
    record Edit(String file, String right, String wrong) {
        boolean inService() {
            return !file.startsWith("plan/") && !file.startsWith("history/");
        }

        Path source() {
            if (file.startsWith("plan/")) {
                return Checkout.source("manager/" + file);
            }
            return Checkout.source((inService() ? "app/" : "backup/") + file);
        }
    }

    /// @param scenario a method of `test`
    record Bug(List<Edit> edits, Class<?> test, String scenario) {
        Bug(String file, String right, String wrong, Class<?> test, String scenario) {
            this(List.of(new Edit(file, right, wrong)), test, scenario);
        }

        boolean inServices() {
            return edits.stream().allMatch(Edit::inService);
        }
    }

    static final List<Bug> BUGS =
            List.of(
                    new Bug(
                            "recovery/OldDataExamination",
                            "Math.min(common, source.get())",
                            "source.get()",
                            SplitBrainScenariosTest.class,
                            "findsWritesWhoseRevisionsTheSourceUsedForOtherRequests"),
                    new Bug(
                            "recovery/InPlaceRun",
                            "planner.compareSourcesAgain(confirmed, stopped)",
                            "confirmed",
                            RecoverySimulationTest.class,
                            "seedsWithAHiddenQuorumPass"),
                    new Bug(
                            "recovery/InPlaceCluster",
                            "!options.overrides().contains(SafetyCheck.SILENT_MEMBERS)",
                            "target.restarts().isPresent()",
                            RecoverySimulationTest.class,
                            "seedsWithAHiddenQuorumPass"),
                    new Bug(
                            "recovery/InPlaceRun",
                            ".requireReplaceable(work.request(), work.choice().from(), view,"
                                    + " served);",
                            ";",
                            RecoverySourceScenariosTest.class,
                            "quorumThatReturnsWhileThePromptWaitsIsLeftAlone"),
                    new Bug(
                            "recovery/InPlaceRun",
                            "requireUnchangedSincePlan();",
                            "",
                            RecoverySourceScenariosTest.class,
                            "specThatChangesWhileThePromptWaitsIsNotOverwritten"),
                    new Bug(
                            "recovery/RecoverySourceSelector",
                            "last.differing().contains(id)",
                            "false",
                            RecoverySourceScenariosTest.class,
                            "memberWhoseHashDiffersIsUsedOnlyOnRequest"),
                    new Bug(
                            "recovery/InPlaceRun",
                            "served && QuorumStarter.hasQuorum(view)",
                            "false",
                            RecoveryScenariosTest.class,
                            "restoreSavesTheOldStateAndBacksUpTheNewOne"),
                    new Bug(
                            "recovery/InPlaceRun",
                            "Optional<Installed> installed =",
                            "if (true) return; Optional<Installed> installed =",
                            RecoveryScenariosTest.class,
                            "restoreSavesTheOldStateAndBacksUpTheNewOne"),
                    new Bug(
                            "recovery/InPlaceRun",
                            "InPlaceErrors.unverified(",
                            "InPlaceErrors.unfinished(",
                            RecoveryScenariosTest.class,
                            "wrongDataIsReportedAndUndone"),
                    new Bug(
                            "recovery/InPlaceCluster",
                            "!named && !lacksWritesOfAnyPod(others)",
                            "false",
                            RecoveryScenariosTest.class,
                            "healthyClusterIsNeitherRecoveredNorUndone"),
                    new Bug(
                            "recovery/Resumption",
                            "case RESUME -> true",
                            "case RESUME -> false",
                            RecoveryScenariosTest.class,
                            "wrongDataIsReportedAndUndone"),
                    new Bug(
                            "recovery/RecoverySourceSelector",
                            "survivors.fetch(copy, bytes);",
                            "",
                            RecoveryScenariosTest.class,
                            "survivorThatIsAheadOfTheBackupsIsChosen"),
                    new Bug(
                            "recovery/RecoverySourceSelector",
                            "sources.add(backups);",
                            "",
                            RecoveryScenariosTest.class,
                            "archiveThatIsAheadOfTheSurvivorIsChosen"),
                    new Bug(
                            "recovery/Relocation",
                            "hosts.add(draining(old.spec(), hosts));",
                            "",
                            RecoveryScenariosTest.class,
                            "restoreMovesToOtherHostsAndUndoReadsTheOldOnes"),
                    new Bug(
                            "recovery/Relocation",
                            "members - (members + 1) % 2",
                            "0",
                            RecoveryScenariosTest.class,
                            "outdatedSpecNeitherRemovesMembersNorDowngrades"),
                    new Bug(
                            "cluster/ChangeService",
                            "claims.requireCurrent(cluster, progress);",
                            "",
                            ManagerScenariosTest.class,
                            "quorumRecoveryRefusesACopyFromBeforeARotation"),
                    new Bug(
                            "status/Diagnoser",
                            "incomplete.map(Refuse::remedy)",
                            "Optional.empty()",
                            GameDaySimulationTest.class,
                            "regressionSeedsPass"),
                    new Bug(
                            "recovery/QuorumStarter",
                            "progress.done(node.restart());",
                            "",
                            AdoptedRecoveryScenariosTest.class,
                            "stoppedUnitsAreStartedInsteadOfReplaced"),
                    new Bug(
                            "recovery/SurvivorBlocker",
                            "selected = selectAgain(selected);",
                            "",
                            AdoptedRecoveryScenariosTest.class,
                            "podsAreNotBlockedIfTheirQuorumReturnsAtThePrompt"),
                    new Bug(
                            "recovery/QuorumStarter",
                            "!members.isEmpty()",
                            "false",
                            RecoveryScenariosTest.class,
                            "intactMembersAreStartedInsteadOfReplaced"),
                    new Bug(
                            "status/rules/ProtectionRules",
                            "archivedUntil().orElse(expected)",
                            "now()",
                            StatusScenariosTest.class,
                            "archiveThatHasStalledForMinutesIsDegraded"),
                    new Bug(
                            "status/rules/Availability",
                            "facts.checks().starved()",
                            "false",
                            StatusScenariosTest.class,
                            "starvedManagerSaysSoAndReportsNoOutage"),
                    new Bug(
                            "status/rules/AutomationRules",
                            "DaemonState.STOPPED && archives",
                            "null",
                            StatusScenariosTest.class,
                            "rollbackWhileTheDaemonWasStoppedIsNeverHealthy"));

    @ParameterizedTest
    @FieldSource("BUGS")
    void scenarioFails(Bug bug, @TempDir Path directory) throws Exception {
        assertThatThrownBy(() -> play(bug, directory))
                .isInstanceOf(InvocationTargetException.class)
                .rootCause()
                .isInstanceOfAny(AssertionError.class, Violation.class);
    }

    /// Shows that the class loader alone makes no scenario fail.
    @Test
    void scenarioPassesWithoutTheBug(@TempDir Path empty) throws Exception {
        Bug first = BUGS.getFirst();

        play(new Bug(List.of(), first.test(), first.scenario()), empty);
    }

    @ParameterizedTest
    @CsvSource({
        "QuorumGuard, view.adopted() && decision, false && decision, stop-before-removal",
        "RejoinPlanner, Optional.of(learner.member().id()), Optional.of(DAEMON ? old :"
                + " learner.member().id()), no-restart-after-data-loss",
        "RejoinPlanner, writeHeader(learner), DAEMON ? start() : writeHeader(learner),"
                + " log-before-start"
    })
    void wrongRepairOfAnAdoptedMemberViolatesAnInvariant(
            String planner, String right, String wrong, String invariant, @TempDir Path directory) {
        // A command's preview would reject a wrong join before the first step, so only the daemon
        // gets it.
        String inDaemon = wrong.replace("DAEMON", "context.operation().unattended()");
        var bug =
                new Bug(
                        "plan/" + planner,
                        right,
                        inDaemon,
                        AdoptedRepairScenariosTest.class,
                        "finishesAReplacementThatHasTimedOut");

        assertThatThrownBy(() -> play(bug, directory))
                .rootCause()
                .hasMessageStartingWith(invariant + ": ");
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = ';',
            value = {
                "notify/ClusterCheck; grace.covers(each, now); false;"
                        + " rebootOfTheManagerSendsNothing; false-alarm",
                "status/rules/CertificateRules; pause().isPresent(); pause().isEmpty();"
                        + " overdueRenewalNamesThePauseAndEndsWithItsSteps; wrong-cause",
                "status/rules/CertificateRules; return Subcommand.CERTS_RENEW.on(cluster); return"
                        + " Subcommand.CERTS_STATUS.on(cluster);"
                        + " overdueRenewalNamesThePauseAndEndsWithItsSteps; wrong-advice"
            })
    void ordinaryMonthFindsWrongWords(
            String file,
            String right,
            String wrong,
            String scenario,
            String invariant,
            @TempDir Path directory) {
        var bug = new Bug(file, right, wrong, OrdinaryMonthSimulationTest.class, scenario);

        assertThatThrownBy(() -> play(bug, directory))
                .rootCause()
                .hasMessageContaining(invariant + ": ");
    }

    /// The adoption starts from the defaults, and gets past the gate without asking.
    @Test
    void adoptionThatReturnsToTheDefaultsDeletesBackups(@TempDir Path directory) {
        var bug =
                new Bug(
                        List.of(
                                new Edit(
                                        "adoption/Baseline",
                                        "signed.or(() -> stored).orElseGet(",
                                        "signed.or(() -> stored.filter(_ -> active)).orElseGet("),
                                new Edit(
                                        "adoption/AdoptionPlanner",
                                        "weakenings(RepairOptIn.before(registry, spec), baseline)",
                                        "List.<SpecDiff.Change>of()"),
                                new Edit(
                                        "adoption/AdoptionService",
                                        "Trust trust = plan.baseline().trust();",
                                        "Trust trust = plan.baseline().trust(); caller ="
                                            + " caller.confirming(dev.quorate.manager.claim.SettingsConfirmation.of(clusters.registry().adoptedBefore(spec.name()).isEmpty()"
                                            + " ? java.util.List.of() : new"
                                            + " dev.quorate.manager.claim.SettingsGate(clusters.managerState().clusterDirectory(spec.name())).weakenings(spec)));")),
                        SettingsSimulationTest.class,
                        "adoptionAfterForgettingKeepsTheRetention");

        assertThatThrownBy(() -> play(bug, directory))
                .rootCause()
                .hasMessageContaining("chosen-retention: ");
    }

    /// The machine registers as a manager, and its file counts as a confirmation of what it omits.
    @Test
    void machineForRestoresThatActsAsAManagerWritesPlainText(@TempDir Path directory) {
        var bug =
                new Bug(
                        "adoption/RegistrationService",
                        "registerToRestore(spec, key, Map.of())",
                        "register(spec, key, Set.of(\"backup.encryption.recipients\","
                                + " \"backup.escrow.recipients\", \"backup.secondary.store\","
                                + " \"backup.retention.window\"))",
                        SettingsSimulationTest.class,
                        "machineThatOnlyRestoresEncryptsItsBackups");

        assertThatThrownBy(() -> play(bug, directory))
                .rootCause()
                .hasMessageContainingAll("chosen-readers: ", "restore-only: ");
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = ';',
            value = {
                // An adoption with the kit creates a new signing key.
                "adoption/AdoptionPlanner; return !fingerprints.isEmpty() ||"
                        + " leakedSince.isPresent(); return true; saved-kit",
                // A compaction hides a fresh installation.
                "history/SampledPuts; sample.from() <= lastStart; false; real-data",
                // Data that equals an older backup is not lost.
                "history/LostHistory; !isOtherData(continuity, revision); beginning =="
                        + " Agreement.EQUAL; real-data"
            })
    void historyDayFindsWrongData(
            String file, String right, String wrong, String invariant, @TempDir Path directory) {
        var bug =
                new Bug(
                        file,
                        right,
                        wrong,
                        HistoryDaySimulationTest.class,
                        "searchUntilAViolation");

        assertThatThrownBy(() -> play(bug, directory))
                .rootCause()
                .hasMessageContaining("[" + invariant);
    }

    private static void play(Bug bug, Path directory) throws Exception {
        var planted = new PlantedSource(directory);
        for (Edit edit : bug.edits()) {
            planted.replace(edit.source(), edit.right(), edit.wrong());
        }
        Class<?> test =
                planted.load(bug.inServices() ? "app|cli|daemon|web|tests" : "\\w+")
                        .loadClass(bug.test().getName());
        var constructor = test.getDeclaredConstructor();
        var scenario = test.getDeclaredMethod(bug.scenario());
        constructor.setAccessible(true);
        scenario.setAccessible(true);
        // The pages' templates are loaded with the thread's class loader.
        Thread thread = Thread.currentThread();
        ClassLoader usual = thread.getContextClassLoader();
        thread.setContextClassLoader(test.getClassLoader());
        try {
            scenario.invoke(constructor.newInstance());
        } finally {
            thread.setContextClassLoader(usual);
        }
    }
}
