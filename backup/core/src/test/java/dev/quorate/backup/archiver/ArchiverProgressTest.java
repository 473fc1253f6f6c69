package dev.quorate.backup.archiver;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.backup.format.LineageId;
import dev.quorate.backup.log.segment.HashKvSample;
import dev.quorate.manager.etcd.Endpoint;
import dev.quorate.manager.spec.value.MemberId;
import dev.quorate.manager.state.directory.StoredClusterState;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.nio.file.Path;
import java.time.Instant;

class ArchiverProgressTest {
    private static final LineageId BEFORE = new LineageId("00000000000000c1-aa");
    private static final LineageId AFTER = new LineageId("00000000000000c1-bb");
    private static final HashKvSample MARK =
            new HashKvSample(new MemberId(1), 1_000, 1, 42, Instant.EPOCH);

    @Test
    void discardsSamplesFromPreviousLineage(@TempDir Path spool) {
        var progress = new ArchiverProgress(new Spool(new StoredClusterState(spool), "store"));
        progress.startFrom(BEFORE, 1_000, 1_000);
        progress.addSample(BEFORE, MARK);

        progress.startFrom(AFTER, 900, 900);
        // A response to an earlier request arrives late.
        progress.addSample(BEFORE, MARK);

        assertThat(progress.takeSamples(1_000)).isEmpty();
        progress.addSample(AFTER, MARK);
        assertThat(progress.takeSamples(1_000)).containsExactly(MARK);
    }

    @Test
    void clearsSuspectedRollbackWhenMemberChanges(@TempDir Path spool) {
        var progress = new ArchiverProgress(new Spool(new StoredClusterState(spool), "store"));
        var first = new Endpoint("10.0.0.1", 1);
        progress.connected(first);
        progress.rolledBack("it is at revision 5");
        progress.connected(first);
        assertThat(progress.rollback()).isPresent();

        progress.connected(new Endpoint("10.0.0.2", 2));

        assertThat(progress.rollback()).isEmpty();
    }
}
