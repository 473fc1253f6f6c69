package dev.quorate.tests.local.lifecycle;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.certs.ClusterPki;
import dev.quorate.tests.support.InProcessCli;

import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.FieldSource;

import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;

/// Tests that enabling authentication stops no backup, and what happens to a certificate that etcd
/// denies.
@Tag("sampled")
class AuthenticationIT {

    @TempDir private Path directory;

    private InProcessCli quorate;

    @BeforeEach
    void makeHome() {
        quorate = new InProcessCli(directory.resolve("home"));
    }

    @AfterEach
    void destroy() {
        for (var name : new String[] {"dev", "again"}) {
            quorate.run("cluster", "destroy", name, "--confirm", name);
        }
    }

    @ParameterizedTest
    @FieldSource("dev.quorate.tests.support.EtcdTestBinaries#VERSIONS")
    void membersStayHealthyAndPermissionErrorShowsRemedy(String version) throws Exception {
        quorate.succeed("cluster", "create", "dev", "--local", "1", "--etcd-version", version);
        etcdctl("put", "k", "v");
        etcdctl("user", "add", "root:sesame");
        etcdctl("user", "grant-role", "root", "root");
        etcdctl("auth", "enable");

        assertThat(quorate.succeed("cluster", "status", "-c", "dev").out()).contains("HEALTHY");
        assertThat(quorate.succeed("cluster", "apply", "--dry-run", "-c", "dev").out())
                .contains("Nothing to do");
        quorate.succeed("backup", "now", "-c", "dev");

        ClusterPki.open(quorate.stateRoot().resolve("clusters/dev/pki"))
                .issueClient(ClusterPki.OWN_CLIENT, "guest", Duration.ofDays(90), Instant.now());
        var status = quorate.run("cluster", "status", "-c", "dev").expect(3);
        var denied = quorate.run("backup", "now", "-c", "dev").expect(6);

        assertThat(status.out()).contains("DEGRADED: etcd denies backups", "1/1 healthy");
        assertThat(status.err()).contains("quorate certs renew -c dev --all");
        assertThat(denied.err())
                .contains(
                        "etcd denied access to Quorate's certificate",
                        "No backup was taken",
                        "quorate certs renew -c dev --all");

        quorate.confirming("dev", "certs", "renew", "-c", "dev", "--all").expect(0);

        quorate.succeed("backup", "now", "-c", "dev");
        assertThat(
                        quorate.succeed(
                                        "restore",
                                        "plan",
                                        "-c",
                                        "dev",
                                        "--latest",
                                        "--as",
                                        "again",
                                        "--local",
                                        "1")
                                .out())
                .contains("Authentication is enabled");
        quorate.succeed(
                "restore",
                "run",
                "-c",
                "dev",
                "--latest",
                "--as",
                "again",
                "--local",
                "1",
                "--yes");
        assertThat(quorate.succeed("cluster", "status", "-c", "again").out()).contains("HEALTHY");
    }

    private void etcdctl(String... arguments) {
        var line = new String[arguments.length + 4];
        System.arraycopy(new String[] {"etcdctl", "-c", "dev", "--"}, 0, line, 0, 4);
        System.arraycopy(arguments, 0, line, 4, arguments.length);
        quorate.succeed(line);
    }
}
