package dev.quorate.tests.local.archive;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.backup.format.PublishedDigest;
import dev.quorate.backup.status.ArchiverStatus;
import dev.quorate.tests.bench.PodWrites;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.nio.file.Path;

/// Tests that one request with very many deletions neither stalls nor ends the chain.
class MassDeleteIT {
    /// With fragments, etcd needs minutes for this many events, and the archiver gives up its
    /// chain.
    private static final int KEYS = 300_000;

    @TempDir private Path root;

    @Test
    void archivesTheDeletionsThroughTheSameWatch() throws Exception {
        try (var bench = ArchiveFixture.start(root, "3.6.18", 1);
                var writes = PodWrites.to(bench.endpoints().getFirst(), bench.cluster.tls())) {
            writes.create("/registry/events/", KEYS);
            var archiver = bench.archiver();
            archiver.awaitState(ArchiverStatus.State.STREAMING);
            long deletion = bench.revision() + 1;

            deleteAll(bench);
            archiver.awaitArchived(deletion);

            var segment = bench.catalog().segments().getLast().segment();
            assertThat(segment.events()).isEqualTo(KEYS);
            assertThat(segment.keyspace().after())
                    .as("the digest of an empty store")
                    .isEqualTo(PublishedDigest.plain(0));
            assertThat(archiver.status().connections()).isOne();
            assertThat(bench.backups.catalog().backups()).hasSize(1);
        }
    }

    private static void deleteAll(ArchiveFixture bench) throws Exception {
        try {
            bench.cluster.etcdctlWithInput(
                    bench.cluster.member(1),
                    "",
                    "del",
                    "--prefix",
                    "/registry/events/",
                    "--command-timeout=2m");
        } catch (IllegalStateException unanswered) {
            // etcd gives up on its answer after 7 seconds, but still applies the request.
            assertThat(unanswered).hasMessageContaining("request timed out");
        }
    }
}
