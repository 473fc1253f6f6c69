package dev.quorate.tests.local.adoption;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.tests.support.CommandRun;
import dev.quorate.tests.support.Quorate;
import dev.quorate.tests.support.UnmanagedEtcd;
import dev.quorate.tests.support.UnmanagedEtcd.Transport;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

import java.nio.file.Path;

/// Tests the commands after an intended deletion of most keys.
class MassDeletionExitIT {
    @RegisterExtension private final Quorate quorate = Quorate.forEachTest();
    @TempDir private Path directory;

    private CommandRun run(String command) {
        return quorate.run((command + " -c prod").split(" "));
    }

    private static String text(CommandRun run) {
        return (run.out() + run.err()).replaceAll("\\s+", " ");
    }

    @Test
    void restoresAndAcceptsAChainWhoseBaseHasFewerKeys() throws Exception {
        try (var etcd =
                UnmanagedEtcd.start("3.6.18", directory.resolve("etcd"), 1, Transport.PLAIN)) {
            for (int i = 0; i < 12; i++) {
                etcd.etcdctl("put", "old/" + i, "value");
            }
            var prod = new AdoptedEtcd(quorate, etcd, directory);
            var daemon = prod.startDaemon();
            etcd.etcdctl("del", "--prefix", "old/");
            long beforeGap = prod.put("key", "archived");
            prod.awaitArchived(beforeGap);
            daemon.kill();
            prod.put("key", "missed");
            etcd.etcdctl("compact", Long.toString(prod.put("key", "compacted")));
            prod.startDaemon();
            long revision = prod.put("key", "new");
            prod.awaitArchived(revision);
            String base =
                    run("backup list -o json")
                            .json()
                            .path("items")
                            .findValuesAsString("id")
                            .getLast();
            String accept = "quorate backup accept-loss -c prod --backup " + base;

            assertThat(prod.restored("--to-revision", Long.toString(revision)))
                    .isEqualTo(prod.live());
            assertThat(text(run("restore plan --to-revision " + revision).expect(0)))
                    .contains("is suspect: the key count dropped", accept);
            assertThat(text(run("restore plan --latest").expect(6)))
                    .contains("cannot tell which point is the latest", "@" + revision, accept);
            assertThat(text(run("backup status").expect(3))).contains(accept);
            assertThat(text(run("backup list"))).contains(accept);
            assertThat(text(run("backup prune --dry-run"))).contains(accept);
            assertThat(text(run("backup show " + base))).contains(accept);

            String later = run("backup now --wait -o json").expect(3).json().path("id").asString();
            run("backup accept-loss --backup " + base).expectRefusal(7, "confirmation required");
            assertThat(text(run("backup accept-loss --yes --backup " + base).expect(0)))
                    .contains("1 now, 12 in backup", "--backup " + later);
            assertThat(prod.restored("--latest")).isEqualTo(prod.live());
            run("backup now --wait").expect(0);

            run("backup status").expect(3);
            run("backup accept-loss --yes").expect(0);
            assertThat(text(run("backup status").expect(0))).doesNotContain("accept-loss");
            run("backup verify --all").expect(0);
        }
    }

    @Test
    void findsADeletionAfterTheBackupThatTheSearchSuggests() throws Exception {
        try (var etcd =
                UnmanagedEtcd.start("3.6.18", directory.resolve("etcd"), 1, Transport.PLAIN)) {
            for (int i = 0; i < 12; i++) {
                etcd.etcdctl("put", "old/" + i, "value");
            }
            var _ = new AdoptedEtcd(quorate, etcd, directory);
            run("backup now").expect(0);
            etcd.etcdctl("del", "--prefix", "old/");

            assertThat(text(run("backup log --deleted old/").expect(0)))
                    .contains(
                            "No deletions found",
                            "revision 14 was not searched",
                            "quorate backup now -c prod");
            assertThat(text(run("backup now").expect(3))).contains("suspect");

            assertThat(text(run("backup log --deleted old/").expect(0)))
                    .contains("12 deletions under old/", "--to-revision 13")
                    .doesNotContain("not searched", "unknown");
        }
    }
}
