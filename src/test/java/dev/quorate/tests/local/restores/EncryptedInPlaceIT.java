package dev.quorate.tests.local.restores;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.tests.local.inspection.EncryptionFixture;
import dev.quorate.tests.support.Quorate;
import dev.quorate.tests.support.StoredSpec;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;

/// Tests recovery in place when the backups are encrypted or unavailable.
class EncryptedInPlaceIT {
    @RegisterExtension final Quorate quorate = Quorate.forEachTest();

    @Test
    void savesStateAgainForNewRecipients(@TempDir Path directory) throws Exception {
        var keys = EncryptionFixture.in(directory);
        quorate.succeed(
                "cluster", "create", "-f", keys.writeSpec(quorate.stateRoot(), 1, "").toString());
        quorate.succeed("backup", "now", "-c", "dev");
        var restore =
                ("restore run -c dev --latest --in-place --confirm dev --identity "
                                + keys.identity())
                        .split(" ");
        assertThat(quorate.succeed(restore).err()).contains("can be restored from backup");

        var spec = quorate.cluster("dev", "3.6.18").directory().resolve("cluster.yaml");
        StoredSpec.writeConfirmed(
                spec,
                Files.readString(spec)
                        .replace(
                                keys.recipient(keys.identity()),
                                keys.recipient(keys.unrelatedIdentity())));

        assertThat(quorate.succeed(restore).err()).contains("Saved the current state");
    }

    @Test
    void needsIdentityAndStoreOnlyToRecoverFromBackups(@TempDir Path directory) throws Exception {
        var keys = EncryptionFixture.in(directory);
        quorate.succeed(
                "cluster", "create", "-f", keys.writeSpec(quorate.stateRoot(), 1, "").toString());
        var cluster = quorate.cluster("dev", "3.6.18");
        var endpoint = cluster.endpoints().getFirst();
        cluster.etcdctl(endpoint, "put", "config", "backed up");
        quorate.succeed("backup", "now", "-c", "dev");
        cluster.etcdctl(endpoint, "put", "config", "latest");
        var restore = "restore run -c dev --latest --in-place --confirm dev";

        quorate.run(restore.split(" ")).expectRefusal(12, "--identity");
        quorate.succeed((restore + " --identity " + keys.identity()).split(" "));
        assertThat(cluster.etcdctl(endpoint, "get", "config")).contains("backed up");

        Files.move(quorate.stateRoot().resolve("store"), quorate.stateRoot().resolve("unmounted"));
        var undo = quorate.succeed("restore", "undo", "-c", "dev", "--confirm", "dev");

        assertThat(undo.err()).contains("warning: cannot save the current state");
        assertThat(cluster.etcdctl(endpoint, "get", "config")).contains("latest");
        assertThat(cluster.status().toString())
                .contains("the restored data has no backup", "quorate backup now -c dev");
        Files.move(quorate.stateRoot().resolve("unmounted"), quorate.stateRoot().resolve("store"));
        quorate.succeed("backup", "now", "-c", "dev");
        assertThat(cluster.status().toString()).doesNotContain("has no backup");
        assertThat(quorate.run("cluster", "status", "dev").out())
                .as("the recovery window, which includes the backup after the undo")
                .containsIgnoringWhitespaces("any revision from", "except for 2 restores");
    }

    @Test
    void dryRunNeedsTheIdentityOfTheArchiveToo(@TempDir Path directory) throws Exception {
        var keys = EncryptionFixture.in(directory);
        try (var fixture = RestoreFixture.start(directory.resolve("home"), "3.6.18")) {
            fixture.stopArchiver();
            fixture.cluster.write(
                    fixture.cluster
                            .spec()
                            .withRecipients(List.of(keys.recipient(keys.identity()))));
            fixture.startArchiver();
            fixture.awaitArchived(fixture.change("put", "config", "encrypted"));
            String dryRun = "restore run -c dev --latest --in-place --dry-run";

            fixture.manager.run(dryRun.split(" ")).expectRefusal(12, "--identity");
            assertThat(
                            fixture.manager
                                    .succeed((dryRun + " --identity " + keys.identity()).split(" "))
                                    .err())
                    .contains("Replay")
                    .doesNotContain("The backup is encrypted");
        }
    }
}
