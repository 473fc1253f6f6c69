package dev.quorate.cli.command;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.Failure;
import dev.quorate.Remedy;
import dev.quorate.Subcommand;
import dev.quorate.cli.Main;
import dev.quorate.cli.Shell;
import dev.quorate.io.DurableFiles;
import dev.quorate.manager.control.Cluster;
import dev.quorate.manager.host.MemberRecord;
import dev.quorate.manager.plan.model.Intent;
import dev.quorate.manager.plan.model.PlanStep;
import dev.quorate.manager.spec.HostSpec;
import dev.quorate.manager.spec.codec.SpecReader;
import dev.quorate.manager.spec.codec.SpecWriter;
import dev.quorate.manager.spec.value.EtcdVersion;
import dev.quorate.manager.spec.value.Incarnation;
import dev.quorate.manager.spec.value.MemberId;
import dev.quorate.manager.state.ClusterRecord;
import dev.quorate.manager.state.ClusterRecord.State;
import dev.quorate.manager.state.Journal;
import dev.quorate.manager.state.ReconcileStatus;

import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/// The commands that errors suggest can be run as printed. The test cluster has no running members.
class RemedyTest {
    @TempDir Path directory;

    private Shell shell;

    @BeforeEach
    void oneCluster() throws IOException {
        shell = new Shell(directory.resolve("home"));
        shell.register("dev");
    }

    private void become(State state) throws IOException {
        var stateRoot =
                shell.environment()
                        .services()
                        .clusters()
                        .managerState()
                        .cluster("dev")
                        .orElseThrow();
        stateRoot.write(stateRoot.record().in(state));
    }

    @Test
    void unconfirmedChangeSuggestsTheCommandThatPrompts() {
        var paused = shell.run("cluster", "pause", "dev", "--reason", "moving the racks");
        var destroyed = shell.run("cluster", "destroy", "-c", "dev");

        assertThat(paused.exit()).isEqualTo(7);
        assertThat(paused.err())
                .contains(
                        "next:  quorate cluster pause dev --reason 'moving the racks'"
                                + System.lineSeparator());
        assertThat(destroyed.exit()).isEqualTo(7);
        assertThat(destroyed.err())
                .contains("next:  quorate cluster destroy -c dev" + System.lineSeparator());
    }

    @ParameterizedTest
    @CsvSource({
        "--yes -c dev, -c dev",
        "-y --no-input -c dev, -c dev",
        "-yc dev, -c dev",
        "-c dev --yes=true --confirm other, -c dev",
        "--confirm=other -c dev, -c dev"
    })
    void repeatedCommandAsksForConfirmationAgain(String given, String suggested) {
        var refused = shell.run(("cluster destroy " + given).split(" "));

        assertThat(refused.exit()).isEqualTo(7);
        assertThat(refused.err())
                .endsWith("next:  quorate cluster destroy %s\n".formatted(suggested));
    }

    @Test
    void neverPrintsAKeyThatWasGivenAsTheIdentityFile() {
        var refused =
                shell.run(
                        "restore undo -c dev -o json --identity AGE-SECRET-KEY-1GFPYY".split(" "));

        assertThat(refused.exit()).isEqualTo(2);
        assertThat(refused.out() + refused.err())
                .contains("not the key itself")
                .doesNotContain("GFPYY");
    }

    @Test
    void rejectsThePlaceholderAsAReason() {
        var refused =
                shell.run("member stop -c dev --override quorum-margin --reason REASON".split(" "));

        assertThat(refused.exit()).isEqualTo(2);
        assertThat(refused.err()).contains("replace the placeholder REASON");
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            value = {
                "''|quorate restore undo -c dev  # note|quorate restore undo -c dev --identity FILE"
                        + "  # note",
                "''|quorate dr drill -c plain|quorate dr drill -c plain",
                "''|quorate dr drill -c unknown|quorate dr drill -c unknown",
                "''|quorate cluster status -c dev|quorate cluster status -c dev",
                "''|quorate restore run -c dev --from-file f --in-place|quorate restore run -c dev"
                        + " --from-file f --in-place",
                "--identity=a$b|quorate dr recover-quorum -c dev|quorate dr recover-quorum -c dev"
                        + " --identity 'a$b'",
                "--identity k|quorate restore plan -c dev --identity FILE --latest|quorate restore"
                        + " plan -c dev --identity k --latest",
                "--identity k -y|run the same command with --identity FILE  # note|quorate restore"
                        + " undo -c dev --identity FILE  # note",
                "--store file:///b|quorate backup list -c dev|quorate backup list -c dev --store"
                        + " file:///b",
                "--store file:///b|quorate backup list -c plain|quorate backup list -c plain",
                "--store file:///b|quorate restore undo -c dev|quorate restore undo -c dev"
                        + " --identity FILE",
                "--confirm dev|run the same command with --wait|quorate restore undo -c dev --wait",
                "--wait|run the same command with --wait|quorate restore undo -c dev --wait",
                "''|quorate cluster history -c NAME|quorate cluster history -c dev",
                "''|quorate cluster create -c NAME|quorate cluster create -c NAME",
                "-y|run the same command with sudo|sudo QUORATE_HOME=STATE quorate restore undo -c"
                        + " dev",
                "''|run the same command with --override x --reason REASON|quorate restore undo -c"
                        + " dev --override x --reason REASON"
            })
    void completesSuggestedCommands(String options, String remedy, String completed)
            throws IOException {
        shell.register("plain");
        encryptBackups();
        var arguments = ("restore undo -c dev " + options).split(" ");
        var command =
                Main.commandLine(shell.environment(), arguments)
                        .parseArgs(arguments)
                        .asCommandLineList()
                        .getLast();

        assertThat(command.<BaseCommand>getCommand().forSameStore(parse(remedy)).text())
                .isEqualTo(completed.replace("STATE", shell.stateRoot().toString()));
    }

    @Test
    void commandsOnATerminalNameAnotherStateDirectory() {
        Environment piped = shell.environment();
        var onTerminal =
                new Environment(piped.variables(), true, piped.input(), piped.ports(), true);

        assertThat(Shell.run(onTerminal, "cluster", "status", "-c", "nowhere").err())
                .contains("QUORATE_HOME=" + shell.stateRoot() + " quorate cluster ");
    }

    @ParameterizedTest
    @CsvSource({"'', inherited", "--identity given, given"})
    void identityDefaultsToTheVariable(String options, String file) {
        var plain = shell.environment();
        var variables = new HashMap<>(plain.variables());
        variables.put("QUORATE_IDENTITY", "inherited");
        var arguments = ("restore undo -c dev " + options).split(" ");
        var command =
                Main.commandLine(
                                new Environment(variables, false, plain.input(), plain.clock()),
                                arguments)
                        .parseArgs(arguments)
                        .asCommandLineList()
                        .getLast();

        assertThat(command.getCommandSpec().findOption("--identity").<List<Path>>getValue())
                .containsExactly(Path.of(file));
        assertThat(
                        command.<BaseCommand>getCommand()
                                .forSameStore(
                                        Subcommand.DR_DRILL.on("dev").with("--identity", "FILE"))
                                .text())
                .isEqualTo("quorate dr drill -c dev --identity " + file);
    }

    @Test
    void statusAndRunbookOfEncryptedClusterAskForTheIdentity() throws IOException {
        encryptBackups();

        assertThat(shell.run("cluster", "status", "dev", "-o", "json").out())
                .contains("quorate dr recover-quorum -c dev --identity FILE");
        assertThat(shell.run("dr", "runbook", "-c", "dev").out())
                .contains("quorate dr recover-quorum -c dev --identity FILE\n")
                .doesNotContain("--yes", "--confirm");
    }

    private void encryptBackups() throws IOException {
        try (var cluster = shell.environment().services().clusters().open("dev")) {
            var text =
                    SpecWriter.yaml(cluster.spec())
                            .replace(
                                    "\n  backup:\n",
                                    "\n"
                                        + "  backup:\n"
                                        + "    encryption: {recipients:"
                                        + " [age1zvkyg2lqzraa2lnjvqej32nkuu0ues2s82hzrye869xeexvn73equnujwj]}\n");
            cluster.write(
                    new SpecReader(directory.resolve("store")).readStored("", text).orThrow());
        }
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "cluster status dev",
                "cluster apply -c dev --dry-run",
                "cluster apply -c dev --yes",
                "cluster scale 3 -c dev --dry-run",
                "member list -c dev",
                "member add -c dev",
                "member replace dev-1 -c dev",
                "member start -c dev"
            })
    void destroyedClusterIsReportedAsDestroyed(String line) throws IOException {
        become(State.DESTROYED);

        var result = shell.run(line.split(" "));

        assertThat(result.exit()).isEqualTo(5);
        assertThat(result.err())
                .contains(
                        "cluster dev was destroyed",
                        "quorate restore plan -c dev --latest --as dev-new --local 1");
    }

    @Test
    void dryRunRefusesToCreateExistingCluster() throws IOException {
        become(State.ACTIVE);

        var shown = shell.run("cluster", "create", "dev", "--local", "3", "--dry-run");

        assertThat(shown.exit()).isEqualTo(6);
        assertThat(shown.err()).contains("dev");
    }

    /// Runs, as a dry run, the command that the output suggests for resuming.
    private Shell.Result goOn(Shell.Result result) {
        var named =
                Pattern.compile(
                                "quorate (.*\\S)\\s+# resume it\\s+(?:Or: +)?quorate cluster"
                                        + " destroy -c dev  # (?:or )?abandon it")
                        .matcher(result.err());
        assertThat(named.find()).as(result.err()).isTrue();
        return shell.run((named.group(1) + " --dry-run").split(" "));
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "cluster status dev",
                "cluster apply -c dev --dry-run",
                "cluster apply -c dev --yes",
                "member start -c dev"
            })
    void incompleteBootstrapSuggestsResumeInsteadOfRestore(String line) throws IOException {
        become(State.BOOTSTRAPPING);
        try (var cluster =
                shell.environment().services().clusters().registry().openManaged("dev")) {
            // Validating flags would require the etcd binary.
            cluster.write(cluster.spec().withFlags(Map.of()));
            begin(
                    cluster,
                    new Intent.Create(new Incarnation("dev-1"), List.of()),
                    "cluster create dev");
        }

        var result = shell.run(line.split(" "));

        assertThat(result.err()).doesNotContain("restore");
        var again = goOn(result);
        assertThat(again.exit()).as(again.err()).isZero();
        assertThat(again.out()).contains("Would create cluster \"dev\": 1 member,");
    }

    private static void begin(Cluster cluster, Intent intent, String command) throws IOException {
        var now = Instant.now();
        cluster.state()
                .journal()
                .begin(Journal.id(intent, now), intent, Optional.empty(), "ann", command, 1, now)
                .intent(new PlanStep.StopMember("local-1", "dev-1"), "", now);
    }

    @Test
    void incompleteRestoreSuggestsItsOriginalCommand() throws IOException {
        try (var cluster = shell.environment().services().clusters().registry().open("dev")) {
            var known = cluster.record();
            cluster.state()
                    .write(
                            new ClusterRecord(
                                    known.format(),
                                    known.name(),
                                    known.uid(),
                                    known.incarnation(),
                                    known.createdAt(),
                                    State.BOOTSTRAPPING,
                                    "old at revision 7"));
            begin(
                    cluster,
                    new Intent.Restore(new Incarnation("dev-1"), List.of()),
                    "restore run -c old --latest --as dev --local 1");
        }

        var again = goOn(shell.run("cluster", "status", "dev"));

        assertThat(again.exit()).as(again.err()).isEqualTo(5);
        assertThat(again.err()).contains("\"old\"");
    }

    /// The incomplete cluster will store its own backups in a different location.
    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void incompleteRestoreUnderSameNameStillUsesOriginalBackups(boolean served) throws IOException {
        become(State.DESTROYED);
        var store = directory.resolve("home/store");
        Files.createDirectories(store.resolve("dev"));
        var clusters = shell.environment().services().clusters().registry();
        try (var before = clusters.openManaged("dev")) {
            clusters.prepare(before.spec(), "dev/00000000000000c1-aa@7", Optional.empty()).close();
        }
        var unproven =
                shell.environment()
                        .services()
                        .clusters()
                        .managerState()
                        .cluster("dev")
                        .orElseThrow();
        if (served) {
            var now = Instant.now();
            var intent = new Intent.Restore(new Incarnation("dev-1"), List.of());
            unproven.journal()
                    .begin(
                            Journal.id(intent, now),
                            intent,
                            Optional.empty(),
                            "ann",
                            "restore run",
                            1,
                            now)
                    .close("restored", List.of(MemberId.parse("8e9e05c52164694d")), now);
        }

        for (var state : List.of(State.BOOTSTRAPPING, State.DESTROYED)) {
            become(state);
            if (served && state == State.DESTROYED) {
                unproven.markRestoreAbandoned();
            }

            assertThat(shell.run("backup", "verify", "-c", "dev").err())
                    .contains(store.toString())
                    .doesNotContain(directory.resolve("home/store-2").toString());
        }
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "cluster status dev",
                "cluster apply -c dev --dry-run",
                "cluster apply -c dev --yes"
            })
    void incompleteDestroySuggestsFinishingOrCanceling(String line) throws IOException {
        become(State.DESTROYING);

        var result = shell.run(line.split(" "));

        assertThat(result.err())
                .containsSubsequence(
                        "quorate cluster destroy -c dev  # finish it",
                        "quorate cluster apply -c dev  # ",
                        "keep the cluster, if it is still needed");
    }

    @Test
    void unreadableClusterDoesNotHideOthers() throws IOException {
        shell.register("broken");
        Files.writeString(shell.stateRoot().resolve("clusters/broken/cluster.yaml"), "colour: red");
        shell.register("gone");
        DurableFiles.deleteTree(shell.stateRoot().resolve("clusters/gone/pki"));

        var list = shell.run("cluster", "list");

        assertThat(list.exit()).isEqualTo(3);
        assertThat(list.out())
                .containsPattern("broken +UNKNOWN")
                .containsPattern("dev +UNKNOWN +- +\\d")
                .containsPattern("gone +UNKNOWN");
        assertThat(list.err()).contains("warning: broken: ", "warning: gone: ");
    }

    /// The `ops resume` command that a timeout suggests has no cluster name, so it searches every
    /// journal.
    @Test
    void corruptJournalDoesNotHideOperationsOfOtherClusters() throws IOException {
        String id;
        try (var cluster = shell.environment().services().clusters().registry().open("dev")) {
            begin(cluster, new Intent.Reconcile(), "cluster apply -c dev");
            id = cluster.state().journal().operations().getLast().id();
        }
        shell.register("broken");
        Files.writeString(
                Files.createDirectories(shell.stateRoot().resolve("clusters/broken/journal"))
                        .resolve("20260101T000000.000Z-converge.jsonl"),
                "torn\n");

        var list = shell.run("ops", "list");
        assertThat(list.exit()).isEqualTo(3);
        assertThat(list.out()).contains(id);
        assertThat(list.err()).contains("warning: broken: ");

        var show = shell.run("ops", "show", id);
        assertThat(show.exit()).as(show.err()).isZero();
        assertThat(show.err()).contains("next:  quorate ops resume " + id);

        var unknown = shell.run("ops", "resume", "another");
        assertThat(unknown.exit()).isEqualTo(5);
        assertThat(unknown.err()).contains("warning: broken: ", "operation \"another\" not found");
    }

    @Test
    void daemonStatusShowsOtherClustersWhenOneIsUnreadable() throws IOException {
        var stateRoot = shell.environment().services().clusters().managerState();
        stateRoot
                .cluster("dev")
                .orElseThrow()
                .write(
                        ReconcileStatus.of(
                                ReconcileStatus.Kind.REFUSED,
                                "QUORUM_LOST",
                                "quorum lost",
                                Remedy.check("start its hosts"),
                                Instant.EPOCH,
                                Optional.empty()));
        shell.register("broken");
        Files.writeString(shell.stateRoot().resolve("clusters/broken/record.json"), "torn");

        var status = shell.run("daemon", "status");

        assertThat(status.exit()).isEqualTo(3);
        assertThat(status.out())
                .containsPattern("broken +none yet")
                .containsPattern("dev +refused QUORUM_LOST");
        assertThat(status.err()).contains("warning: broken: ", "start its hosts  # dev");
    }

    /// Removing the member first would leave only two of three members.
    @Test
    void movingAMemberSuggestsAnotherHostInsteadOfRemove() throws IOException {
        var file = directory.resolve("changed.yaml");
        try (var cluster =
                shell.environment().services().clusters().registry().openManaged("dev")) {
            // Validating flags would require the etcd binary.
            var spec = cluster.spec().withFlags(Map.of());
            var host = spec.hosts().getFirst();
            var owner = cluster.owner();
            Files.createDirectories(host.localDataDir());
            cluster.hosts()
                    .writeRecord(
                            host,
                            new MemberRecord(
                                    owner.managerUid(),
                                    "dev",
                                    owner.clusterUid(),
                                    cluster.record().incarnation(),
                                    "dev-1",
                                    Optional.empty(),
                                    Optional.empty(),
                                    MemberRecord.State.JOINED,
                                    Instant.now()));
            var moved =
                    new HostSpec(
                            host.name(),
                            host.address(),
                            host.zone(),
                            host.local(),
                            host.clientPort(),
                            host.peerPort(),
                            host.localDataDir().resolveSibling("elsewhere"));
            Files.writeString(file, SpecWriter.yaml(spec.withHosts(List.of(moved))));
        }

        var plan = shell.run("cluster", "apply", "--dry-run", "dev", "-f", file.toString());

        assertThat(plan.exit()).as(plan.err()).isEqualTo(6);
        assertThat(plan.err())
                .contains(
                        "quorate cluster spec -c dev  # copy these hosts unchanged",
                        "add another host with a new name")
                .doesNotContain("member remove");
    }

    @Test
    void refusesToStartMembersWithADifferentEtcdVersion() throws IOException {
        var fixed = directory.resolve("fixed.yaml");
        try (var cluster =
                shell.environment().services().clusters().registry().openManaged("dev")) {
            var now = Instant.now();
            var intent = new Intent.Reconcile();
            var journal =
                    cluster.state()
                            .journal()
                            .begin(
                                    Journal.id(intent, now),
                                    intent,
                                    Optional.empty(),
                                    "ann",
                                    "cluster apply -c dev",
                                    1,
                                    now);
            journal.done(
                    new PlanStep.StartMember("local-1", "dev-1", new PlanStep.StartMode.Resume()),
                    Map.of("version", EtcdVersion.DEFAULT.toString()),
                    now);
            journal.close("1/1 members healthy", now);
            // Validating flags would require the etcd binary.
            var spec = cluster.spec().withFlags(Map.of());
            Files.writeString(fixed, SpecWriter.yaml(spec));
            cluster.write(spec.withVersion(EtcdVersion.parse("3.5.37")));
        }
        var putRight =
                "set version: %s in $QUORATE_HOME/clusters/dev/".formatted(EtcdVersion.DEFAULT);

        var applied = shell.run("cluster", "apply", "-c", "dev", "--yes");
        assertThat(applied.exit()).as(applied.err()).isEqualTo(Failure.REFUSED.exitCode());
        assertThat(applied.err())
                .contains("next:  " + putRight, "quorate cluster upgrade 3.5.37 -c dev");
        assertThat(shell.run("cluster", "apply", "--dry-run", "dev").err()).contains(putRight);

        var again = shell.run("cluster", "apply", "--dry-run", "dev", "-f", fixed.toString());
        // The spec is accepted now. The planner refuses, because the member has no data.
        again.expectRefusal(6, "quorum lost");
        assertThat(again.err()).doesNotContain(putRight);
    }

    @Test
    void refusedPlanPrintsReasonAndRemedy() {
        var plan = shell.run("cluster", "apply", "--dry-run", "dev");

        plan.expectRefusal(6, "quorum lost");
    }

    @ParameterizedTest
    @ValueSource(strings = {"cluster upgrade 3.4.23", "cluster scale 3", "cluster apply"})
    void refusedDryRunExitsLikeTheCommand(String command) {
        var dryRun = shell.run((command + " -c dev --dry-run").split(" "));

        assertThat(dryRun.exit()).as(dryRun.err()).isEqualTo(6);
        assertThat(shell.run((command + " -c dev --yes").split(" ")).err()).endsWith(dryRun.err());
    }

    @Test
    void dryRunOfAPurgeChecksTheName() {
        var dryRun = shell.run("member quarantine purge local-1 typo -c dev --dry-run".split(" "));

        assertThat(dryRun.exit()).isEqualTo(5);
        assertThat(dryRun.err()).contains("no quarantined data");
    }

    @Test
    void lostQuorumReportsRestorableRevision() throws IOException {
        var unknown = shell.run("cluster", "apply", "--dry-run", "dev");
        var records =
                shell.environment()
                        .services()
                        .clusters()
                        .managerState()
                        .cluster("dev")
                        .orElseThrow();
        Files.writeString(
                Files.createDirectories(records.directory().resolve("records"))
                        .resolve("last-backup.json"),
                """
                {"format": 1, "id": "x", "revision": 41, "takenAt": "2026-03-01T11:00:00Z",
                 "storedBytes": 4096, "location": "file:///store", "store": "file:///store",
                 "compactRevision": -1, "tookMillis": 0, "options": [], "suspect": false,
                 "level": "structure", "elsewhere": []}
                """);

        var plan = shell.run("cluster", "apply", "--dry-run", "dev");
        var applied = shell.run("cluster", "apply", "-c", "dev", "--yes");

        var newest = "the latest restorable point is revision 41 (2026-03-01T11:00:00Z)";
        assertThat(unknown.err())
                .contains("quorum lost", "no backup is recorded in the state directory");
        assertThat(plan.err()).contains("quorum lost", newest);
        assertThat(applied.exit()).isEqualTo(6);
        assertThat(applied.err()).contains("quorum lost", newest, "quorate restore plan -c dev");
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "backup now -c dev",
                "backup list -c dev",
                "restore plan -c dev --latest --to-file x.db",
                "restore run -c dev --latest --to-file x.db --yes"
            })
    void unmountedStoreIsNotReportedAsEmpty(String line) throws IOException {
        var stateRoot = shell.environment().services().clusters().managerState();
        Files.writeString(
                Files.createDirectories(stateRoot.root().resolve("clusters/dev/records"))
                        .resolve("last-backup.json"),
                """
                {"format": 1, "id": "x", "revision": 41, "takenAt": "2026-03-01T11:00:00Z",
                 "storedBytes": 4096, "location": "file://%1$s/dev/snapshots/x/",
                 "store": "file://%1$s",
                 "compactRevision": -1, "tookMillis": 0, "options": [], "suspect": false,
                 "level": "structure", "elsewhere": []}
                """
                        .formatted(stateRoot.store()));

        var run = shell.run(line.split(" "));

        assertThat(run.exit()).isEqualTo(Failure.STORE_UNREACHABLE.exitCode());
        assertThat(run.err())
                .contains(
                        "the disk is not mounted", "mkdir -m 700 -p " + stateRoot.store() + "/dev");
    }

    /// Without the option, the suggested command would use the cluster's configured store.
    @ParameterizedTest
    @CsvSource({
        "backup verify -c dev, backup now",
        "backup show 2026 -c dev, backup list",
        "dr status -c dev, dr drill"
    })
    void remedyRepeatsStoreOption(String line, String next) throws IOException {
        var store = " --store file://" + Files.createDirectory(directory.resolve("kept"));

        var run = shell.run((line + store).split(" "));

        assertThat(run.err()).contains("next:  quorate " + next + " -c dev" + store);
    }

    @ParameterizedTest
    @ValueSource(strings = {"cluster status dev", "member list -c dev"})
    void printsMemberExitReasonBelowTheTable(String line) throws IOException {
        var now = Instant.now();
        try (var cluster =
                shell.environment().services().clusters().registry().openManaged("dev")) {
            var host = cluster.spec().hosts().getFirst();
            Files.createDirectories(host.localDataDir());
            var owner = cluster.owner();
            cluster.hosts()
                    .writeRecord(
                            host,
                            new MemberRecord(
                                    owner.managerUid(),
                                    "dev",
                                    owner.clusterUid(),
                                    cluster.record().incarnation(),
                                    "dev-1",
                                    Optional.empty(),
                                    Optional.empty(),
                                    MemberRecord.State.JOINED,
                                    now));
            Files.writeString(
                    host.localDataDir().resolveSibling("local-1.log"),
                    """
                    {"level":"fatal","msg":"discovery failed","error":"listen tcp 127.0.0.1:23790: bind: address already in use"}
                    """);
        }

        var shown = shell.run(line.split(" "));

        assertThat(shown.err()).contains("note:  dev-1: port taken: ", "already in use");
    }

    @Test
    void showsNoNextBackupWithoutDaemon() {
        var status = shell.run("cluster", "status", "dev");

        assertThat(status.out()).contains("/dev; none recorded").doesNotContain("next in");
    }

    @Test
    void missingScheduleSuggestsEditingTheSpec() {
        var run = shell.run("backup", "schedule", "run", "drill", "-c", "dev");

        assertThat(run.exit()).isEqualTo(5);
        assertThat(run.err())
                .contains(
                        "quorate cluster spec -c dev --to-file dev.new.yaml",
                        "quorate cluster apply -c dev -f dev.new.yaml");
    }

    @Test
    void historyRecordsPauseAndResumeReasons() {
        shell.run("cluster", "pause", "dev", "--reason", "moving the racks", "--yes");

        var resumed = shell.run("cluster", "resume", "dev", "--reason", "racks moved", "--yes");

        assertThat(resumed.exit()).as(resumed.err()).isZero();
        assertThat(shell.run("cluster", "history", "dev", "--steps").out())
                .contains("moving the racks", "racks moved");
    }

    /// Converts a cell of a test's table.
    private static Remedy parse(String line) {
        String[] parts = line.split("  # ", 2);
        String comment = parts.length > 1 ? parts[1] : "";
        if (parts[0].endsWith(" with sudo")) {
            return Remedy.repeatAsRoot().comment(comment);
        }
        var words = new ArrayList<>(List.of(parts[0].split(" ")));
        if (line.startsWith("run the same command with ")) {
            return Remedy.repeat().withAll(words.subList(5, words.size())).comment(comment);
        }
        Subcommand command =
                Stream.of(Subcommand.values())
                        .filter(each -> line.startsWith("quorate " + each.text() + " "))
                        .findFirst()
                        .orElseThrow();
        words.subList(0, 1 + command.text().split(" ").length).clear();
        int option = words.indexOf("-c");
        if (option < 0) {
            return command.run().withAll(words).comment(comment);
        }
        String cluster = words.get(option + 1);
        words.subList(option, option + 2).clear();
        return command.on(cluster).withAll(words).comment(comment);
    }
}
