package dev.quorate.tests.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.Remedy;
import dev.quorate.backup.catalog.Gap;
import dev.quorate.backup.format.LineageId;
import dev.quorate.backup.repository.BackupRepository;
import dev.quorate.backup.repository.Stores;
import dev.quorate.certs.ClusterPki;
import dev.quorate.certs.SigningKey;
import dev.quorate.manager.plan.model.Intent;
import dev.quorate.manager.plan.model.PlanStep;
import dev.quorate.manager.simulation.ModelProgram;
import dev.quorate.manager.simulation.RemedyJson;
import dev.quorate.manager.spec.HostSpec;
import dev.quorate.manager.spec.ManagedSpec;
import dev.quorate.manager.spec.value.StoreAddress;
import dev.quorate.manager.state.Journal;
import dev.quorate.manager.state.ReconcileStatus;
import dev.quorate.manager.state.directory.ManagerState;
import dev.quorate.tests.support.CommandRun;
import dev.quorate.tests.support.Directories;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import tools.jackson.databind.JsonNode;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicBoolean;

/// Tests that HEALTHY means healthy and protected, with no objective in the spec, and that all
/// front ends say so.
@Tag("simulation")
class StatusScenariosTest {
    @Test
    void healthyStatusHasNoRowThatOnlySaysUnknown() throws IOException {
        Story.play(story ->
                assertThat(story.run("cluster status -o wide").out())
                        .contains("HEALTHY")
                        .doesNotContainPattern("(?m)^\\w+ +unknown"));
    }

    @Test
    void newClusterWithoutDaemonIsHealthyUntilTwoBackupsAreMissing() throws IOException {
        Story.play(story -> {
            assertThat(FrontEnds.expect(story, "healthy").findValuesAsString("reason"))
                    .containsExactly("DaemonNotRunning");
            story.deployment.application.close();
            story.deployment.site.pass(Duration.ofHours(1));
            FrontEnds.expect(story, "healthy");

            story.deployment.site.pass(Duration.ofMinutes(80));

            FrontEnds.expect(story, "degraded", "BackupOverdue");
            story.day.recover();
        });
    }

    @Test
    void authenticationDoesNotStopTheBackupsOfAManagedCluster() throws IOException {
        Story.play(story -> {
            story.deployment.authEnabled = true;

            story.run("backup now").expect(0);
            FrontEnds.expect(story, "healthy");
        });
    }

    @Test
    void deniedBackupsAreDegraded() throws IOException {
        Story.play(story -> {
            story.adopt();
            FrontEnds.expect(story, "healthy");

            story.deployment.authEnabled = true;

            assertThat(
                            RemedyJson.text(
                                    FrontEnds.expect(story, "degraded", "BackupsDenied")
                                            .path("next")))
                    .contains("external.auth");
        });
    }

    @Test
    void archiveThatHasStalledForMinutesIsDegraded() throws IOException {
        Story.play(story -> {
            story.deployment.manager.startDaemon();
            try (var _ = story.deployment.unmountStore()) {
                story.deployment.pass(60);
                FrontEnds.expect(story, "healthy");
                story.deployment.pass(90);
                FrontEnds.expect(story, "degraded", "ArchiveStalled", "StoreUnreachable");
                assertThat(FrontEnds.compare(story))
                        .contains(
                                "only if the backup store returns: any point",
                                "Backups: only if the backup store returns: the latest restorable"
                                        + " point");
            }
            story.deployment.pass(30);
            FrontEnds.expect(story, "healthy");
            assertThat(FrontEnds.compare(story)).doesNotContain("store returns");
        });
    }

    @Test
    void idleClusterWithoutItsStoreIsDegraded() throws IOException {
        Story.play(story -> {
            story.deployment.manager.startDaemon();
            story.deployment.application.close();
            story.deployment.pass(15);

            Directories.delete(story.deployment.store().resolve("prod"));
            story.deployment.pass(150);

            FrontEnds.expect(story, "degraded", "StoreUnreachable");
        });
    }

    @Test
    void emptiedStoreDoesNotReopenTheLineageBeforeARollback() throws IOException {
        Story.play(story -> {
            story.adopt();
            Runnable rollBack = story.deployment.site.takeDiskImages();
            story.deployment.pass(15);
            story.backUp();
            rollBack.run();
            story.deployment.pass(40);
            story.run("backup now");
            String lineage =
                    FrontEnds.expect(story, "critical", "HistoryLost").path("lineage").asString();
            story.run("backup accept-loss").expect(0);
            Path folder = story.deployment.store().resolve("prod");
            Directories.delete(folder);
            Files.createDirectory(folder);

            story.run("backup now");
            story.deployment.manager.startDaemon();
            story.deployment.pass(30);
            story.run("backup now --wait");

            assertThat(folder.resolve("snapshots").toFile().list()).containsExactly(lineage);
            assertThat(folder.resolve("log").toFile().list()).containsExactly(lineage);
        });
    }

    @Test
    void starvedManagerBlamesNoSingleMember() throws IOException {
        Story.play(story -> {
            story.deployment.starved = true;
            var _ = story.deployment.site.cutFromManager(2);

            FrontEnds.expect(story, "unknown", "ManagerStarved");
        });
    }

    @Test
    void healthyClusterHasTheRemedyForACrashLoopThatARunningDaemonReports() throws IOException {
        Story.play(story -> {
            story.deployment.manager.startDaemon();
            story.deployment.pass(5);
            story.deployment.manager.daemon().orElseThrow().freeze(Duration.ofMinutes(5));

            assertThat(nextAfterRefusal(story, "CRASH_LOOP")).isEqualTo("read its log");
            assertThat(nextAfterRefusal(story, "QUORUM_LOST")).doesNotContain("read its log");
            story.deployment.manager.killDaemon();
            assertThat(nextAfterRefusal(story, "CRASH_LOOP")).doesNotContain("read its log");
        });
    }

    private static String nextAfterRefusal(Story story, String reason) throws Exception {
        ManagerState.open(story.deployment.home())
                .cluster(Deployment.CLUSTER)
                .orElseThrow()
                .write(
                        ReconcileStatus.of(
                                ReconcileStatus.Kind.REFUSED,
                                reason,
                                "prod-2 needs an operator",
                                Remedy.check("read its log"),
                                Instant.EPOCH,
                                Optional.empty()));
        return RemedyJson.text(story.run("cluster status -o json").json().path("next"));
    }

    @Test
    void hungDaemonIsAWarningUntilTheArchiveHasStalled() throws IOException {
        Story.play(story -> {
            story.deployment.manager.startDaemon();
            story.deployment.manager.daemon().orElseThrow().freeze(Duration.ofMinutes(5));
            story.deployment.pass(20);
            assertThat(FrontEnds.expect(story, "healthy").toString()).contains("is not responding");

            story.deployment.pass(150);

            FrontEnds.expect(story, "degraded", "ArchiveStalled");
        });
    }

    @Test
    void deletedBackupsStayUnhealthyUntilARestorePointExists() throws IOException {
        Story.play(story -> {
            story.deployment.manager.startDaemon();
            story.deployment.pass(15);

            Directories.delete(story.deployment.store().resolve("prod/snapshots"));
            story.deployment.manager.killDaemon();
            story.run("backup accept-loss").expect(0);

            FrontEnds.expect(story, "degraded", "NoRestorePoint", "DaemonStopped");
            story.day.recover();
        });
    }

    @Test
    void recoveryWindowIsUncertainWhileBackupsAreMissing() throws IOException {
        Story.play(story -> {
            story.run("backup now").expect(0);
            story.deployment.manager.startDaemon();
            story.deployment.pass(15);

            try (var files = Files.walk(story.deployment.store().resolve("prod/snapshots"))) {
                var manifests = files.filter(file -> file.endsWith("manifest.json"));
                Directories.delete(manifests.sorted().toList().getLast().resolveSibling(""));
            }
            story.deployment.pass(15);

            assertThat(story.run("cluster status").expect(4).out())
                    .contains("uncertain, because backups are missing: ");
            assertThat(FrontEnds.compare(story))
                    .contains("uncertain, because backups are missing: ");
        });
    }

    @Test
    void daemonFindsDeletedBackups() throws IOException {
        Story.play(story -> {
            story.deployment.manager.startDaemon();
            story.deployment.pass(15);

            Directories.delete(story.deployment.store().resolve("prod/snapshots"));
            story.deployment.pass(15);

            FrontEnds.expect(story, "critical", "BackupsMissing");
            assertThat(story.run("cluster status").out())
                    .doesNotContainPattern("Recovery +any point");

            story.run("cluster pause --reason audit").expect(0);
            story.deployment.wipe(2, false);
            story.deployment.pass(3);
            assertThat(story.run("cluster status").expect(4).err())
                    .as("a repair does not wait for the backups")
                    .contains("Next: quorate member replace prod-2");
        });
    }

    @Test
    void restoredDataWithoutABackupIsDegraded() throws IOException {
        Story.play(story -> {
            String restore = story.backUp();
            story.deployment.manager.plan(40, _ -> story.deployment.unmountStore());

            story.run(restore).expect(0);

            FrontEnds.expect(story, "degraded", "NoRestorePoint");
        });
    }

    @Test
    void rollbackWhileTheDaemonWasStoppedIsNeverHealthy() throws IOException {
        Story.play(story -> {
            story.adopt();
            story.deployment.manager.startDaemon();
            Runnable rollBack = story.deployment.site.takeDiskImages();
            story.deployment.pass(15);
            long before = FrontEnds.expect(story, "healthy").path("revision").asLong();
            story.deployment.manager.killDaemon();

            rollBack.run();
            story.deployment.pass(40);

            assertThat(
                            FrontEnds.expect(story, "degraded", "DaemonStopped")
                                    .path("revision")
                                    .asLong())
                    .isGreaterThan(before);
            story.deployment.manager.startDaemon();
            FrontEnds.expect(story, "critical", "HistoryLost");
            story.run("backup accept-loss").expect(0);
            FrontEnds.expect(story, "healthy");
        });
    }

    @Test
    void rollbackThatACompactionHidesIsNotHealthy() throws IOException {
        Story.play(story -> {
            story.adopt();
            story.deployment.manager.startDaemon();
            Runnable rollBack = story.deployment.site.takeDiskImages();
            story.deployment.pass(15);
            story.deployment.manager.killDaemon();
            rollBack.run();
            story.deployment.pass(40);
            story.deployment.application.compact();

            story.deployment.manager.startDaemon();

            FrontEnds.expect(story, "degraded", "ContinuityUnverified");
            story.run("backup accept-loss").expect(0);
            FrontEnds.expect(story, "healthy");
        });
    }

    @Test
    void overdueBackupNamesThePausedSchedule() throws IOException {
        Story.play(story -> {
            story.run("backup schedule pause snapshot --reason migration").expect(0);
            story.deployment.application.close();

            story.deployment.site.pass(Duration.ofMinutes(140));

            assertThat(
                            RemedyJson.text(
                                    FrontEnds.expect(story, "degraded", "BackupOverdue")
                                            .at("/conditions/0/remedy")))
                    .contains("quorate backup schedule resume snapshot -c prod");
        });
    }

    @Test
    void rollbackOfMostOfTheHistoryIsCriticalWithoutADaemon() throws IOException {
        Story.play(story -> {
            story.adopt();
            Runnable rollBack = story.deployment.site.takeDiskImages();
            story.deployment.pass(60);
            story.backUp();

            rollBack.run();
            story.deployment.pass(4);

            FrontEnds.expect(story, "critical", "HistoryLost");
            story.run("backup now");
            assertThat(
                            RemedyJson.text(
                                    FrontEnds.expect(story, "critical", "HistoryLost")
                                            .path("next")))
                    .contains("accept-loss");
        });
    }

    @Test
    void adoptedClusterIsRepairedByItsOwner() throws IOException {
        Story.play(story -> {
            story.adopt();

            story.deployment.site.kill(2);
            story.deployment.pass(4);
            assertThat(
                            RemedyJson.text(
                                    FrontEnds.expect(
                                                    story,
                                                    "degraded",
                                                    "MemberUnhealthy",
                                                    "NoFailureTolerance")
                                            .path("next")))
                    .isEqualTo("quorate dr runbook -c prod");
            assertThat(story.run("member replace prod-2").expect(6).err()).contains("is adopted");
            story.deployment.site.kill(3);
            story.deployment.pass(4);
            FrontEnds.expect(story, "critical", "QuorumLost", "MemberUnhealthy");
        });
    }

    @Test
    void majorityInOneZoneIsDegradedUntilTheMembersAreSpread() throws IOException {
        Story.play(story -> {
            story.run("cluster apply -f " + story.spec(stored -> inZones(stored, "aaabc")))
                    .expect(0);

            FrontEnds.expect(story, "degraded", "ZoneMajority");
            story.day.recover();
            assertThat(story.deployment.serving()).hasSize(3).contains(4, 5);
        });
    }

    @Test
    void twoZonesCannotAvoidAMajority() throws IOException {
        Story.play(story -> {
            story.run("cluster apply -f " + story.spec(stored -> inZones(stored, "aabbb")))
                    .expect(0);

            FrontEnds.expect(story, "healthy");
        });
    }

    @Test
    void starvedManagerSaysSoAndReportsNoOutage() throws IOException {
        Story.play(story -> {
            try (var _ = story.deployment.starveManager()) {
                FrontEnds.expect(story, "unknown", "ManagerStarved");
            }
            FrontEnds.expect(story, "healthy");
        });
    }

    @Test
    void starvedManagerStillReportsMembersThatHaveExited() throws IOException {
        Story.play(story -> {
            story.deployment.site.kill(1);
            story.deployment.site.kill(2);

            try (var _ = story.deployment.starveManager()) {
                FrontEnds.expect(story, "unknown", "Unreachable", "MemberUnhealthy");
            }
        });
    }

    @Test
    void twoEmptyHostsOfFiveCanBeReplacedOneByOne() throws IOException {
        Story.play(story -> {
            story.run("cluster scale 5").expect(0);
            story.deployment.wipe(1, true);
            story.deployment.wipe(2, true);

            story.day.recover();

            assertThat(story.deployment.serving()).hasSize(5);
        });
    }

    @Test
    void listsShowEachClusterAndItsDaemon() throws IOException {
        Story.play(story -> {
            assertThat(
                            story.deployment
                                    .manager
                                    .execute(List.of("daemon", "status", "-o", "json"))
                                    .json()
                                    .path("running")
                                    .asBoolean())
                    .isFalse();
            story.deployment.manager.startDaemon();
            assertThat(story.deployment.manager.execute(List.of("daemon", "status")).out())
                    .contains("prod", "running");
            assertThat(story.day.succeed("cluster list").out()).contains("HEALTHY");

            story.run("cluster destroy --wait").expect(0);

            assertThat(story.day.succeed("cluster list").out()).doesNotContain("prod ");
            assertThat(story.day.succeed("cluster list --all").out()).contains("DESTROYED");
        });
    }

    @Test
    void interruptedDestroyOffersBothWaysOut() throws IOException {
        Story.play(story -> {
            story.deployment.manager.plan(8, ModelProgram::kill);
            story.run("cluster destroy").expect(137);

            assertThat(story.run("cluster status").err())
                    .contains(
                            "# finish it",
                            "Or:   quorate cluster apply -c prod  # keep the cluster");
        });
    }

    @Test
    void pauseMaintenanceAndAStoppedMemberAreNamed() throws IOException {
        Story.play(story -> {
            story.run("cluster pause --reason audit").expect(0);
            story.run("member maintenance prod-2 --for 1h").expect(0);
            story.run("member stop prod-2").expect(0);

            JsonNode status =
                    FrontEnds.expect(story, "degraded", "MemberUnhealthy", "NoFailureTolerance");

            assertThat(status.path("conditions").findValuesAsString("reason"))
                    .contains("RepairPaused", "MemberInMaintenance");
            assertThat(RemedyJson.text(status.path("next"))).contains("member start prod-2");
        });
    }

    @Test
    void adoptedClusterIsNeverToldToChangeItsMembers() throws IOException {
        Story.play(story -> {
            story.adopt();

            story.deployment.site.kill(3);
            story.deployment.pass(5);
            assertThat(story.run("cluster status").expect(3).err())
                    .doesNotContain("quorate member");
            story.deployment.site.kill(2);
            story.deployment.pass(5);
            assertThat(story.run("cluster status").expect(4).err())
                    .contains("dr runbook")
                    .doesNotContain("quorate member");
        });
    }

    @Test
    void silentMajorityIsInspectedAndNotStarted() throws IOException {
        Story.play(story -> {
            for (int host : List.of(2, 3)) {
                var _ = story.deployment.site.cutFromPeers(host);
                var _ = story.deployment.site.cutFromManager(host);
            }
            story.deployment.pass(5);

            assertThat(story.run("cluster status").expect(4).err())
                    .contains("Next: quorate member logs prod-2")
                    .doesNotContain("cluster apply");
        });
    }

    @ParameterizedTest
    @ValueSource(strings = {"", " --with h4"})
    void replacementRemovesAMemberThatIsLostMeanwhileBeforeTheHealthyOne(String host)
            throws IOException {
        Story.play(story -> {
            var wiped = new AtomicBoolean();
            story.deployment.site.every(
                    Duration.ofMillis(10),
                    () -> {
                        if (story.deployment.hasData(4) && !wiped.getAndSet(true)) {
                            story.deployment.wipe(3, false);
                        }
                    });

            assertThat(story.run("member replace prod-2" + host).expect(0).err())
                    .containsSubsequence("Removed prod-3", "Promoted prod-5", "Removed prod-2");
        });
    }

    @Test
    void twoVotersAreDegraded() throws IOException {
        Story.play(story -> {
            story.run("member remove prod-3").expect(3);

            assertThat(
                            RemedyJson.text(
                                    FrontEnds.expect(story, "degraded", "MembersMissing")
                                            .path("next")))
                    .contains("cluster scale 3");
        });
    }

    @Test
    void daemonDoesNotRestartARemovedMemberWithoutQuorum() throws IOException {
        Story.play(story -> {
            story.deployment.site.removeMember(3);
            story.deployment.pass(2);
            story.deployment.site.wipe(2, false);
            story.deployment.manager.startDaemon();
            story.deployment.pass(90);

            Journal journal =
                    ManagerState.open(story.deployment.home()).clusterDirectory("prod").journal();
            assertThat(journal.operations())
                    .filteredOn(operation -> operation.intent() instanceof Intent.Repair)
                    .flatMap(Journal.Operation::entries)
                    .noneMatch(entry -> entry.step().orElse(null) instanceof PlanStep.StartMember);
            assertThat(story.run("cluster history -o json").out())
                    .contains("prod-3 is not restarted");
            assertThat(story.run("cluster status").err())
                    .containsSubsequence("dr recover-quorum", "member start prod-3", "was removed");
            assertThat(story.run("member start prod-3 --dry-run").err()).contains("Start prod-3");
        });
    }

    /// @param zones one letter for each host
    private static ManagedSpec inZones(ManagedSpec spec, String zones) {
        var hosts = new ArrayList<HostSpec>();
        for (HostSpec host : spec.hosts()) {
            String zone = String.valueOf(zones.charAt(hosts.size()));
            hosts.add(
                    new HostSpec(
                            host.name(),
                            host.address(),
                            zone,
                            true,
                            host.clientPort(),
                            host.peerPort(),
                            host.localDataDir()));
        }
        return spec.withHosts(hosts);
    }

    @Test
    void backupStatusShowsTheWindowWithOrWithoutTheCluster() throws IOException {
        Story.play(story -> {
            var running = story.run("backup status -o json").expect(0).json();
            story.deployment.serving().forEach(story.deployment.site::kill);

            assertThat(running.at("/items/0/lastRevision").asLong())
                    .isPositive()
                    .isLessThan(running.at("/archive/clusterRevision").asLong());
            assertThat(story.run("backup status").expect(0).out())
                    .containsSubsequence("Local", "revision unknown", "FIRST REV");
        });
    }

    @Test
    void backupStatusFailsForAGapAfterTheLastRestorePoint() throws IOException {
        Story.play(story -> {
            var lineage =
                    new LineageId(FrontEnds.expect(story, "healthy").path("lineage").asString());
            SigningKey key =
                    ClusterPki.open(story.deployment.home().resolve("clusters/prod/pki")).signer();
            try (var store = Stores.open(new StoreAddress.Directory(story.deployment.store()))) {
                BackupRepository.open(store, "prod")
                        .log(key.verifyingKey())
                        .record(
                                Gap.ofLoss(lineage, 2, 5, "compacted", story.deployment.site.now()),
                                key);
            }

            assertThat(story.run("backup status").expect(3).out()).contains("compacted");
        });
    }

    @Test
    void suggestsNoCommandWhileTheDaemonReplacesAMember() throws IOException {
        Story.playOnServers(
                1,
                3,
                "",
                story -> {
                    story.deployment.manager.startDaemon();
                    story.deployment.pass(5);
                    story.deployment.wipe(2, false);
                    story.deployment.pass(2);

                    var screens = new ArrayList<String>();
                    for (int i = 0; i < 100; i++) {
                        CommandRun status = story.run("cluster status -o wide");
                        if (status.exitCode() == 0) {
                            break;
                        }
                        screens.add(status.out() + status.err());
                        story.deployment.site.pass(Duration.ofMillis(150));
                    }

                    assertThat(screens)
                            .anyMatch(screen -> screen.contains("after a grace period"))
                            .anyMatch(screen ->
                                    screen.contains("automatic repair, started by daemon"))
                            .noneMatch(screen ->
                                    screen.contains("quorate member")
                                            || screen.contains("quorate cluster"));
                    FrontEnds.expect(story, "healthy");
                });
    }

    @Test
    void saysThatTheDataOfBlankServersIsLost() throws IOException {
        Story.playOnServers(story -> {
            for (int host = 1; host <= 3; host++) {
                story.deployment.wipe(host, true);
            }
            story.deployment.pass(5);

            assertThat(story.run("cluster status").out())
                    .contains("all members have lost their data", "reads and writes fail")
                    .doesNotContain("may still be served");

            var _ = story.deployment.site.hideHost(1);
            assertThat(story.run("cluster status").out()).doesNotContain("all members have lost");
        });
    }

    @Test
    void mentionsNoRestoreInPlaceForAClusterThatIsOnlyBackedUp() throws IOException {
        Story.playOnServers(story -> {
            story.adopt();

            assertThat(story.run("cluster status").out()).doesNotContain("in place");
            assertThat(story.run("cluster status -o wide").out()).contains("restore in place");
        });
    }
}
