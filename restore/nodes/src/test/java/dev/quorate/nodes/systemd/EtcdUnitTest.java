package dev.quorate.nodes.systemd;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.quorate.manager.host.GuardScript;
import dev.quorate.manager.host.ssh.AdoptedNode.Layout;
import dev.quorate.manager.spec.value.EtcdVersion;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Base64;
import java.util.Map;

/// Tests the forms of units that `SystemdRestoreIT` does not install.
class EtcdUnitTest {
    private static EtcdUnit unit(String command, String... properties) {
        return EtcdUnit.parse(
                "LoadState=loaded\nExecStart={ path=%s ; argv[]=%s ; ignore_errors=no ; start_time=[n/a] ; pid=0 }\n%s"
                        .formatted(
                                command.split(" ", 2)[0], command, String.join("\n", properties)));
    }

    private static String file(String text) {
        return "Variables=" + Base64.getEncoder().encodeToString(text.getBytes(UTF_8));
    }

    /// `systemctl show` prints `""` as nothing between two spaces.
    @ParameterizedTest
    @ValueSource(
            strings = {
                "/usr/bin/etcd --wal-dir  --name a",
                "/usr/bin/etcd --name a --wal-dir ",
                "/usr/bin/etcd --wal-dir= --name a",
                "/usr/bin/etcd --wal-dir ${UNSET} $UNSET --name a",
                "/usr/bin/etcd $ARGS",
                "/bin/sh -c exec /usr/bin/etcd --wal-dir \"\" --name 'a'"
            })
    void emptyValueIsNotTrue(String command) {
        var settings = unit(command, file("ARGS=--wal-dir '' --name a")).settings();

        assertThat(settings.values()).isEqualTo(Map.of("wal-dir", "", "name", "a"));
    }

    @Test
    void keepsSpacesQuotesAndHyphensInValues() {
        var settings =
                unit(
                                "/usr/bin/etcd --cert-file /a b --key-file ${KEY} --debug --name -a"
                                        + " --max-wals -1 --x=$$y",
                                file("KEY=\"/it's here\""))
                        .settings();

        assertThat(settings.values())
                .isEqualTo(
                        Map.of(
                                "cert-file",
                                "/a b",
                                "key-file",
                                "/it's here",
                                "debug",
                                "true",
                                "name",
                                "-a",
                                "max-wals",
                                "-1",
                                "x",
                                "$y"));
    }

    @Test
    void unitOverridesSystemdsOwnVariables() {
        var unit =
                unit(
                        "/usr/bin/etcd",
                        "DefaultVariable=ETCD_DATA_DIR=/data",
                        "DefaultVariable=ETCD_NAME=$'a b'",
                        "Environment=ETCD_NAME=a");

        assertThat(unit.settings().values()).isEqualTo(Map.of("data-dir", "/data", "name", "a"));
    }

    @Test
    void findsAProgramWithoutADirectoryInTheSearchPath(@TempDir Path directory) throws Exception {
        Files.createFile(Files.createDirectory(directory.resolve("data")).resolve("etcd"));
        Path program = Files.createSymbolicLink(directory.resolve("etcd"), Path.of("/bin/true"));

        assertThat(described(directory + "/data " + directory).program())
                .isEqualTo(program.toString());
        assertThatThrownBy(described(directory + "/data")::program)
                .hasMessage("runs etcd, which is not in systemd's search path");
    }

    /// Runs `describe` for a unit with `ExecStart=etcd`.
    private static EtcdUnit described(String searchPath) throws IOException {
        String script =
                GuardScript.resource("ssh/properties.sh") + GuardScript.resource("ssh/systemd.sh");
        script +=
"""
systemctl() {
    case ${3-} in
        ExecStart) echo 'ExecStart={ path=etcd ; argv[]=etcd ; ignore_errors=no }' ;;
        ExecSearchPath) echo 'ExecSearchPath=%s' ;;
    esac
}
describe etcd.service
"""
                        .formatted(searchPath);
        Process shell = new ProcessBuilder("sh", "-euc", script).start();
        return unit("etcd", new String(shell.getInputStream().readAllBytes(), UTF_8));
    }

    @Test
    void laterFilesOverrideEarlierVariables() {
        var settings =
                unit(
                                "/usr/bin/etcd $DAEMON_ARGS",
                                "Environment=ETCD_NAME=first \"DAEMON_ARGS=--wal-dir /log/wal"
                                        + " --data-dir=/data\" ETCD_INITIAL_CLUSTER_TOKEN=first",
                                file("ETCD_NAME=second\n"),
                                file(
                                        "  ETCD_NAME = 'third' \n"
                                                + "# ETCD_NAME=comment\n"
                                                + "export ETCD_INITIAL_CLUSTER_TOKEN=ignored\n"
                                                + "ETCD_INITIAL_CLUSTER=\"a=http://a:1,\\\n"
                                                + "b=http://b:1\"\r\n"))
                        .settings();

        assertThat(settings.values())
                .isEqualTo(
                        Map.of(
                                "name",
                                "third",
                                "wal-dir",
                                "/log/wal",
                                "data-dir",
                                "/data",
                                "initial-cluster-token",
                                "first",
                                "initial-cluster",
                                "a=http://a:1,b=http://b:1"));
    }

    @Test
    void readsACommandThatOnlySetsGomaxprocs() {
        var unit =
                unit(
                        "/bin/bash -c GOMAXPROCS=$(nproc) /usr/bin/etcd --data-dir=\"${DIR}\"",
                        "Environment=DIR=/data",
                        "User=etcd");

        assertThat(unit.program()).isEqualTo("/usr/bin/etcd");
        assertThat(unit.layout(unit.settings())).isEqualTo(new Layout("/data", "", "etcd:"));
    }

    @Test
    void usesEtcdsDefaults() {
        var unit = unit("/usr/bin/etcd --name a", "WorkingDirectory=!/var/lib/etcd", "Group=disk");

        assertThat(unit.layout(unit.settings()))
                .isEqualTo(new Layout("/var/lib/etcd/a.etcd", "", "root:disk"));
        assertThat(EtcdUnit.member(unit.settings(), new EtcdVersion(3, 6, 16)).clusterToken())
                .contains("etcd-cluster");
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            textBlock =
                    """
                    /usr/bin/docker run etcd                        | User=root         | starts a container with /usr/bin/docker
                    /usr/bin/podman run etcd                        | User=root         | starts a container
                    /bin/sh -c /usr/bin/etcd --name $(hostname)     | User=root         | runs /bin/sh instead of etcd
                    /bin/sh -c cd /data; exec /usr/bin/etcd         | User=root         | runs /bin/sh instead of etcd
                    /bin/sh -c /usr/bin/etcd --data-dir ${A:-/data} | User=root         | has a shell expression
                    /bin/sh -c /usr/bin/etcd --name $HOSTNAME       | User=root         | has a shell expression
                    /usr/bin/etcd --data-dir $BASE/data             | User=root         | has the unusable path
                    /usr/bin/etcd --data-dir ${STATE_DIRECTORY}     | User=root         | STATE_DIRECTORY, whose value systemd chooses
                    /usr/bin/etcd $OPTIONS | Environment=[unprintable]                  | Environment that systemctl prints as [unprintable]
                    /usr/bin/etcd $OPTIONS | DefaultVariable=OPTIONS=$'--data-dir /a'   | uses the variable OPTIONS
                    /usr/bin/etcd ${OPTIONS} | Environment="OPTIONS=--data-dir /a"      | neither a flag nor its value
                    /usr/bin/etcd                                   | RootDirectory=/x  | has RootDirectory
                    /usr/bin/etcd                                   | BoundBy=a.service | has BoundBy
                    /usr/bin/etcd                                   | DynamicUser=yes   | has DynamicUser
                    /usr/bin/etcd                                   | MissingFile=/x    | needs /x
                    /usr/bin/etcd --data-dir /a/b --wal-dir /a      | User=root         | cannot be renamed
                    /usr/bin/etcd  | Environment=ETCD_FORCE_NEW_CLUSTER=true            | has --force-new-cluster
                    /usr/bin/etcd --name ../a                       | User=root         | unusable --name
                    """)
    void refusesWhatCouldHideASetting(String command, String property, String reason) {
        var unit = unit(command, property);

        assertThatIllegalArgumentException()
                .isThrownBy(() -> {
                    var _ = unit.program();
                    var _ = unit.layout(unit.settings());
                    var _ = EtcdUnit.member(unit.settings(), new EtcdVersion(3, 6, 16));
                })
                .withMessageContaining(reason);
    }
}
