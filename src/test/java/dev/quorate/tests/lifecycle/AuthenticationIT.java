package dev.quorate.tests.lifecycle;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.tests.fixture.InProcessCli;

import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.FieldSource;

import java.nio.file.Path;

/// Tests clusters with etcd authentication enabled. Members must not be reported as down, and
/// permission errors must explain the fix.
@Tag("sampled")
class AuthenticationIT {
    private static final String[] ROOT = {"--user", "root:sesame"};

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
    @FieldSource("dev.quorate.tests.fixture.EtcdTestBinaries#VERSIONS")
    void membersStayHealthyAndPermissionErrorShowsRemedy(String version) {
        quorate.succeed("cluster", "create", "dev", "--local", "1", "--etcd-version", version);
        etcdctl("put", "k", "v");
        etcdctl("user", "add", "root:sesame");
        etcdctl("user", "grant-role", "root", "root");
        etcdctl("auth", "enable");

        assertThat(quorate.succeed("cluster", "status", "-c", "dev").out()).contains("HEALTHY");
        assertThat(quorate.succeed("cluster", "plan", "-c", "dev").out()).contains("Nothing to do");
        var denied = quorate.run("backup", "now", "-c", "dev").expect(6);

        assertThat(denied.err())
                .contains(
                        "etcd denied access to user quorate (authentication is enabled in cluster"
                                + " \"dev\")",
                        "No backup was taken",
                        "user add quorate --no-password",
                        "user grant-role quorate root");

        asRoot("user", "add", "quorate", "--no-password");
        asRoot("user", "grant-role", "quorate", "root");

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

    private void asRoot(String... arguments) {
        var line = new String[arguments.length + ROOT.length];
        System.arraycopy(ROOT, 0, line, 0, ROOT.length);
        System.arraycopy(arguments, 0, line, ROOT.length, arguments.length);
        etcdctl(line);
    }
}
