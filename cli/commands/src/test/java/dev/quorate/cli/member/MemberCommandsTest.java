package dev.quorate.cli.member;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.cli.Main;
import dev.quorate.cli.Shell;
import dev.quorate.cli.command.Environment;
import dev.quorate.cli.startup.TrainingCluster;
import dev.quorate.io.DurableFiles;
import dev.quorate.manager.control.Cluster;
import dev.quorate.manager.control.ClusterReconciler;
import dev.quorate.manager.plan.model.Intent;
import dev.quorate.manager.spec.HostSpec;
import dev.quorate.manager.spec.ManagedSpec;
import dev.quorate.manager.spec.local.LocalClusterSpec;
import dev.quorate.manager.spec.local.TestPorts;
import dev.quorate.manager.spec.value.MemberId;
import dev.quorate.manager.state.ClusterRecord.State;
import dev.quorate.manager.state.Journal;

import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.io.BufferedReader;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.Reader;
import java.io.StringWriter;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/// Tests the checks and plans that precede any change to a member, against fake members.
class MemberCommandsTest {
    private static final String NAME = TrainingCluster.NAME;

    @TempDir Path directory;

    private Shell shell;

    @BeforeEach
    void createShell() {
        shell = new Shell(directory.resolve("home"));
    }

    /// Starts a fake cluster of healthy voters.
    private TrainingCluster serve(int voters) throws IOException {
        var cluster = TrainingCluster.serve(shell.environment(), voters);
        for (var host : spec().hosts()) {
            var log = Files.createDirectories(host.localDataDir().resolve("member").resolve("wal"));
            Files.createFile(log.resolve("0000000000000000-0000000000000000.wal"));
        }
        return cluster;
    }

    private ManagedSpec spec() throws IOException {
        try (var cluster = shell.environment().services().clusters().registry().openManaged(NAME)) {
            return cluster.spec();
        }
    }

    /// Clears the recorded applied indexes. Fake members report none, so they would appear to have
    /// been rolled back.
    private void forgetIndexes() throws IOException {
        try (var cluster = shell.environment().services().clusters().registry().open(NAME)) {
            cluster.state().writeAppliedIndexes(Map.of());
        }
    }

    private void write(ManagedSpec spec) {
        try (var cluster = shell.environment().services().clusters().registry().open(NAME)) {
            cluster.write(spec);
        } catch (IOException failed) {
            throw new UncheckedIOException(failed);
        }
    }

    @Test
    void refusesToAddAnEighthVoter() throws IOException {
        try (var _ = serve(7)) {
            var before = spec();

            var added = shell.run("member", "add", "-c", NAME, "--yes");

            assertThat(added.exit()).as(added.err()).isEqualTo(6);
            assertThat(added.err()).contains("has 7 voters and the maximum is 7");
            assertThat(spec()).isEqualTo(before);
        }
    }

    @Test
    void refusesToAddWithoutAMemberList() throws IOException {
        serve(3).close();
        var before = spec();

        var added = shell.run("member", "add", "-c", NAME, "--yes");

        assertThat(added.exit()).as(added.err()).isEqualTo(10);
        assertThat(added.err()).contains("next:  quorate cluster status -c " + NAME);
        assertThat(spec()).isEqualTo(before);
    }

    @Test
    void statusWarnsAboutUnfinishedBootstrapDespiteHealthyMembers() throws IOException {
        try (var _ = serve(1)) {
            try (var cluster = shell.environment().services().clusters().registry().open(NAME)) {
                cluster.state().write(cluster.record().in(State.BOOTSTRAPPING));
            }

            var status = shell.run("cluster", "status", NAME);

            assertThat(status.exit()).as(status.out() + status.err()).isEqualTo(3);
            assertThat(status.out())
                    .contains("Status     DEGRADED: cluster creation", "1/1 healthy");
            assertThat(status.err()).contains("  # resume it");
        }
    }

    @Test
    void repeatingAnAddInterruptedAtItsEndAddsNoSecondMember() throws IOException {
        try (var _ = serve(3)) {
            var first = shell.run("member", "add", "-c", NAME, "--dry-run");
            assertThat(first.out()).as(first.err()).contains("Would take ");

            try (var cluster = shell.environment().services().clusters().registry().open(NAME)) {
                beginAddition(cluster);
            }
            var again = shell.run("member", "add", "-c", NAME, "--dry-run");

            assertThat(again.out()).as(again.err()).contains("Nothing to do: 3/3 members healthy");
        }
    }

    private static Journal.Writer beginAddition(Cluster cluster) throws IOException {
        var now = Instant.now();
        var intent = new Intent.Reconcile();
        return cluster.state()
                .journal()
                .begin(
                        Journal.id(intent, now),
                        intent,
                        Optional.empty(),
                        "ann",
                        "member add -c " + NAME,
                        1,
                        now);
    }

    private void endAdditionAsDaemon(String result, List<MemberId> voters) throws IOException {
        try (var cluster = shell.environment().services().clusters().registry().open(NAME)) {
            beginAddition(cluster);
            var journal = cluster.state().journal();
            journal.resume(journal.open().orElseThrow(), 2, ClusterReconciler.USER)
                    .close(result, voters, Instant.now());
        }
    }

    /// After a timeout the user is told to repeat the command, but the daemon may finish first.
    @Test
    void repeatingAnAddThatTheDaemonFinishedAddsNoSecondMember() throws IOException {
        try (var _ = serve(3)) {
            endAdditionAsDaemon("3/3 members healthy", List.of(new MemberId(1)));
            var again = shell.run("member", "add", "-c", NAME, "--dry-run");
            assertThat(again.out()).as(again.err()).contains("Nothing to do: 3/3 members healthy");
            assertThat(again.err()).contains("run the command again to add another member");

            try (var cluster = shell.environment().services().clusters().registry().open(NAME)) {
                beginAddition(cluster).close("3/3 members healthy", Instant.now());
            }
            var another = shell.run("member", "add", "-c", NAME, "--dry-run");
            assertThat(another.out()).as(another.err()).contains("Would take ");
        }
    }

    /// This run adds the missing member, so advice to run it again would add one too many.
    @Test
    void addThatTheDaemonAbandonedIsNotReportedAsFinished() throws IOException {
        try (var _ = serve(3)) {
            endAdditionAsDaemon("refused: no host is empty", List.of());

            var again = shell.run("member", "add", "-c", NAME, "--dry-run");

            assertThat(again.out()).as(again.err()).contains("Nothing to do: 3/3 members healthy");
            assertThat(again.err()).doesNotContain("run the command again");
        }
    }

    /// The cluster has as many hosts as members, so the new member needs a spare host.
    @Test
    void removesHealthyMemberOnlyAfterPromotingItsReplacement() throws IOException {
        try (var _ = serve(1)) {
            forgetIndexes();
            var before = spec();
            var line = "member replace local-1 -c " + NAME + " --dry-run";

            var first = shell.run(line.split(" "));
            assertThat(first.exit()).as(first.err()).isZero();
            assertThat(first.err())
                    .containsSubsequence("on local-2 as a learner", "Promote ", "Remove local-1");
            assertThat(spec()).isEqualTo(before);

            write(
                    new LocalClusterSpec(
                                    TestPorts.of(shell.stateRoot()),
                                    LocalClusterSpec.portsOf(List.of(before)))
                            .withMoreLocalHosts(before, 1, shell.stateRoot().resolve("data")));
            var second = shell.run(line.split(" "));
            assertThat(second.err()).contains("on local-2 as a learner").doesNotContain("local-3");
        }
    }

    /// Returns the host with an unreadable data directory and a closed client port.
    private HostSpec withFailedDisk(HostSpec host) throws IOException {
        DurableFiles.deleteTree(host.localDataDir());
        Files.writeString(host.localDataDir(), "");
        var closed =
                TestPorts.of(shell.stateRoot())
                        .choose(1, LocalClusterSpec.portsOf(List.of(spec())))
                        .getFirst();
        return new HostSpec(
                host.name(),
                host.address(),
                host.zone(),
                host.local(),
                closed.client(),
                host.peerPort(),
                host.localDataDir());
    }

    @Test
    void replacesMemberOnFailedDiskOnAnotherHost() throws IOException {
        try (var _ = serve(3)) {
            forgetIndexes();
            var hosts = new ArrayList<>(spec().hosts());
            hosts.set(2, withFailedDisk(hosts.get(2)));
            write(spec().withHosts(hosts));

            var plan = shell.run("member", "replace", "local-3", "-c", NAME, "--dry-run");

            assertThat(plan.exit()).as(plan.err()).isZero();
            assertThat(plan.err())
                    .containsSubsequence("Remove local-3", "on local-4 as a learner", "Promote ");
        }
    }

    @Test
    void doesNotPlaceNewMemberOnFailedDisk() throws IOException {
        try (var _ = serve(3)) {
            var before = spec();
            var data = shell.stateRoot().resolve("data");
            write(
                    new LocalClusterSpec(
                                    TestPorts.of(shell.stateRoot()),
                                    LocalClusterSpec.portsOf(List.of(before)))
                            .withMoreLocalHosts(before, 1, data));
            Files.writeString(data.resolve("local-4"), "");

            for (var command : List.of("member add", "cluster scale 5")) {
                var plan = shell.run((command + " -c " + NAME + " --dry-run").split(" "));

                assertThat(plan.err()).contains("on local-5 as a learner");
            }
        }
    }

    @Test
    void recordsTheCommandWithAllItsArguments() throws IOException {
        try (var _ = serve(3)) {
            for (var command :
                    List.of(
                            "member replace local-3 --with local-3 -c " + NAME,
                            "cluster leader move local-2 -c " + NAME)) {
                var plan = shell.run((command + " --dry-run").split(" "));

                assertThat(plan.err()).contains("Plan: " + command + System.lineSeparator());
            }
        }
    }

    /// The daemon renews certificates automatically, so on a stable cluster a renewal is often the
    /// latest operation.
    @Test
    void plansReplacementWhenLatestOperationIsACertificateRenewal() throws IOException {
        try (var _ = serve(3)) {
            try (var cluster = shell.environment().services().clusters().registry().open(NAME)) {
                var now = Instant.now();
                cluster.state()
                        .journal()
                        .beginUnplanned("renew", "daemon", "certs renew -c " + NAME, 1, now)
                        .close("done", now);
            }

            var plan =
                    shell.run(
                            ("member replace local-3 --with local-3 -c " + NAME + " --dry-run")
                                    .split(" "));

            assertThat(plan.err()).contains("Plan: member replace local-3 ");
        }
    }

    @Test
    void refusesOccupiedOrUnknownHostInsteadOfChoosingAnother() throws IOException {
        try (var _ = serve(3)) {
            for (var line :
                    new String[] {
                        "member add local-2 -c " + NAME,
                        "member replace local-1 --with local-2 -c " + NAME
                    }) {
                var taken = shell.run((line + " --yes").split(" "));

                assertThat(taken.exit()).as(taken.err()).isEqualTo(6);
                assertThat(taken.err())
                        .contains(
                                "host local-2 is not free: it has the data of member local-2 of"
                                        + " cluster");
            }
            var unknown =
                    shell.run("member", "replace", "local-1", "--with", "nowhere", "-c", NAME);

            assertThat(unknown.exit()).isEqualTo(2);
            assertThat(unknown.err()).contains("host \"nowhere\" is not in the spec");
        }
    }

    @Test
    void planWarnsAboutMembersWhoseFlagsDifferFromTheSpec() throws IOException {
        try (var _ = serve(1)) {
            var plan = shell.run("cluster", "apply", "--dry-run", "-c", NAME);

            assertThat(plan.exit()).as(plan.err()).isZero();
            assertThat(plan.out()).contains("Nothing to do: 1/1 members healthy");
            assertThat(plan.err())
                    .contains(
                            "warning: local-1 needs a restart to apply changed flags: ",
                            "--quota-backend-bytes=",
                            "next:  quorate member restart -c " + NAME);
        }
    }

    @Test
    void doesNotOverwriteSpecChangedDuringConfirmation() throws IOException {
        try (var _ = serve(3)) {
            var changed = spec().withFlags(Map.of("max-txn-ops", "256"));
            var answers =
                    new BufferedReader(Reader.nullReader()) {
                        @Override
                        public String readLine() {
                            write(changed);
                            return "y";
                        }
                    };
            var environment =
                    new Environment(shell.environment().variables(), true, answers, shell.clock());
            var err = new StringWriter();
            var line = new String[] {"cluster", "scale", "1", "-c", NAME};

            var exit =
                    Main.commandLine(environment, line)
                            .setErr(new PrintWriter(err, true))
                            .execute(line);

            assertThat(exit).as(err.toString()).isEqualTo(9);
            assertThat(err.toString()).contains("changed after this plan was made");
            assertThat(spec()).isEqualTo(changed);
        }
    }
}
