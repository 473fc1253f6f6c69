package dev.quorate.nodes.systemd;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.quorate.manager.host.GuardScript;
import dev.quorate.manager.host.HostScript;
import dev.quorate.manager.host.ssh.AdoptedNode.Layout;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;

/// Runs the scripts on the recorded output of the oldest supported systemd and of newer ones.
/// `bound.service` has `BindPaths`. `etcd.service` has the drop-in `my settings.conf` and:
///
/// ```
/// Requires=srv-etcd\x2ddata.mount
/// User=etcd
/// Environment=ETCD_NAME=n1 "OPTIONS=--data-dir /srv/etcd" "ETCD_CERT_FILE=/etc/\"zürich\" $1.pem"
/// ExecStart=/usr/local/bin/etcd --wal-dir "" $OPTIONS
/// ```
class SystemdVersionsTest {
    private static final String NO_BUS =
            "busctl() { echo 'Failed to connect to bus: No such file or directory' >&2; return 1;"
                    + " }\n";

    @TempDir private Path directory;

    private record Result(int exitCode, String output) {}

    private Result run(int version, String script, String commands) throws Exception {
        Path recording = directory.resolve("recording");
        Files.writeString(recording, resource("systemd-%d.txt".formatted(version)));
        String functions =
                HostScript.compact(GuardScript.resource("ssh/properties.sh"))
                        + GuardScript.resource("ssh/" + script)
                        + resource("replay.sh");
        Path file =
                Files.writeString(directory.resolve("script"), HostScript.of(functions + commands));
        var builder = new ProcessBuilder("sh", "-eu", file.toString()).redirectErrorStream(true);
        builder.environment().put("RECORDING", recording.toString());
        Process shell = builder.start();
        String output = new String(shell.getInputStream().readAllBytes(), UTF_8);
        return new Result(shell.waitFor(), output);
    }

    private static String resource(String name) throws IOException {
        try (var in = SystemdVersionsTest.class.getResourceAsStream(name)) {
            return new String(in.readAllBytes(), UTF_8);
        }
    }

    private String succeed(int version, String script, String commands) throws Exception {
        Result result = run(version, script, commands);
        assertThat(result.exitCode()).as(result.output()).isZero();
        return result.output();
    }

    private EtcdUnit unit(int version, String commands) throws Exception {
        return EtcdUnit.parse(succeed(version, "systemd.sh", commands));
    }

    @ParameterizedTest
    @ValueSource(ints = {239, 247, 257})
    void readsTheSameSettingsFromEachVersion(int version) throws Exception {
        EtcdUnit unit = unit(version, "describe etcd.service");

        assertThat(unit.program()).isEqualTo("/usr/local/bin/etcd");
        assertThat(unit.settings().values())
                .isEqualTo(
                        Map.of(
                                "name", "n1",
                                "data-dir", "/srv/etcd",
                                "wal-dir", "",
                                "cert-file", "/etc/\"zürich\" $1.pem"));
        assertThat(unit.layout(unit.settings())).isEqualTo(new Layout("/srv/etcd", "", "etcd:"));
    }

    @ParameterizedTest
    @ValueSource(ints = {239, 247, 257})
    void refusesAUnitThatHasBindPaths(int version) throws Exception {
        EtcdUnit unit = unit(version, "describe bound.service");

        assertThatIllegalArgumentException()
                .isThrownBy(unit::settings)
                .withMessage("has BindPaths");
    }

    @Test
    void refusesWithTheCauseIfAnOldSystemdHasNoBus() throws Exception {
        EtcdUnit unit = unit(239, NO_BUS + "describe etcd.service");

        assertThatIllegalArgumentException()
                .isThrownBy(unit::settings)
                .withMessage(
                        "has a value of BindPaths that systemctl prints as [unprintable], and"
                                + " busctl failed: Failed to connect to bus: No such file or"
                                + " directory");
        assertThat(run(239, "kubeadm.sh", NO_BUS + "pack_server_files etcd.service /config"))
                .isEqualTo(
                        new Result(
                                1,
                                "systemctl cannot print DropInPaths of etcd.service; busctl failed:"
                                    + " Failed to connect to bus: No such file or directory\n"));
    }

    @Test
    void newerSystemdNeedsNoBus() throws Exception {
        EtcdUnit unit = unit(247, NO_BUS + "describe etcd.service");

        assertThat(unit.settings().get("data-dir")).contains("/srv/etcd");
    }

    @ParameterizedTest
    @ValueSource(ints = {239, 247, 257})
    void checksARequiredUnitWithABackslashInItsName(int version) throws Exception {
        Result result =
                run(
                        version,
                        "systemd.sh",
                        """
                        systemctl() {
                            case $5 in
                                etcd.service) recorded systemctl show "$5" | grep ^Requires= ;;
                                'srv-etcd\\x2ddata.mount') echo LoadState=not-found ;;
                                *) echo LoadState=loaded ;;
                            esac
                        }
                        require_startable etcd.service
                        """);

        assertThat(result.output())
                .isEqualTo(
                        "etcd.service requires srv-etcd\\x2ddata.mount, which is missing or"
                                + " masked\n");
    }

    @ParameterizedTest
    @ValueSource(ints = {239, 247, 257})
    void savesADropInWithASpaceInItsName(int version) throws Exception {
        String paths =
                succeed(
                        version,
                        "kubeadm.sh",
                        "pack_files() { printf '%s\\n' \"$@\"; }; pack_server_files etcd.service"
                                + " /config");

        assertThat(paths.lines())
                .contains(
                        "/etc/systemd/system/etcd.service.d/my settings.conf",
                        "/etc/default/etcd-unused");
    }

    @ParameterizedTest
    @ValueSource(strings = {"describe", "activity", "other_files", "require_startable"})
    void failsIfSystemdDoesNotAnswer(String function) throws Exception {
        String silent = "systemctl() { echo 'Connection timed out' >&2; return 1; }\n";

        assertThat(run(257, "systemd.sh", silent + function + " etcd.service"))
                .isEqualTo(new Result(1, "Connection timed out\n"));
    }

    @Test
    void failsIfAnEnvironmentFileIsUnreadable() throws Exception {
        String commands =
                """
                property() { echo '/ (ignore_errors=yes)'; }
                read_file() { refuse 'Input/output error'; }
                describe etcd.service
                """;

        Result result = run(257, "systemd.sh", commands);

        assertThat(result.exitCode()).isOne();
        assertThat(result.output()).endsWith("Input/output error\n");
    }
}
