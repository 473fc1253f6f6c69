package dev.quorate.tests.hosts.ssh;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.app.status.ServiceStatus;
import dev.quorate.manager.control.Cluster;
import dev.quorate.tests.hosts.servers.Fleet;
import dev.quorate.tests.support.InProcessCli;
import dev.quorate.tests.support.Quorate;
import dev.quorate.tests.support.TestServices;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

import java.nio.file.Files;
import java.nio.file.Path;
import java.time.InstantSource;
import java.util.Map;
import java.util.Optional;

/// Tests what Quorate says if a manager lacks the SSH key that the operator has used.
class DaemonLoginIT {
    @RegisterExtension final Quorate quorate = Quorate.forEachTest();
    @TempDir private Path root;

    @Test
    void namesTheKeyThatTheDaemonAndARecoveredManagerLack() throws Exception {
        Fleet fleet = Fleet.shared().reset();
        Path shared = fleet.hosts().identityFile();
        Path key = Files.copy(shared, root.resolve("key"));
        String kit = root.resolve("prod.kit").toString();
        String spec =
                fleet.spec(
                                "prod",
                                1,
                                1,
                                "backup: {store: 'file://%s'}"
                                        .formatted(Files.createDirectory(root.resolve("store"))))
                        .replace(shared.toString(), key.toString());
        quorate.succeed(
                "cluster",
                "create",
                "-f",
                Fleet.file(quorate, spec),
                "--recovery-kit",
                kit,
                "--yes");
        assertThat(install()).doesNotContain("cannot log in");
        assertThat(loginProblem()).isEmpty();

        Files.delete(key);
        // A new path for the shared connection, which would otherwise stay logged in.
        Path stored = quorate.stateRoot().resolve("clusters/prod/cluster.yaml");
        Files.writeString(stored, Files.readString(stored).replace(key.toString(), key + "-gone"));

        assertThat(install()).contains("the daemon cannot log in to host h1", "ssh.identityFile");
        assertThat(loginProblem().orElseThrow()).contains("cannot read the SSH key");
        assertThat(
                        new InProcessCli(root.resolve("next"))
                                .succeed(
                                        "dr", "recover-manager", "--recovery-kit", kit, "--dry-run")
                                .err())
                .contains("the SSH key %s is missing on this machine".formatted(key));
    }

    private String install() {
        return new InProcessCli(
                        quorate.stateRoot(),
                        InstantSource.system(),
                        Map.of("SSH_AUTH_SOCK", "/agent"))
                .succeed("daemon", "install", "--dry-run")
                .err();
    }

    private Optional<String> loginProblem() throws Exception {
        try (Cluster cluster =
                TestServices.system(quorate.environment(), InstantSource.system())
                        .clusters()
                        .open("prod")) {
            return ServiceStatus.loginProblem(cluster.observe(Cluster.PROBE_TIMEOUT).hosts());
        }
    }
}
