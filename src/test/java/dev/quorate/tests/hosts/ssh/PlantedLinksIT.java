package dev.quorate.tests.hosts.ssh;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import dev.quorate.Checkout;
import dev.quorate.ShellText;
import dev.quorate.app.host.DataProcedure;
import dev.quorate.manager.claim.model.ClaimRecord;
import dev.quorate.manager.host.GuardScript;
import dev.quorate.manager.host.HostScript;
import dev.quorate.tests.support.hosts.Workstation;

import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/// Runs the host scripts and the printed procedures as root, while etcd's account replaces each of
/// its files and directories with a link. See `src/test/links`. This needs no test host: Debian's
/// unprivileged account `games` stands in for etcd's.
class PlantedLinksIT {
    private static final Path ROOT = Checkout.ROOT;
    private static final String NAMESPACES = "unshare --mount --pid --fork --mount-proc ";
    private static final String VOLUME =
            "restore/statefulset/src/main/resources/dev/quorate/statefulset/volume.sh";
    private static final String TOKEN =
            "token_link=/run/claim\n" + ClaimRecord.NONE.shellVariables();
    private static final String CALL = "\"$@\"\n";

    /// Checks the result of a run without an attacker.
    private static final String INSTALLED =
            """
            expect setpriv --reuid games grep -qx new $DATA/member/snap/db
            """;

    @TempDir private Path directory;

    @BeforeEach
    void requireRoot() {
        assumeTrue(shell().run(NAMESPACES + "true").exitCode() == 0, "this test needs root");
    }

    private Workstation shell() {
        return Workstation.withoutTools(directory);
    }

    private List<String> followedLinks(String script, String calls) throws IOException {
        var file = Files.writeString(directory.resolve("script"), script);
        var command =
                List.of(ROOT.resolve("src/test/links/sweep.sh").toString(), file.toString(), calls);
        return shell().succeed(NAMESPACES + ShellText.arguments(command)).lines().toList();
    }

    private static String script(String... names) {
        return HostScript.of(
                Stream.of(names)
                        .map(name -> GuardScript.resource("ssh/" + name))
                        .collect(Collectors.joining()));
    }

    private static String scriptAt(String path) throws IOException {
        return HostScript.of(Files.readString(ROOT.resolve(path)));
    }

    @Test
    void findsAReadAndAWriteAfterACheck() throws Exception {
        var careless =
                """
                cat $WAL/0.wal
                mkdir $DATA/new
                [ -L $DATA/new ] || chown games $DATA/new
                """;

        assertThat(followedLinks(careless, "run"))
                .contains("keep /var/lib/log/wal/0.wal", "race /var/lib/etcd/default/new");
    }

    @Test
    void managedServerFollowsNoLink() throws Exception {
        var script =
                TOKEN
                        + script("claim.sh", "common.sh", "read.sh", "change.sh")
                        + "user=games\n"
                        + CALL;
        var calls =
                """
                server() { run planted uid 1 $DATA "$@"; }
                server write_record '{}' '' started
                server stage_data "$SUMS"
                server copy_data member | tar -xzO ./snap/db | grep -x old
                server quarantine quarantine-1Z-before-restore
                server install_staged
                server quarantined | grep ^quarantine-1Z-before-restore
                server purge quarantine-1Z-before-restore
                """;

        assertThat(followedLinks(script, calls + INSTALLED)).isEmpty();
    }

    @Test
    void externalNodeFollowsNoLink() throws Exception {
        var script =
                TOKEN
                        + script("claim.sh", "node.sh")
                        + "running() { false; }; enabled() { false; }\n"
                        + CALL;
        var calls =
                """
                node() { run $DATA $WAL games: "$@"; }
                node stage b "$SUMS"
                node swap etcd b a
                node progress started
                node facts etcd | grep -x '. b started'
                node contents | grep -x other
                node in_use
                node copy_data quarantine-a | tar -xzO snap/db wal/0.wal | grep -cx old | grep -x 2
                expect setpriv --reuid games grep -x new $WAL/0.wal
                """;

        assertThat(followedLinks(script, calls + INSTALLED)).isEmpty();
    }

    @Test
    void memberRepairFollowsNoLink() throws Exception {
        var script =
                TOKEN
                        + script("claim.sh", "node.sh", "member.sh")
                        + "activity() { echo BLOCKED; }; etcd_pid() { :; }; last_run() { :; };"
                        + " restart_clients() { :; }\n"
                        + CALL;
        var calls =
                """
                node() { run $DATA "$LOG" games: "$@"; }
                LOG=$WAL
                node inspect_member etcd | grep -x data=PRESENT
                node quarantine_member etcd quarantine-a
                node write_header etcd 0.wal 4 bmV3Cg==
                expect setpriv --reuid games grep -x new $WAL/0.wal
                expect grep -x old $DATA/quarantine-a/member/quorate-wal/0.wal
                LOG=
                node write_header etcd 0.wal 4 bmV3Cg==
                expect setpriv --reuid games grep -x new $DATA/member/wal/0.wal
                """;

        assertThat(followedLinks(script, calls)).isEmpty();
    }

    @Test
    void newDataDirectoryCannotBeReplacedWithALink() throws Exception {
        var calls =
                """
                rm -r $DATA $WAL
                run $DATA '' games: stage b "$SUMS"
                stat -c %U:%a $DATA | grep -x games:700
                """;

        assertThat(followedLinks(TOKEN + script("claim.sh", "node.sh") + CALL, calls)).isEmpty();
    }

    @Test
    void volumeFollowsNoLink() throws Exception {
        var script = scriptAt(VOLUME);
        var calls =
                """
                volume() { run /var/lib/etcd $DATA $WAL "$@"; }
                volume stage b "$SUMS"
                volume swap b a
                volume started
                volume facts | grep -x '. b started'
                volume copy wal quarantine-a | tar -xzO | grep -x old
                expect setpriv --reuid games grep -x new $WAL/0.wal
                """;

        assertThat(followedLinks(script, calls + INSTALLED)).isEmpty();
    }

    @Test
    void volumeGetsTheMissingParentsOfItsDataDirectory() throws Exception {
        Files.writeString(directory.resolve("script"), scriptAt(VOLUME));

        shell().succeed(
                        """
                        mkdir member volume; echo new >member/db; (echo gzip; tar -cz member) >upload
                        volume() { bash --posix script "$PWD/volume" "$PWD/volume/etcd/data" - "$@" <upload; }
                        volume stage b "$(sha256sum member/db)"
                        volume swap b a
                        """);

        assertThat(directory.resolve("volume/etcd/data/member/db")).hasContent("new");
    }

    @Test
    void stagingLeavesRoomOnASeparateLogDisk() throws Exception {
        Files.writeString(
                directory.resolve("script"), TOKEN + script("claim.sh", "node.sh") + CALL);
        var calls =
                """
                mkdir -p member/wal data log; echo new >member/wal/0.wal; (echo gzip; tar -cz member) >upload
                mount -t tmpfs none /run
                mount -t tmpfs -o size=100m none log
                sh script "$PWD/data" "$PWD/log/wal" '' stage b "$(sha256sum member/wal/0.wal)" <upload
                """;

        var run = shell().run(NAMESPACES + "sh -ec " + ShellText.quoted(calls));

        assertThat(run.expect(1).err()).contains("not enough space in " + directory.resolve("log"));
        assertThat(directory.resolve("data/quorate-staged-b")).doesNotExist();
    }

    @Test
    void quarantinedDataIsNotCopiedWithoutItsLog() throws Exception {
        Files.writeString(
                directory.resolve("script"), TOKEN + script("claim.sh", "node.sh") + CALL);

        var run =
                shell().run(
                                """
                                mkdir -p data/quarantine-a/member/snap earlier/wal.quarantine-a.1
                                ln -s "$PWD/earlier/wal.quarantine-a.1" data/quarantine-a/member/quorate-wal
                                sh script "$PWD/data" "$PWD/moved/wal" '' copy_data quarantine-a >copy
                                """);

        assertThat(run.expect(1).err()).contains("moved/wal.quarantine-a.1 is missing");
        assertThat(directory.resolve("copy")).isEmptyFile();
    }

    @Test
    void rebuildFollowsNoLink() throws Exception {
        var calls =
                """
                INPUT=/run/files.tar
                tar -cf $INPUT -C /run/upload --owner games --transform "s,^,${DATA#/}/,;s,/wal,/more," member
                run '' '' '' install_files /run/copies $DATA/member/snap/db $DATA/member/more/ $DATA/member/more/0.wal
                expect grep -x old /run/copies$DATA/member/snap/db
                """;

        assertThat(
                        followedLinks(
                                TOKEN
                                        + script(
                                                "claim.sh",
                                                "properties.sh",
                                                "node.sh",
                                                "kubeadm.sh")
                                        + CALL,
                                calls + INSTALLED))
                .isEmpty();
    }

    @Test
    void hostCheckFollowsNoLink() throws Exception {
        var script =
                scriptAt(
                        "etcd-manager/services/src/main/resources/dev/quorate/app/host/check-host.sh");
        var disk = script.replace("\nexit 0", "\ndata=$DATA; disk");

        assertThat(followedLinks(disk, "run login planted | grep ^fsync")).isEmpty();
    }

    @Test
    void printedProceduresFollowNoLink() throws Exception {
        var tool = new DataProcedure.Tool("etcdutl", false);
        var install =
                "etcdutl() { cp -r /run/upload \"$5\"; }\n"
                        + DataProcedure.install(
                                tool,
                                "/snapshot.db",
                                List.of("--name m"),
                                Optional.of(Path.of("/var/lib/log/wal")));

        assertThat(
                        followedLinks(
                                install,
                                "run; expect grep -x old $WAL/before-*/0.wal; expect grep -x new"
                                        + " $WAL/0.wal\n"
                                        + INSTALLED))
                .isEmpty();
        assertThat(followedLinks(DataProcedure.quarantine("true"), "run; ls $DATA/member.before-*"))
                .isEmpty();
    }

    @Test
    void copiedToolRunsUnprivilegedAndCannotReturnALink() throws Exception {
        var tool =
                Files.writeString(
                                directory.resolve("tool"),
                                "#!/bin/sh\nmkdir new; id -u >new/user; ln -s /etc new/member\n")
                        .toString();
        var install =
                DataProcedure.install(
                        new DataProcedure.Tool(tool, true),
                        tool,
                        List.of("--name m"),
                        Optional.empty());

        var run = shell().run("mkdir -p data/member; DATA=$(pwd -P)/data\n" + install);

        assertThat(run.expect(1).out()).contains("the tool wrote a link");
        assertThat(shell().succeed("cat data/restored-*/work/new/user")).isEqualTo("65521");
        assertThat(directory.resolve("data/member")).isEmptyDirectory();
    }

    @Test
    void followsALinkThatOnlyRootCouldHaveMade() {
        var script =
                HostScript.of(
                        """
                        set -e
                        mount -t tmpfs -o mode=755 none /run
                        mkdir -p /run/disk/data /run/shared
                        ln -s ../disk /run/shared/link
                        ln -s /run/shared/link/data /run/etcd
                        inside /run/etcd pwd
                        chmod g+w /run/shared
                        inside /run/etcd pwd
                        """);

        var run = shell().run(NAMESPACES + "sh -c " + ShellText.quoted(script)).expect(1);

        assertThat(run.out()).isEqualTo("/run/disk/data\n");
        assertThat(run.err()).contains("/run/shared/link is a symbolic link");
    }
}
