package dev.quorate.tests.local.adoption;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.backup.snapshot.AuthState;
import dev.quorate.backup.snapshot.SnapshotFile;
import dev.quorate.tests.support.CommandRun;
import dev.quorate.tests.support.Quorate;
import dev.quorate.tests.support.UnmanagedEtcd;
import dev.quorate.tests.support.UnmanagedEtcd.Transport;

import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.List;
import java.util.Map;

/// Tests that each command gives the state that its target names, or refuses with commands that
/// run.
class ExactTargetsIT {
    @RegisterExtension private final Quorate quorate = Quorate.forEachTest();
    @TempDir private Path directory;
    private UnmanagedEtcd etcd;

    @BeforeEach
    void start() throws Exception {
        etcd = UnmanagedEtcd.start("3.6.18", directory.resolve("etcd"), 1, Transport.PLAIN);
    }

    @AfterEach
    void stop() throws Exception {
        etcd.close();
    }

    private CommandRun run(String command) {
        return quorate.run((command + " -c prod").split(" "));
    }

    /// Runs the suggested command that has a comment.
    private CommandRun follow(CommandRun refusal, String comment) {
        String line =
                refusal.err()
                        .lines()
                        .filter(each -> each.contains(comment))
                        .findFirst()
                        .orElseThrow();
        return quorate.run(
                line.replaceFirst("^.*?quorate ", "").replaceFirst("  #.*", "").split(" "));
    }

    private static AuthState users(Path snapshot) throws IOException {
        try (var file = SnapshotFile.open(snapshot)) {
            return file.auth();
        }
    }

    @Test
    void timeHasTheUsersAndRolesOfThatTime() throws Exception {
        etcd.etcdctl("put", "key", "value");
        etcd.etcdctl("role", "add", "reader");
        var _ = new AdoptedEtcd(quorate, etcd, directory);
        Instant noted = Instant.now();
        etcd.etcdctl("role", "delete", "reader");
        etcd.etcdctl("user", "add", "late:password");
        run("backup now").expect(0);
        Path earlier = directory.resolve("earlier.db");
        Path latest = directory.resolve("latest.db");

        CommandRun plan = run("restore plan --to-time " + noted).expect(0);
        CommandRun result =
                run("restore run --yes -o json --to-time %s --to-file %s".formatted(noted, earlier))
                        .expect(0);
        CommandRun last = run("restore run --yes --latest --to-file " + latest).expect(0);

        assertThat(users(earlier).roles())
                .extracting(AuthState.Role::name)
                .containsExactly("reader");
        assertThat(users(earlier).users()).isEmpty();
        assertThat(plan.out())
                .as("nothing shows when they changed")
                .startsWith("Data loss  users and roles may be older than the target");
        assertThat(result.json().path("usersAndRolesLoss").asString()).contains("may be older");
        assertThat(users(latest).users()).extracting(AuthState.User::name).containsExactly("late");
        assertThat(last.err()).doesNotContain("users and roles");
    }

    @Test
    void fallsBackToABackupWithOtherUsersOnlyOnRequest() throws Exception {
        etcd.etcdctl("put", "key", "value");
        var _ = new AdoptedEtcd(quorate, etcd, directory);
        etcd.etcdctl("role", "add", "reader");
        run("backup now").expect(0);
        try (var files = Files.walk(directory.resolve("store"))) {
            Path data =
                    files.filter(file -> file.endsWith("data.zst"))
                            .max(Path::compareTo)
                            .orElseThrow();
            byte[] bytes = Files.readAllBytes(data);
            bytes[bytes.length / 2] ^= 1;
            Files.delete(data);
            Files.write(data, bytes);
        }
        Path file = directory.resolve("restored.db");
        String restore = "restore run --yes --latest --to-file " + file;

        run(restore).expectRefusal(13, "is corrupt", "--allow-mismatch");
        assertThat(file).doesNotExist();
        assertThat(run("restore keys --key key --values --latest").expect(0).out())
                .contains("value");

        assertThat(run(restore + " --allow-mismatch").expect(0).err())
                .contains(
                        "which has other users and roles", "Data loss  users and roles are older");
        assertThat(users(file).roles()).isEmpty();
    }

    @Test
    void everyReaderRefusesATimeAtWhichTheDaemonWasDown() throws Exception {
        var prod = new AdoptedEtcd(quorate, etcd, directory);
        var daemon = prod.startDaemon();
        prod.awaitArchived(prod.put("key", "v1"));
        daemon.kill();
        Instant stopped = Instant.now();
        prod.put("key", "v2");
        Instant noted = Instant.now();
        long last = prod.put("key", "bad");
        AdoptedEtcd.await(
                "an outage above the limit", Instant::now, stopped.plusSeconds(4)::isBefore);
        prod.startDaemon();
        prod.awaitArchived(last);

        for (String reader : List.of("restore plan", "dr drill", "kube list cm")) {
            run(reader + " --to-time " + noted).expectRefusal(8, "any revision from 2 to 4");
        }
        CommandRun keys = run("restore keys --key key --values --to-time " + noted).expect(8);
        assertThat(follow(keys, "the changes in question").expect(0).out())
                .containsPattern("3 +≤20");
        assertThat(follow(keys, "the first candidate").expect(0).out()).contains("v1");
        assertThat(follow(keys, "the last candidate").expect(0).out()).contains("bad");
        run("kube diff --from-time " + noted)
                .expectRefusal(
                        8,
                        "kube diff -c prod --from-revision 2",
                        "kube diff -c prod --from-revision 4");
        assertThat(run("kube diff --since " + noted).err())
                .contains("outside the window: revisions 3 to 4", "From revision 2");
        run("revert --key key --dry-run --until now --since " + noted)
                .expectRefusal(8, "cannot tell which changes", "--revisions 3-4");
    }

    @Test
    void beforeDeleteFindsTheLastDeletionOrRefuses() throws Exception {
        var prod = new AdoptedEtcd(quorate, etcd, directory);
        var daemon = prod.startDaemon();
        String command = "restore keys --key key --values --before-delete key";
        prod.put("key", "first");
        etcd.etcdctl("del", "key");
        prod.awaitArchived(prod.put("key", "second"));

        etcd.etcdctl("del", "key");
        long last = prod.put("key", "third");
        assertThat(run(command).expect(0).out()).as("waits for the archiver").contains("second");

        prod.awaitArchived(last);
        daemon.kill();
        etcd.etcdctl("del", "key");
        CommandRun refused = run(command).expectRefusal(8, "may have been deleted again");
        follow(refused, "stores the later changes").expect(0);
        assertThat(run(command).expect(0).out()).contains("third");
    }

    @Test
    void latestRefusesToSkipABackupWithFewerKeys() throws Exception {
        for (int i = 0; i < 30; i++) {
            etcd.etcdctl("put", "old/" + i, "value");
        }
        etcd.etcdctl("put", "key", "before");
        var prod = new AdoptedEtcd(quorate, etcd, directory);
        etcd.etcdctl("del", "--prefix", "old/");
        long newest = prod.put("key", "after");
        run("backup now").expect(3);

        run("restore plan --latest").expectRefusal(6, "the key count dropped");
        CommandRun keys = run("restore keys --key key --values --latest").expect(6);

        assertThat(follow(keys, "for the earlier data").expect(0).out()).contains("before");
        CommandRun fewer = follow(keys, "for the data with fewer keys").expect(0);
        assertThat(fewer.out()).contains("after");
        assertThat(fewer.err()).contains("is suspect: the key count dropped");
        assertThat(run("dr drill").expect(0).err())
                .contains("Restoring revision " + newest, "is suspect: the key count dropped");
        assertThat(prod.restored("--to-revision", Long.toString(newest)))
                .isEqualTo(Map.of("key", "after"));
    }
}
