package dev.quorate.cli.command;

import static dev.quorate.cli.command.MemberWithCertificates.MEMBER;
import static dev.quorate.cli.command.MemberWithCertificates.serial;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.certs.KeyPairDirectory;
import dev.quorate.certs.MemberFiles;
import dev.quorate.certs.TlsCredentials;
import dev.quorate.cli.Shell;

import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.concurrent.BrokenBarrierException;
import java.util.concurrent.CyclicBarrier;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;

/// Tests `certs status` and `certs issue`.
class CertsCommandsTest {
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

    private Shell later(Duration duration) {
        return new Shell(shell.stateRoot(), InstantSource.offset(InstantSource.system(), duration));
    }

    @Test
    void succeedsWhenMembersServeCurrentCertificates() throws IOException {
        try (var _ = member.client(files.server()::read);
                var _ = member.peer(files.peer()::read)) {
            var status = shell.run("certs", "status", "-c", "dev");

            assertThat(status.exit()).as(status.err()).isZero();
            assertThat(status.out()).contains("KIND", "SERVED");
            assertThat(row(status.out(), "peer ")).contains(MEMBER, "current");
            assertThat(row(status.out(), "server")).contains(MEMBER, "current");
            assertThat(row(status.out(), "client")).contains("quorate");
            assertThat(status.out().lines())
                    .allSatisfy(line -> assertThat(line).hasSizeLessThan(121));
        }
    }

    @Test
    void warnsWhenMemberServesPreviousCertificate() throws IOException {
        var earlier = files.server().read();
        member.reissue();
        try (var _ = member.client(() -> earlier);
                var _ = member.peer(files.peer()::read)) {
            var status = shell.run("certs", "status", "-c", "dev", "-o", "json");

            assertThat(status.exit()).isEqualTo(3);
            assertThat(status.out()).contains("\"match\" : \"other\"", serial(earlier));
            var ends = earlier.certificate().getNotAfter().toInstant();
            assertThat(status.out()).contains("\"notAfter\" : \"" + ends);
            assertThat(status.err())
                    .contains("still serves serial " + serial(earlier) + " (expires: " + ends);
        }
    }

    @Test
    void warnsWhenMemberIsUnreachable() {
        var status = shell.run("certs", "status", "-c", "dev");

        assertThat(status.exit()).isEqualTo(3);
        assertThat(status.out()).contains("unreachable");
    }

    @Test
    void dueCertificateIsAWarningAndExpiredIsCritical() throws IOException {
        try (var _ = member.client(files.server()::read);
                var _ = member.peer(files.peer()::read)) {
            var due = later(Duration.ofDays(75)).run("certs", "status", "-c", "dev");
            var expired = later(Duration.ofDays(91)).run("certs", "status", "-c", "dev");

            assertThat(due.exit()).isEqualTo(3);
            assertThat(due.err())
                    .contains(
                            "the server certificate of dev-1 is due for renewal",
                                    "next:  quorate certs renew -c dev --member dev-1\n",
                            "the client certificate of quorate is due for renewal",
                                    "next:  quorate certs renew -c dev\n");
            assertThat(expired.exit()).isEqualTo(4);
            assertThat(expired.out()).contains("expired");
        }
    }

    @Test
    void clusterStatusSuggestsRenewalOnlyForExpiredClusterCertificates() throws IOException {
        var services = shell.environment().services();
        try (var cluster = services.clusters().registry().open("dev")) {
            cluster.pki().issueClient("app", Duration.ofDays(1), Instant.now());
        }

        var ofAnApplication = later(Duration.ofDays(2)).run("cluster", "status", "-c", "dev");
        var ofTheMember = later(Duration.ofDays(91)).run("cluster", "status", "-c", "dev");

        assertThat(ofAnApplication.err()).contains("Next: ").doesNotContain("certs renew");
        assertThat(ofTheMember.err()).contains("Next: quorate certs renew -c dev");
    }

    @Test
    void unusableFileIsCriticalAndNamed() throws IOException {
        Files.writeString(files.server().keyFile(), "nothing");

        var status = shell.run("certs", "status", "-c", "dev");

        assertThat(status.exit()).isEqualTo(4);
        assertThat(status.out()).contains("unusable");
        assertThat(status.err()).contains("key.pem");
    }

    @Test
    void probesEndpointsInParallel() throws IOException {
        var both = new CyclicBarrier(2);
        try (var _ = member.client(() -> afterBothAreProbed(both, files.server()));
                var _ = member.peer(() -> afterBothAreProbed(both, files.peer()))) {
            var status = shell.run("certs", "status", "-c", "dev");

            assertThat(status.exit()).as(status.err()).isZero();
        }
    }

    private static TlsCredentials afterBothAreProbed(CyclicBarrier both, KeyPairDirectory pair)
            throws IOException {
        try {
            both.await(20, TimeUnit.SECONDS);
        } catch (InterruptedException | BrokenBarrierException | TimeoutException alone) {
            throw new IOException("the other endpoint was not probed concurrently", alone);
        }
        return pair.read();
    }

    @Test
    void issuesClientCertificate() throws IOException {
        var out = directory.resolve("app");

        var issued = shell.run("certs", "issue", "app", "-c", "dev", "--to-dir", out.toString());

        assertThat(issued.exit()).as(issued.err()).isZero();
        assertThat(issued.out())
                .contains(out.resolve("ca.pem").toString(), out.resolve("key.pem").toString());
        assertThat(PosixFilePermissions.toString(Files.getPosixFilePermissions(out)))
                .isEqualTo("rwx------");
        assertThat(
                        PosixFilePermissions.toString(
                                Files.getPosixFilePermissions(out.resolve("key.pem"))))
                .isEqualTo("rw-------");
        assertThat(row(shell.run("certs", "status", "-c", "dev").out(), "client  app"))
                .isNotEmpty();
    }

    @Test
    void issueDoesNotOverwriteFiles() throws IOException {
        var out = Files.createDirectory(directory.resolve("app"));
        Files.writeString(out.resolve("key.pem"), "precious");

        var issued = shell.run("certs", "issue", "app", "-c", "dev", "--to-dir", out.toString());

        assertThat(issued.exit()).isEqualTo(2);
        assertThat(out.resolve("key.pem")).hasContent("precious");
        assertThat(out.resolve("cert.pem")).doesNotExist();
        assertThat(shell.run("certs", "status", "-c", "dev").out()).doesNotContain(" app ");
    }

    @Test
    void rejectsReservedClientName() {
        var issued = shell.run("certs", "issue", "quorate", "-c", "dev");

        assertThat(issued.exit()).isEqualTo(2);
        assertThat(issued.err()).contains("reserved for Quorate's client certificate");
    }

    @Test
    void rejectsNameWithPathSeparator() {
        var issued = shell.run("certs", "issue", "../app", "-c", "dev");

        assertThat(issued.exit()).isEqualTo(2);
    }

    private static String row(String table, String beginning) {
        return table.lines().filter(line -> line.startsWith(beginning)).findFirst().orElse("");
    }
}
