package dev.quorate.cli.certs;

import static dev.quorate.cli.command.MemberWithCertificates.MEMBER;
import static dev.quorate.cli.command.MemberWithCertificates.serial;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowableOfType;

import dev.quorate.OperatorException;
import dev.quorate.app.Caller;
import dev.quorate.app.ProgressListener;
import dev.quorate.app.certs.AutomaticRenewal;
import dev.quorate.app.certs.CertificateService.RenewalRequest;
import dev.quorate.certs.ClusterPki;
import dev.quorate.certs.MemberFiles;
import dev.quorate.cli.Main;
import dev.quorate.cli.Shell;
import dev.quorate.cli.command.Environment;
import dev.quorate.cli.command.MemberWithCertificates;
import dev.quorate.manager.apply.StepExecutor;
import dev.quorate.manager.plan.model.Intent;
import dev.quorate.manager.state.LockManager.Role;

import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import java.io.BufferedReader;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.Reader;
import java.io.StringWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;

/// Tests certificate renewal by `certs renew` and by the daemon.
class CertsRenewCommandTest {
    @TempDir Path directory;

    private MemberWithCertificates member;
    private Shell shell;
    private MemberFiles files;

    @BeforeEach
    void oneMember() throws IOException {
        member = MemberWithCertificates.in(directory.resolve("home"));
        shell = member.shell();
        files = member.files();
    }

    @Test
    void skipsCertificatesThatAreNotDue() throws IOException {
        var before = serial(files.server().read());

        var renewal = shell.run("certs", "renew", "-c", "dev", "--yes");

        assertThat(renewal.exit()).isZero();
        assertThat(renewal.out()).contains("Nothing to do");
        assertThat(serial(files.server().read())).isEqualTo(before);
    }

    @Test
    void renewsAllAndVerifiesServedCertificates() throws IOException {
        var before = serial(files.server().read());
        try (var _ = member.client(files.server()::read);
                var _ = member.peer(files.peer()::read)) {
            var renewal = shell.run("certs", "renew", "-c", "dev", "--all", "--yes", "-o", "json");

            assertThat(renewal.exit()).as(renewal.err()).isZero();
            assertThat(renewal.out())
                    .contains(
                            "renew the certificates of dev-1",
                            "renew Quorate's client certificate",
                            "\"message\" : \"done\"");
            assertThat(serial(files.server().read())).isNotEqualTo(before);
            assertThat(shell.run("certs", "status", "-c", "dev").exit()).isZero();
        }
    }

    @Test
    void historyRecordsStepsReasonsAndUser() throws IOException {
        try (var _ = member.client(files.server()::read);
                var _ = member.peer(files.peer()::read)) {
            shell.run("certs", "renew", "-c", "dev", "--all", "--yes");
        }

        var table = shell.run("cluster", "history", "-c", "dev").out();
        var steps = shell.run("cluster", "history", "-c", "dev", "--steps").out();
        var document = shell.run("cluster", "history", "-c", "dev", "-o", "json").out();

        assertThat(table).containsPattern("certs renew -c dev --all +\\S+ +2 +done");
        assertThat(steps)
                .containsPattern("INTENT +renew the certificates of dev-1: .*requested with --all")
                .containsPattern("DONE +renew the certificates of dev-1: verified")
                .contains("renew Quorate's client certificate");
        assertThat(document)
                .contains(
                        "\"kind\" : \"renew\"",
                        "\"user\" : \"" + Caller.of(shell.environment().variables()).user(),
                        "\"outcome\" : \"done\"");
    }

    @Test
    void nextRenewalClosesKilledRenewal() throws IOException {
        try (var cluster = shell.environment().services().clusters().registry().open("dev")) {
            cluster.state()
                    .journal()
                    .beginUnplanned("renew", "ann", "certs renew -c dev", 1, Instant.now());
        }
        assertThat(shell.run("ops", "list", "--all").out()).contains("INTERRUPTED");

        shell.run("certs", "renew", "-c", "dev", "--all", "--yes");

        assertThat(shell.run("ops", "list", "--all").out())
                .contains("ann")
                .doesNotContain("INTERRUPTED");
    }

    /// The interrupted operation may need valid certificates to resume.
    @Test
    void renewalLeavesAnInterruptedOperationOpen() throws IOException {
        try (var cluster = shell.environment().services().clusters().registry().open("dev")) {
            var journal = cluster.state().journal();
            var intent = new Intent.Destroy(List.of());
            var id = journal.nextId(intent, Instant.now());
            journal.begin(
                    id, intent, Optional.empty(), "ann", "cluster destroy dev", 1, Instant.now());

            var renewal = shell.run("certs", "renew", "-c", "dev", "--all", "--yes");

            assertThat(renewal.err()).contains("Renewed the certificates of dev-1");
            assertThat(journal.open().orElseThrow().id()).isEqualTo(id);
        }
    }

    @Test
    void replacesAMissingClientCertificate() throws IOException {
        try (var cluster = shell.environment().services().clusters().registry().open("dev");
                var _ = member.client(files.server()::read)) {
            var own = cluster.pki().client(ClusterPki.OWN_CLIENT);
            Files.delete(own.certificateFile());

            var renewal = shell.run("certs", "renew", "-c", "dev", "--yes");

            assertThat(renewal.exit()).as(renewal.err()).isZero();
            assertThat(own.certificateFile()).exists();
        }
    }

    @Test
    void historyRecordsUnverifiedRenewal() {
        shell.run("certs", "renew", "-c", "dev", "--all", "--yes");

        assertThat(shell.run("cluster", "history", "-c", "dev", "--steps").out())
                .contains(
                        "done, not all verified", "nothing is listening on the peer port of dev-1");
    }

    @Test
    void warnsWhenStoppedMemberCannotBeVerified() {
        var renewal = shell.run("certs", "renew", "-c", "dev", "--all", "--yes");

        assertThat(renewal.exit()).isEqualTo(3);
        assertThat(renewal.err())
                .contains("not verified: nothing is listening on the peer port of dev-1");
    }

    @Test
    void hostThatFailsAfterPlanningLeavesTheRenewalUnverified() throws Exception {
        var services = shell.environment().services();
        var before = serial(files.server().read());
        try (var cluster = services.clusters().openManaged("dev");
                var _ = member.client(files.server()::read)) {
            var request =
                    new RenewalRequest(
                            MemberWithCertificates.MEMBER,
                            true,
                            Duration.ZERO,
                            Duration.ofMinutes(1));
            var planned = services.certificates().plan(cluster, request, ProgressListener.NONE);
            // A symbolic link loop fails like a dead disk.
            var disk = member.host().localDataDir().resolveSibling("");
            Files.move(disk, directory.resolve("removed"));
            Files.createSymbolicLink(disk, disk);

            var result =
                    services.certificates()
                            .apply(cluster, planned, new Caller("ann"), ProgressListener.NONE);

            assertThat(result.verified()).isFalse();
            assertThat(result.steps().getFirst().problem().orElseThrow())
                    .contains("cannot be inspected");
        }
        assertThat(serial(files.server().read())).isEqualTo(before);
    }

    @Test
    void timeoutBeforeTheFirstStepClaimsNoStepAndNoResume() throws Exception {
        var services = shell.environment().services();
        try (var cluster = services.clusters().openManaged("dev")) {
            var request = new RenewalRequest(null, true, Duration.ZERO, Duration.ZERO);
            var planned = services.certificates().plan(cluster, request, ProgressListener.NONE);

            var failed =
                    catchThrowableOfType(
                            OperatorException.class,
                            () ->
                                    services.certificates()
                                            .apply(
                                                    cluster,
                                                    planned,
                                                    new Caller("ann"),
                                                    ProgressListener.NONE));

            assertThat(failed.unchanged()).startsWith("This run has taken no step.");
            assertThat(failed.remedy().text()).isEqualTo("run the same command again");
        }
    }

    @Test
    void dryRunRenewsNothing() throws IOException {
        var before = serial(files.server().read());

        var renewal = shell.run("certs", "renew", "-c", "dev", "--all", "--dry-run");

        assertThat(renewal.exit()).isZero();
        assertThat(renewal.out()).contains("Nothing was changed.");
        assertThat(serial(files.server().read())).isEqualTo(before);
    }

    @Test
    void requiresConfirmation() throws IOException {
        var before = serial(files.server().read());

        var renewal = shell.run("certs", "renew", "-c", "dev", "--all");

        assertThat(renewal.exit()).isEqualTo(7);
        assertThat(renewal.err()).contains("--yes");
        assertThat(serial(files.server().read())).isEqualTo(before);
    }

    @Test
    void unknownMemberIsNotFound() {
        var renewal = shell.run("certs", "renew", "-c", "dev", "--member", "dev-9", "--yes");

        assertThat(renewal.exit()).isEqualTo(5);
    }

    @Test
    void daemonRenewsDueCertificates() throws Exception {
        issueDueCertificates();
        var before = serial(files.server().read());
        try (var _ = member.client(files.server()::read);
                var _ = member.peer(files.peer()::read)) {
            renewAutomatically();
        }

        assertThat(serial(files.server().read())).isNotEqualTo(before);
        assertThat(shell.run("cluster", "history", "-c", "dev").out())
                .containsPattern("certs renew -c dev --member dev-1 +daemon +1 +done")
                .containsPattern("certs renew -c dev +daemon +1 +done");
    }

    @Test
    void daemonSkipsMemberInMaintenance() throws Exception {
        issueDueCertificates();
        var before = serial(files.server().read());

        maintain("--for", "2h");
        renewAutomatically();
        assertThat(serial(files.server().read())).isEqualTo(before);

        maintain("--end");
        renewAutomatically();
        assertThat(serial(files.server().read())).isNotEqualTo(before);
    }

    private void maintain(String... options) {
        var arguments =
                Stream.concat(
                        Stream.of("member", "maintenance", MEMBER, "-c", "dev", "--yes"),
                        Stream.of(options));
        assertThat(shell.run(arguments.toArray(String[]::new)).exit()).isZero();
    }

    @Test
    void daemonStopsWhileAMemberServesAnOutdatedCertificate() throws Exception {
        issueDueCertificates();
        var earlier = files.server().read();
        member.reissue();
        try (var _ = member.client(() -> earlier);
                var _ = member.peer(files.peer()::read)) {
            assertThatThrownBy(this::renewAutomatically)
                    .isInstanceOf(OperatorException.class)
                    .hasMessageContaining("client port of dev-1");
        }

        assertThat(shell.run("cluster", "history", "-c", "dev").out()).doesNotContain("daemon");
    }

    /// Issues certificates with less than a third of their lifetime left. The CAs are backdated by
    /// only one hour.
    private void issueDueCertificates() throws IOException {
        try (var cluster = shell.environment().services().clusters().registry().open("dev")) {
            var then = Instant.now().minus(Duration.ofMinutes(50));
            var validity = Duration.ofMinutes(69);
            cluster.pki()
                    .issueMember(
                            MEMBER, StepExecutor.certificateNames(member.host()), validity, then);
            cluster.pki().issueClient(ClusterPki.OWN_CLIENT, validity, then);
        }
    }

    private void renewAutomatically() throws IOException, InterruptedException {
        try (var cluster =
                shell.environment().services().clusters().registry().openManaged("dev")) {
            new AutomaticRenewal(InstantSource.system()).renew(cluster);
        }
    }

    @Test
    void failsWhenAnotherOperationHoldsTheLock() throws IOException {
        try (var cluster = shell.environment().services().clusters().registry().open("dev");
                var _ = cluster.lock(Role.OPERATION, "member replace dev-1", "bob")) {
            var renewal = shell.run("certs", "renew", "-c", "dev", "--all", "--yes");

            assertThat(renewal.exit()).isEqualTo(9);
            assertThat(renewal.err()).contains("member replace dev-1 by bob");
        }
    }

    /// A renewal that cron runs usually has nothing to do, and should not fail.
    @Test
    void ignoresLockWhenNothingIsDue() throws IOException {
        try (var cluster = shell.environment().services().clusters().registry().open("dev");
                var _ = cluster.lock(Role.OPERATION, "member replace dev-1", "bob")) {
            var renewal = shell.run("certs", "renew", "-c", "dev", "--yes");

            assertThat(renewal.exit()).as(renewal.err()).isZero();
            assertThat(renewal.out()).contains("Nothing to do");
        }
    }

    /// Checks only that each command gets the lock, not its result.
    @ParameterizedTest
    @ValueSource(
            strings = {
                "certs renew --all --yes",
                "certs issue app",
                "member quarantine purge local-1 quarantine-20260101T120000Z-removed --yes"
            })
    void waitOptionWaitsForTheLock(String line) throws Exception {
        assertThat(runWhileLocked(() -> {}, line).err()).doesNotContain("the cluster is locked");
    }

    @Test
    void memberRemovedWhileWaitingIsNotFound() throws Exception {
        var renewal = runWhileLocked(this::removeMember, "certs renew --member dev-1 --all --yes");

        assertThat(renewal.exit()).as(renewal.err()).isEqualTo(5);
        assertThat(files.server().exists()).isFalse();
    }

    @Test
    void skipsMemberRemovedDuringConfirmation() {
        var answers =
                new BufferedReader(Reader.nullReader()) {
                    @Override
                    public String readLine() throws IOException {
                        removeMember();
                        return "y";
                    }
                };
        var environment =
                new Environment(shell.environment().variables(), true, answers, shell.clock());
        var output = new StringWriter();
        var line = new String[] {"certs", "renew", "--all", "-c", "dev"};

        var exit =
                Main.commandLine(environment, line)
                        .setOut(new PrintWriter(output, true))
                        .setErr(new PrintWriter(output, true))
                        .execute(line);

        assertThat(exit).as(output.toString()).isZero();
        assertThat(output.toString()).contains("Skipped dev-1: the member was removed");
        assertThat(files.server().exists()).isFalse();
    }

    private void removeMember() throws IOException {
        try (var cluster =
                shell.environment().services().clusters().registry().openManaged("dev")) {
            cluster.hosts().quarantine(member.host(), "removed");
            cluster.pki().deleteMember(MEMBER);
        }
    }

    private interface Operation {
        void run() throws IOException;
    }

    /// Runs a command with `--wait` while another operation holds the lock.
    private Shell.Result runWhileLocked(Operation operation, String line) throws Exception {
        var ended = new CompletableFuture<Shell.Result>();
        var arguments = (line + " -c dev --wait").split(" ");
        var command = new Thread(() -> ended.complete(shell.run(arguments)));
        try (var cluster = shell.environment().services().clusters().registry().open("dev");
                var _ = cluster.lock(Role.OPERATION, "member replace dev-1", "bob")) {
            command.start();
            while (command.isAlive() && command.getState() != Thread.State.TIMED_WAITING) {
                Thread.onSpinWait();
            }
            operation.run();
        }
        return ended.get(60, TimeUnit.SECONDS);
    }
}
