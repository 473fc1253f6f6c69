package dev.quorate.tests.local.installation;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import dev.quorate.Checkout;
import dev.quorate.manager.spec.value.EtcdVersion;
import dev.quorate.tests.support.CommandRun;
import dev.quorate.tests.support.EtcdTestBinaries;
import dev.quorate.tests.support.Quorate;
import dev.quorate.tests.support.RunningCommand;

import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;

import java.io.IOException;
import java.nio.file.Path;
import java.util.List;

/// Runs commands in a mount namespace where `/tmp` and the state directory are mounted `noexec`.
@Timeout(300)
class NoexecIT {
    private static final String VERSION = EtcdVersion.DEFAULT.toString();
    private static final Path ROOT = Checkout.ROOT;
    private static final String WITHOUT_LIBRARY =
            "mount -t tmpfs tmpfs '%s'".formatted(ROOT.resolve("cli/dist/target/lib/native"));

    /// The launcher, and possibly the checkout and etcd, are in the real `/tmp`.
    private static final String MOUNTS =
            """
            set -e
            mount --rbind /tmp /mnt
            mount -t tmpfs -o noexec tmpfs /tmp
            for path in "$3" "$1" "$2"; do
                case $path in /tmp/*)
                    top=$(echo "$path" | cut -d/ -f3)
                    [ -d "/tmp/$top" ] || { mkdir "/tmp/$top"; mount --rbind "/mnt/$top" "/tmp/$top"; }
                esac
            done
            mount --bind "$QUORATE_HOME" "$QUORATE_HOME"
            mount -o remount,bind,noexec "$QUORATE_HOME"
            shift 2
            %s
            exec "$@"
            """;

    @RegisterExtension final Quorate quorate = Quorate.forEachTest();

    @BeforeAll
    static void requireMountNamespaces() throws Exception {
        assumeTrue(
                new ProcessBuilder("sh", "-c", "unshare -m true").start().waitFor() == 0,
                "requires root, to create a mount namespace");
    }

    /// @param setup a shell command to run in the namespace first
    private RunningCommand start(String setup, String command) throws IOException {
        return quorate.startThrough(
                List.of(
                        "unshare",
                        "-m",
                        "sh",
                        "-c",
                        MOUNTS.formatted(setup),
                        "sh",
                        ROOT.toString(),
                        EtcdTestBinaries.of(VERSION).directory().toString()),
                command.split(" "));
    }

    private CommandRun run(String setup, String command) throws Exception {
        var run = start(setup, command).await();
        assertThat(run.err()).doesNotContain("\tat ");
        return run;
    }

    @Test
    void backsUp() throws Exception {
        quorate.create("dev", 1, VERSION);

        run("", "backup now -c dev").expect(0);
    }

    @Test
    void createsArchivesVerifiesAndRestores() throws Exception {
        run("", "cluster create dev --local 1").expect(0);
        var daemon = start("", "daemon run --listen off");
        assertThat(daemon.awaitCondition(() -> archive().contains("streaming"))).isTrue();
        quorate.succeed("etcdctl", "-c", "dev", "--", "put", "key", "archived");
        assertThat(daemon.awaitCondition(() -> archive().contains("\"archivedRevision\" : 2")))
                .isTrue();

        run("", "backup verify -c dev").expect(0);
        run("", "restore run -c dev --latest --as copy --local 1 --yes").expect(0);

        assertThat(run("", "etcdctl -c copy -- get key").out()).contains("archived");
        assertThat(run("", "doctor -o wide").out()).containsPattern("native library +OK +zstd");
    }

    private String archive() {
        return quorate.run("backup", "status", "-c", "dev", "-o", "json").out();
    }

    @Test
    void reportsLibraryThatCannotBeLoaded() throws Exception {
        var problem = "cannot load the zstd library";
        quorate.create("dev", 1, VERSION);

        var backup =
                run(WITHOUT_LIBRARY, "backup now -c dev -o json")
                        .expectRefusal(1, problem, "quorate doctor");
        assertThat(backup.json().path("code").asString()).isEqualTo("FAILED");
        assertThat(run(WITHOUT_LIBRARY, "doctor -o wide").expect(4).out()).contains(problem);

        var daemon = start(WITHOUT_LIBRARY, "daemon run --listen off");
        assertThat(daemon.awaitCondition(() -> archive().contains(problem))).isTrue();
        assertThat(quorate.run("cluster", "status", "dev", "-o", "wide").words())
                .contains("archiving is failing: " + problem);
        assertThat(
                        daemon.awaitCondition(() ->
                                quorate.run("daemon", "status", "-o", "wide")
                                        .out()
                                        .contains(problem)))
                .isTrue();
        quorate.run("daemon", "status").expect(3);
        assertThat(daemon.errors()).contains(problem).doesNotContain("\tat ");
    }

    @Test
    void refusesToRunEtcdFromNoexecCache() throws Exception {
        var cache = "unset QUORATE_ETCD_BIN; export QUORATE_CACHE=\"$QUORATE_HOME/cache\"";
        var install =
                "etcd install %s --from %s"
                        .formatted(VERSION, EtcdTestBinaries.of(VERSION).directory());

        run(cache, install).expectRefusal(15, "noexec", "QUORATE_CACHE");
        run(cache + "; umount \"$QUORATE_HOME\"", install).expect(0);

        assertThat(run(cache, "doctor -o wide").expect(4).out()).contains("noexec");
        run(cache, "cluster create dev --local 1").expectRefusal(15, "noexec");
        run(
                        cache
                                + " QUORATE_ETCD_BIN='%s'"
                                        .formatted(EtcdTestBinaries.of(VERSION).directory()),
                        "cluster create other --local 1")
                .expect(0);
    }
}
