package dev.quorate.tests.simulation;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.quorate.app.ProgressListener;
import dev.quorate.app.backup.BackupScope;
import dev.quorate.app.backup.StoreChoice;
import dev.quorate.app.restore.RestorePreflight;
import dev.quorate.app.wiring.Services;
import dev.quorate.backup.catalog.Backup;
import dev.quorate.backup.catalog.Manifest;
import dev.quorate.backup.snapshot.SnapshotBuilder;
import dev.quorate.manager.control.Cluster;
import dev.quorate.manager.etcd.EndpointProbe;
import dev.quorate.manager.etcd.EtcdException.Kind;
import dev.quorate.manager.simulation.ModelSite;
import dev.quorate.manager.spec.HostSpec;
import dev.quorate.manager.spec.value.EtcdVersion;
import dev.quorate.manager.state.ClusterRecord;
import dev.quorate.manager.state.LockManager;
import dev.quorate.manager.state.directory.ManagerState;
import dev.quorate.manager.state.directory.StoredClusterState;
import dev.quorate.tests.local.gameday.Site;
import dev.quorate.tests.support.Directories;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;

/// Tests one refusal of a restore, a quorum recovery or a takeover each.
@Tag("simulation")
class RecoveryRefusalsTest {
    private static final String OVERRIDE = " --override unreachable-hosts --reason checked";

    @Test
    void etcdctlChangesNoMemberIfThatLosesQuorum() throws IOException {
        Story.play(story -> {
            String id = story.run("member list -o json").json().findValuesAsString("id").getLast();
            story.deployment.site.powerOff(1);
            story.deployment.pass(10);

            for (String change :
                    List.of("remove " + id, "add new --peer-urls=https://127.0.0.1:1")) {
                List<String> command = List.of(("etcdctl -c prod -- member " + change).split(" "));
                assertThat(story.deployment.manager.execute(command).expect(6).err())
                        .contains("would be without quorum");
            }
        });
    }

    private interface Check {
        boolean holds() throws IOException;
    }

    /// Plans a mishap before the first step at which a check holds.
    private static void once(Story story, Check check, ModelManager.Mishap mishap) {
        var struck = new AtomicBoolean();
        story.deployment.manager.atEachStep((command, _) -> {
            if (!struck.get() && check.holds()) {
                struck.set(true);
                mishap.strike(command);
            }
        });
    }

    private static void atPrompt(Story story, ModelManager.Mishap mishap) {
        story.deployment.manager.atEachStep((command, prompt) -> {
            if (prompt) {
                mishap.strike(command);
            }
        });
    }

    private static StoredClusterState state(Story story) throws IOException {
        return ManagerState.open(story.deployment.home()).clusterDirectory(Deployment.CLUSTER);
    }

    static boolean isBetweenOperations(Story story) {
        try {
            return state(story).journal().operations().getLast().closed();
        } catch (IOException failed) {
            throw new UncheckedIOException(failed);
        }
    }

    private static Check restoredMembersServe(Story story) {
        ModelSite site = story.deployment.site;
        long old = site.served(1).clusterId();
        return () -> story.deployment.serving().size() == 3 && site.served(1).clusterId() != old;
    }

    /// Asserts that a command fails before its point of no return.
    private static void expectRefusal(Story story, String command, String... texts)
            throws Exception {
        ClusterRecord before = state(story).record();

        var run = story.run(command);

        assertThat(run.exitCode()).isNotZero();
        assertThat(run.err().substring(run.err().indexOf("error: ")))
                .containsIgnoringWhitespaces(texts)
                .contains("next:");
        assertThat(state(story).record()).isEqualTo(before);
    }

    private static void loseTwoMembers(Story story) {
        story.deployment.wipe(1, false);
        story.deployment.wipe(2, false);
    }

    @Test
    void refusesAMemberThatRespondsButCannotBeStoppedEvenWithTheOverride() throws IOException {
        Story.play(story -> {
            String restore = story.backUp();
            story.deployment.site.cutManagement(3);

            expectRefusal(
                    story, restore + OVERRIDE, "cannot stop etcd on h3, where it still responds");
        });
    }

    @Test
    void refusesIfNoHostIsUsable() throws IOException {
        Story.play(story -> {
            String restore = story.backUp();
            Site.HOSTS.forEach(story.deployment.site::powerOff);

            expectRefusal(
                    story, restore + OVERRIDE, "no host of the cluster is reachable and usable");
        });
    }

    @Test
    void dryRunRefusesAHostWithAnObstacle() throws IOException {
        Story.play(story -> {
            String restore = story.backUp();
            story.deployment.site.obstructRestore(2, "systemd is not running");

            expectRefusal(
                    story,
                    restore + " --dry-run",
                    "cannot restore on host h2: systemd is not running");
        });
    }

    @Test
    void refusesAHalfDestroyedCluster() throws IOException {
        Story.play(story -> {
            String restore = story.backUp();
            story.deployment.application.close();
            once(story, () -> story.deployment.serving().size() < 3, command -> command.kill());
            story.run("cluster destroy");

            expectRefusal(story, restore + " --dry-run", "destr");
        });
    }

    @Test
    void doesNotMistakeAMissingCertificateForLostQuorum() throws IOException {
        Story.play(story -> {
            try (Stream<Path> files = Files.walk(story.deployment.home())) {
                for (Path directory : files.filter(file -> file.endsWith("prod-1")).toList()) {
                    Directories.delete(directory);
                }
            }
            story.deployment.probes =
                    (_, _) -> EndpointProbe.unanswered("TLS failed", Kind.UNTRUSTED);

            expectRefusal(
                    story,
                    "dr recover-quorum --dry-run",
                    "the state has no certificate for prod-1");
        });
    }

    @Test
    void refusesABackupWhoseEtcdVersionLacksAFlagOfTheSpec() throws IOException {
        var deployment =
                new Deployment(
                        1,
                        UnaryOperator.identity(),
                        yaml -> yaml.replaceFirst("3\\.6\\.\\d+", "3.5.37"));
        Story.play(
                deployment,
                story -> {
                    String restore = story.backUp();
                    story.run("cluster upgrade 3.6.18").expect(0);
                    story.run("cluster upgrade 3.7.5").expect(0);
                    Path spec =
                            story.spec(stored ->
                                    stored.withFlags(
                                            Map.of("feature-gates", "InitialCorruptCheck=true")));

                    expectRefusal(
                            story,
                            restore + " --dry-run -f " + spec,
                            "this backup needs another etcd version",
                            "feature-gates");
                });
    }

    @Test
    void refusesASpecThatGivesThePortsOfAMemberToAnotherHost() throws IOException {
        Story.play(story -> {
            String restore = story.backUp();
            Path spec =
                    story.spec(stored -> {
                        var hosts = new ArrayList<>(stored.hosts().subList(1, 4));
                        HostSpec old = stored.hosts().getFirst();
                        HostSpec spare = stored.hosts().getLast();
                        hosts.add(
                                new HostSpec(
                                        spare.name(),
                                        spare.address(),
                                        spare.zone(),
                                        spare.ssh(),
                                        spare.clientPort(),
                                        old.peerPort(),
                                        spare.dataDir(),
                                        false));
                        return stored.withHosts(hosts);
                    });

            expectRefusal(story, restore + " -f " + spec, "of a current host to a different host");
        });
    }

    @Test
    void refusesIfAHostReturnsAfterThePlan() throws IOException {
        Story.play(story -> {
            String restore = story.backUp();
            Runnable boot = story.deployment.site.powerOff(3);
            story.deployment.pass(5);
            atPrompt(story, _ -> boot.run());

            expectRefusal(story, restore + OVERRIDE, "changed after this plan was made");
        });
    }

    @Test
    void refusesIfHostsReturnWithALaterRestore() throws IOException {
        Story.play(story -> {
            Path file = story.deployment.root.resolve("old.db");
            story.run("restore run --latest --to-file " + file).expect(0);
            Path copy = story.deployment.root.resolve("copy");
            story.deployment.manager.copyState(copy);
            story.run(story.backUp()).expect(0);
            story.deployment.manager.rollBackState(copy);
            List<Runnable> repairs =
                    Stream.of(1, 2, 3).map(story.deployment.site::hideHost).toList();
            atPrompt(story, _ -> repairs.forEach(Runnable::run));

            try (var _ = story.deployment.unmountStore()) {
                assertThat(
                                story.run("restore run --in-place --from-file " + file + OVERRIDE)
                                        .expect(6)
                                        .err())
                        .containsIgnoringWhitespaces(
                                "an in-place restore that this state does not know");
            }
            assertThat(story.deployment.serving()).containsExactly(1, 2, 3);
        });
    }

    @Test
    void stopsNoMemberOnceTheSnapshotIsGone() throws IOException {
        Story.play(story -> {
            String restore = story.backUp();
            Set<String> before = story.keys();
            story.killAtCommit(restore);
            Path snapshot = state(story).snapshot(state(story).record().incarnation());
            atPrompt(story, _ -> Files.delete(snapshot));

            assertThat(story.run(restore).err()).contains("changed after this plan was made");

            assertThat(story.keys()).containsAll(before);
        });
    }

    @Test
    void doesNotResumeARestoreWhoseMembersHaveServedAndLostTheirData() throws IOException {
        Story.play(story -> {
            String restore = story.backUp();
            once(story, restoredMembersServe(story), command -> command.kill());
            story.run(restore);
            loseTwoMembers(story);

            expectRefusal(
                    story, restore + " --dry-run", "may have served clients", "dr recover-quorum");
        });
    }

    @Test
    void reportsRestoredMembersThatLoseTheirDataBeforeTheVerification() throws IOException {
        Story.play(story -> {
            String restore = story.backUp();
            once(story, restoredMembersServe(story), command -> command.kill());
            story.run(restore);
            atPrompt(story, _ -> loseTwoMembers(story));

            assertThat(story.run(restore).err())
                    .containsIgnoringWhitespaces(
                            "error: cannot resume the restore", "dr recover-quorum");
        });
    }

    @Test
    void recoveryDoesNotPlanWhileAnotherCommandKeepsItFromStartingMembers() throws IOException {
        Story.play(story -> {
            story.deployment.serving().forEach(story.deployment.site::kill);
            var other = new ModelPorts(story.deployment, "other").program;
            once(
                    story,
                    () -> true,
                    command -> {
                        other.start(() -> {
                            var _ =
                                    other.locks()
                                            .take(
                                                    LockManager.Role.OPERATION,
                                                    "member stop",
                                                    "alice");
                            other.sleep(Duration.ofHours(2));
                        });
                        command.freeze(Duration.ofSeconds(2));
                    });

            assertThat(story.run("dr recover-quorum").err())
                    .contains("error: ", "alice")
                    .doesNotContain("SOURCE");
        });
    }

    @Test
    void givesUpOnMembersThatDoNotStayHealthy() throws IOException {
        Story.play(story -> {
            String restore = story.backUp();
            long old = story.deployment.site.served(1).clusterId();
            story.deployment.probes =
                    (host, probe) -> {
                        boolean fails =
                                probe.status().orElseThrow().clusterId() != old
                                        && isBetweenOperations(story);
                        return fails ? EndpointProbe.unanswered("timed out", Kind.DEADLINE) : probe;
                    };

            assertThat(story.run(restore).err())
                    .contains("error: the restored members do not stay healthy");
        });
    }

    @Test
    void backupsOfOtherDataAreNoSource() throws IOException {
        Story.play(story -> {
            Directories.delete(story.deployment.store().resolve("prod/snapshots"));
            loseTwoMembers(story);

            expectRefusal(
                    story, "dr recover-quorum --from backup", "no backup of this data exists");
        });
    }

    @Test
    void emptyDirectoryIsNoSource() throws IOException {
        Story.play(story -> {
            loseTwoMembers(story);
            story.deployment.copiedData = (_, member) -> Directories.delete(member);

            expectRefusal(
                    story,
                    "dr recover-quorum --from prod-3",
                    "it has neither a database nor a log");
        });
    }

    @Test
    void databaseWithoutAReadableKeyIsNoSource() throws IOException {
        Story.play(story -> {
            loseTwoMembers(story);
            story.deployment.copiedData = (_, member) -> MemberFiles.overwritePages(member);

            expectRefusal(story, "dr recover-quorum --from prod-3", "no key can be rescued");
        });
    }

    @Test
    void memberWithACorruptAlarmIsUsedOnlyOnRequest() throws IOException {
        Story.play(story -> {
            loseTwoMembers(story);
            story.deployment.copiedData =
                    (_, member) ->
                            MemberFiles.raiseCorruptAlarm(
                                    story.deployment.site.logged(3, Optional.empty()).orElseThrow(),
                                    member);

            assertThat(story.run("dr recover-quorum --dry-run").expect(0).err())
                    .containsIgnoringWhitespaces(
                            "has a CORRUPT alarm; used only with", "from backup");
            story.run("dr recover-quorum --dry-run --from prod-3").expect(0);
        });
    }

    private static Services services(Story story) {
        return new Services(
                Map.of("QUORATE_HOME", story.deployment.home().toString()),
                new ModelPorts(story.deployment, "preflight").ports());
    }

    private static RestorePreflight preflight(Services services, BackupScope scope)
            throws IOException {
        Cluster cluster = scope.cluster().orElseThrow();
        return new RestorePreflight(
                cluster,
                cluster.spec(),
                services.clusterBinaries(),
                RestorePreflight.Depth.READ_ONLY,
                ProgressListener.NONE);
    }

    @Test
    void readOnlyPreflightReportsAMissingEtcdInsteadOfDownloadingIt() throws IOException {
        Story.play(story -> {
            story.deployment.etcdInstalled = false;
            Services services = services(story);

            try (BackupScope scope =
                    services.repositories()
                            .openForReading(Deployment.CLUSTER, StoreChoice.CONFIGURED)) {
                assertThatThrownBy(
                                preflight(services, scope).etcd(EtcdVersion.DEFAULT).check()::run)
                        .hasMessageContaining("is not installed on this machine");
            }
        });
    }

    @Test
    void preflightRefusesABackupWithAuthenticationIfTheSpecHasNoUser() throws IOException {
        Story.play(story -> {
            story.adopt();
            Path file =
                    SnapshotBuilder.small()
                            .record("auth", "authEnabled", new byte[] {1})
                            .build()
                            .write(story.deployment.root);
            story.run("backup import " + file).expect(0);
            Services services = services(story);

            try (BackupScope scope =
                    services.repositories()
                            .openForReading(Deployment.CLUSTER, StoreChoice.CONFIGURED)) {
                Manifest imported =
                        scope.catalog().backups().stream()
                                .map(Backup::manifest)
                                .filter(manifest -> manifest.auth().enabled())
                                .findFirst()
                                .orElseThrow();
                assertThatThrownBy(preflight(services, scope).credentials(imported).check()::run)
                        .hasMessageContaining("the spec has no user");
            }
        });
    }

    @Test
    void takeoverRefusesSettingsThatChangedAfterItsPlan() throws IOException {
        Story.play(story -> {
            story.run("cluster take-over").expect(0);
            Path claim = story.deployment.home().resolve("clusters/prod/claim.json");
            byte[] earlier = Files.readAllBytes(claim);
            story.run("cluster take-over").expect(0);
            atPrompt(story, _ -> Files.write(claim, earlier));

            expectRefusal(story, "cluster take-over", "changed after this plan was made");
        });
    }
}
