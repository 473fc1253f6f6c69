package dev.quorate.cli.backup;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.app.backup.ClusterStore;
import dev.quorate.backup.format.LineageId;
import dev.quorate.backup.format.WriterId;
import dev.quorate.backup.log.segment.ActiveSegment;
import dev.quorate.backup.log.segment.LogPosition;
import dev.quorate.backup.repository.Stores;
import dev.quorate.backup.status.StoreInventory;
import dev.quorate.cli.Shell;
import dev.quorate.manager.etcd.WatchClient.AuthState;

import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.List;

/// Tests how `backup verify` reads and writes local state.
class BackupVerifyCommandTest {
    @TempDir private Path directory;
    private Shell shell;

    @BeforeEach
    void archiveOneChange() throws Exception {
        shell = new Shell(directory.resolve("home"));
        shell.register("dev");
        var start = LogPosition.start(new LineageId("00000000000000c1-aa"), 1);
        var services = shell.environment().services();
        try (var cluster = services.clusters().registry().open("dev");
                var opened = ClusterStore.open(Stores::open, cluster);
                var tail = ActiveSegment.open(directory.resolve("tail"), start)) {
            tail.begin(2);
            tail.event(false, new byte[] {1});
            tail.end(Instant.EPOCH, Instant.EPOCH);
            var around =
                    new ActiveSegment.FooterData(
                            AuthState.UNKNOWN, List.of(), new WriterId("0a0b0c0d", "ops1"));
            var segment = tail.finish(directory, around, cluster.pki().signer());
            opened.log(cluster).publish(segment);
        }
    }

    private String verify() {
        var verify = shell.run("backup", "verify", "--share", "50%", "-c", "dev");
        assertThat(verify.exit()).as(verify.err()).isZero();
        assertThat(verify.out()).contains("1 segment ");
        return verify.err();
    }

    @Test
    void savesNothingInStateDirectoryOfNewerVersion() throws Exception {
        var cursor = directory.resolve("home/clusters/dev/records/verified-segment");
        var identity = directory.resolve("home/instance.json");
        var own = Files.readString(identity);
        Files.writeString(identity, "{\"format\": 2, \"managerUid\": \"x\"}");

        assertThat(shell.run("backup", "verify", "-c", "dev").err())
                .contains("newer Quorate version");
        assertThat(cursor).doesNotExist();

        Files.writeString(identity, own);
        assertThat(verify()).doesNotContain("not be saved");
        assertThat(cursor).exists();
    }

    @Test
    void failedVerificationUpdatesWhatStatusShows() throws Exception {
        var services = shell.environment().services();
        try (var cluster = services.clusters().registry().open("dev");
                var files = Files.walk(directory.resolve("home/store/dev/log"))) {
            assertThat(services.inventory(cluster).scan().loss()).isEmpty();
            var segment = files.filter(Files::isRegularFile).findFirst().orElseThrow();
            Files.delete(segment);
            Files.writeString(segment, "overwritten");

            assertThat(shell.run("backup", "verify", "--all", "-c", "dev").exit()).isEqualTo(13);

            assertThat(StoreInventory.read(cluster.state()).orElseThrow().loss()).isPresent();
        }
    }

    @Test
    void reportsRevisionsThatWaitForTheirBaseSnapshot() throws Exception {
        var spool = Files.createDirectories(directory.resolve("home/clusters/dev/spool"));
        assertThat(verify()).doesNotContain("cannot be restored");

        Files.writeString(
                spool.resolve("pending-snapshot"), "00000000000000c1-aa\n1\n1\ncompacted\n");

        assertThat(verify())
                .contains("revision 2 cannot be restored until", "quorate backup status -c dev");
    }
}
