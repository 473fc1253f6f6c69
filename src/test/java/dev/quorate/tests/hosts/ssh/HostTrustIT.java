package dev.quorate.tests.hosts.ssh;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.tests.hosts.servers.Fleet;
import dev.quorate.tests.support.Directories;
import dev.quorate.tests.support.InProcessCli;
import dev.quorate.tests.support.Quorate;

import org.awaitility.Awaitility;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;
import java.util.stream.IntStream;

/// Records and replaces host keys.
class HostTrustIT {
    private static final Path BIN =
            Path.of("target", "ssh-wrapper-" + ProcessHandle.current().pid()).toAbsolutePath();

    @RegisterExtension final Quorate quorate = Quorate.forEachTest();

    /// OpenSSH ignores `HOME`, so a wrapper selects the configuration file.
    @RegisterExtension
    static final Quorate WITH_CONFIG =
            Quorate.forTheClass(Map.of("PATH", BIN + ":" + System.getenv("PATH")));

    private Fleet fleet;

    @BeforeEach
    void resetFleet() throws Exception {
        fleet = Fleet.shared().reset();
    }

    @Test
    void recordsKeysOnlyAfterConfirmation() throws Exception {
        var file = Fleet.file(quorate, untrusted(3));
        var recorded = quorate.stateRoot().resolve("known_hosts");

        quorate.run("cluster", "create", "-f", file)
                .expectRefusal(15, "is not trusted", "next:  quorate host trust -f " + file + "\n");
        assertThat(quorate.run("host", "trust", "-f", file).expect(7).out())
                .contains(fingerprint(1), fingerprint(3));
        quorate.succeed("host", "trust", "-f", file, "--dry-run");
        assertThat(recorded).doesNotExist();

        fleet.host(3).succeed("systemctl stop ssh");
        quorate.run("host", "trust", "-f", file, "--yes")
                .expectRefusal(15, "connection refused", "No key was recorded for h3.");
        fleet.host(3).succeed("systemctl start ssh");
        assertThat(quorate.succeed("host", "trust", "-f", file, "--yes").out())
                .contains("Recorded 1 host key in " + recorded);

        assertThat(
                        quorate.succeed("host", "trust", "-f", file, "-o", "json")
                                .json()
                                .findValuesAsString("status"))
                .containsExactly("trusted", "trusted", "trusted");
        assertThat(Files.readAllLines(recorded)).hasSize(3);
        quorate.succeed("cluster", "create", "-f", file, "--dry-run");
    }

    @Test
    void replacesChangedKeyOnlyForTheNamedHost() throws Exception {
        var file = Fleet.file(quorate, untrusted(3));
        quorate.succeed("host", "trust", "-f", file, "--yes");
        quorate.succeed("cluster", "create", "-f", file);
        var recorded = quorate.stateRoot().resolve("known_hosts");
        var before = Files.readString(recorded);
        var old = fingerprint(2);
        fleet.host(2).wipe();

        var remedy = "quorate host trust -c prod --replace h2 ";
        var status = quorate.run("cluster", "status", "prod").expect(3);
        assertThat(status.out().replaceAll("\\s+", " "))
                .contains("the host key has changed", fingerprint(2))
                .doesNotContain("neither");
        assertThat(status.err())
                .contains("Next: " + remedy.strip())
                .doesNotContain("member replace");
        quorate.run("host", "trust", "-c", "prod", "--yes")
                .expectRefusal(15, old, fingerprint(2), remedy);
        assertThat(quorate.succeed("host", "trust", "-c", "prod", "--replace", "h1", "--yes").err())
                .contains(fingerprint(2), remedy);
        quorate.run("host", "trust", "-c", "prod", "--replace", "h9", "--yes")
                .expectRefusal(5, "h9");
        quorate.run("member", "logs", "h2", "-c", "prod")
                .expectRefusal(15, old, fingerprint(2), remedy);
        quorate.run("member", "stop", "h2", "-c", "prod", "--yes").expectRefusal(15, remedy);
        quorate.run("cluster", "destroy", "prod", "--confirm", "prod").expectRefusal(15, remedy);
        assertThat(recorded).hasContent(before);

        quorate.succeed("host", "trust", "-c", "prod", "--replace", "h2", "--yes");
        assertThat(Files.readAllLines(recorded)).hasSize(3);
        quorate.succeed("member", "replace", "prod-2", "-c", "prod", "--yes");
    }

    @Test
    void namesAllReinstalledServersTogetherAndRecordsEachThatIsNamed(@TempDir Path directory)
            throws Exception {
        Path store = Files.createDirectory(directory.resolve("store"));
        String kit = directory.resolve("prod.kit").toString();
        var file =
                Fleet.file(
                        quorate,
                        untrusted(3) + "  backup: {store: \"file://%s\"}\n".formatted(store));
        quorate.succeed("host", "trust", "-f", file, "--yes");
        quorate.succeed("cluster", "create", "-f", file, "--recovery-kit", kit);
        IntStream.rangeClosed(1, 3).parallel().forEach(number -> fleet.host(number).wipe());
        var replaceAll = "quorate host trust -c prod --replace h1 --replace h2 --replace h3";

        assertThat(quorate.run("cluster", "status", "prod").err()).contains("Next: " + replaceAll);
        quorate.run("dr", "recover-quorum", "-c", "prod", "--recovery-kit", kit, "--dry-run")
                .expectRefusal(15, replaceAll);

        var next = new InProcessCli(directory.resolve("next"));
        var recovered = next.succeed("dr", "recover-manager", "--recovery-kit", kit, "--yes");
        assertThat(recovered.err().lines())
                .filteredOn(line -> line.startsWith("warning:") && line.contains(" host"))
                .singleElement()
                .asString()
                .contains("hosts h1, h2, h3");
        assertThat(recovered.err()).containsIgnoringWhitespaces("run: " + replaceAll);

        fleet.host(3).succeed("systemctl stop ssh");
        var first = next.succeed("host", "trust", "-c", "prod", "--replace", "h1", "--yes");
        fleet.host(3).succeed("systemctl start ssh");
        assertThat(first.out()).contains("Recorded 1 host key");
        assertThat(first.err())
                .contains("quorate host trust -c prod --replace h2 ", "connection refused");
        assertThat(next.run("cluster", "status", "prod").err())
                .contains("quorate host trust -c prod --replace h2 --replace h3");
        next.succeed("host", "trust", "-c", "prod", "--replace", "h2", "--replace", "h3", "--yes");
        next.succeed("host", "trust", "-c", "prod");
    }

    @Test
    void worksThroughAJumpHostAndOnAnotherPort() throws Exception {
        var jump = fleet.host(2);
        fleet.host(1)
                .succeed(
                        """
                        systemd-run -q --collect --unit second-sshd /usr/sbin/sshd -D -p 2222 -o PidFile=none
                        until ss -ltn | grep -q :2222; do sleep 0.05; done
                        iptables -A INPUT -p tcp --dport 22 -j REJECT
                        iptables -A INPUT -p tcp --dport 2222 ! -s %s -j REJECT
                        """
                                .formatted(jump.address()));
        var config =
                Files.writeString(
                        Files.createDirectories(BIN).resolve("config"),
                        """
                        Host behind
                          HostName %s
                          ProxyJump jump
                          HashKnownHosts yes
                        Host jump
                          HostName %s
                          User ops
                          IdentityFile %s
                          UserKnownHostsFile %s
                        """
                                .formatted(
                                        fleet.host(1).address(),
                                        jump.address(),
                                        fleet.hosts().identityFile(),
                                        fleet.hosts().knownHosts()));
        var wrapper =
                Files.writeString(
                        BIN.resolve("ssh"),
                        "#!/bin/sh\nexec /usr/bin/ssh -F %s \"$@\"\n".formatted(config));
        assertThat(wrapper.toFile().setExecutable(true)).isTrue();
        var file =
                Fleet.file(
                        WITH_CONFIG,
                        untrusted(1).replace("zone: a", "ssh: {host: behind, port: 2222}"));
        try {
            assertThat(WITH_CONFIG.succeedInSubprocess("host", "trust", "-f", file, "--yes").out())
                    .contains(fingerprint(1));
            assertThat(WITH_CONFIG.stateRoot().resolve("known_hosts"))
                    .content()
                    .startsWith("[%s]:2222 ".formatted(fleet.host(1).address()));
            WITH_CONFIG.succeedInSubprocess("cluster", "create", "-f", file);

            // Only a machine that is silent towards a working jump host can be replaced.
            fleet.host(1).disconnect();
            Awaitility.await("the server to count as silent")
                    .atMost(Duration.ofMinutes(2))
                    .until(() ->
                            WITH_CONFIG
                                    .start("doctor", "-c", "prod")
                                    .await(Duration.ofMinutes(1))
                                    .toString()
                                    .contains("no answer through the jump host"));
        } finally {
            fleet.host(1).succeed("systemctl stop second-sshd");
            Directories.delete(BIN);
        }
    }

    private String untrusted(int hosts) {
        return fleet.spec("prod", hosts, hosts)
                .replace(", knownHosts: " + fleet.hosts().knownHosts(), "");
    }

    private String fingerprint(int number) {
        return fleet.host(number)
                .succeed("ssh-keygen -lf /etc/ssh/ssh_host_ed25519_key.pub")
                .split(" ", -1)[1];
    }
}
