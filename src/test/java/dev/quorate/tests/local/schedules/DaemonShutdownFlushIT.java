package dev.quorate.tests.local.schedules;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.tests.support.Quorate;
import dev.quorate.tests.support.StoredSpec;

import org.awaitility.Awaitility;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;

import java.nio.file.Files;
import java.time.Duration;

/// Tests a daemon that receives SIGTERM while received changes are waiting to be uploaded.
class DaemonShutdownFlushIT {
    private static final Duration DEADLINE = Duration.ofMinutes(2);

    @RegisterExtension private final Quorate quorate = Quorate.forEachTest();

    @Test
    void uploadsReceivedChangesBeforeExiting() throws Exception {
        var scheduled = ScheduledCluster.create(quorate, "ended", "0 * * * *");
        var file = scheduled.cluster().directory().resolve("cluster.yaml");
        var spec = Files.readString(file);
        assertThat(spec).contains("flushEvery: 1s", "rpo: 10s");
        StoredSpec.writeConfirmed(
                file,
                spec.replace("flushEvery: 1s", "flushEvery: 1h").replace("rpo: 10s", "rpo: 1h"));
        var daemon = scheduled.startDaemon();
        Awaitility.await("the archiver is streaming")
                .atMost(DEADLINE)
                .pollInterval(Duration.ofMillis(200))
                .until(() -> archiver().path("state").asString().equals("streaming"));
        var endpoint = scheduled.cluster().endpoints().getFirst();
        var written =
                new JsonMapper()
                        .readTree(
                                scheduled
                                        .cluster()
                                        .etcdctl(endpoint, "put", "last", "words", "-w", "json"))
                        .path("header")
                        .path("revision")
                        .asLong();
        Awaitility.await("the archiver has received the change")
                .atMost(DEADLINE)
                .pollInterval(Duration.ofMillis(200))
                .until(() -> archiver().path("receivedRevision").asLong() >= written);
        assertThat(archived()).isLessThan(written);

        ScheduledCluster.signal(daemon.pid(), "TERM");

        assertThat(daemon.await().exitCode()).isZero();
        assertThat(archived()).isGreaterThanOrEqualTo(written);
    }

    private JsonNode status() throws Exception {
        return quorate.run("backup", "status", "-c", "ended", "-o", "json").json().path("archive");
    }

    private JsonNode archiver() throws Exception {
        return status().path("archiver");
    }

    private long archived() throws Exception {
        return status().path("archivedRevision").asLong();
    }
}
