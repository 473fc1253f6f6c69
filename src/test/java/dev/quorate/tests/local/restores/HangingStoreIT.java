package dev.quorate.tests.local.restores;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.tests.support.CommandRun;
import dev.quorate.tests.support.CreatedCluster;
import dev.quorate.tests.support.Quorate;
import dev.quorate.tests.support.Volume;

import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.util.Map;

/// Tests a quorum recovery while the backup store hangs.
class HangingStoreIT {
    private static final String RECOVER = "dr recover-quorum -c dev --from dev-1 --confirm dev";

    @RegisterExtension
    final Quorate quorate =
            Quorate.forTheClass(
                    Map.of("AWS_ACCESS_KEY_ID", "test", "AWS_SECRET_ACCESS_KEY", "test"));

    private CreatedCluster cluster;

    @BeforeEach
    void loseTwoOfThreeMembers() throws Exception {
        cluster = quorate.create("dev", 3, "3.6.18");
        quorate.succeed("backup", "now", "-c", "dev");
        cluster.etcdctl(cluster.endpoints().getFirst(), "put", "after", "backup");
        cluster.wipe("local-2");
        cluster.wipe("local-3");
    }

    @AfterEach
    void removeCluster() throws IOException {
        quorate.remove();
    }

    /// The kernel accepts the connections, and nothing answers. With the usual retries, the command
    /// would exceed the fixture's deadline.
    @Test
    void recoveryFromAMemberWaitsOnlyBrieflyForABucket() throws Exception {
        try (var silent = new ServerSocket(0, 100, InetAddress.getLoopbackAddress())) {
            String store =
                    " --store s3://backups --s3-path-style --s3-region local --s3-endpoint"
                            + " http://127.0.0.1:"
                            + silent.getLocalPort();

            assertThat(quorate.succeedInSubprocess((RECOVER + store).split(" ")).err())
                    .contains("timed out");
        }
    }

    /// The command has its own process, which must exit although one of its threads is blocked.
    @Test
    void recoveryFromAMemberFinishesAndTriesItsBackup() throws Exception {
        CommandRun recovery;
        try (var _ = Volume.hanging(quorate.stateRoot().resolve("store"))) {
            recovery = quorate.succeedInSubprocess(RECOVER.split(" "));
        }

        assertThat(recovery.err())
                .containsIgnoringWhitespaces(
                        "cannot back up the restored cluster: the backup store",
                        "did not respond within 30s");
        assertThat(cluster.etcdctl(cluster.endpoints().getFirst(), "get", "after"))
                .contains("backup");
        quorate.succeed("backup", "now", "-c", "dev");
    }
}
