package dev.quorate.tests.local.restores;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.TransferListener;
import dev.quorate.backup.log.ChangeLog;
import dev.quorate.backup.repository.BackupRepository;
import dev.quorate.backup.store.BackupStore;
import dev.quorate.backup.store.ForwardingStore;
import dev.quorate.backup.store.ObjectKey;
import dev.quorate.manager.host.local.ScratchDirectory;
import dev.quorate.restore.plan.RestoreChain;
import dev.quorate.restore.rebuild.RestoreRepository;
import dev.quorate.restore.rebuild.StagedInputs;
import dev.quorate.tests.support.CommandRun;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;

/// Tests the download of a snapshot that is large enough to be fetched beside the changes.
class OverlappedFetchIT {
    @TempDir private Path root;

    @Test
    void fetchesTheSnapshotAndTheChangesAtOnceAndStillFallsBack() throws Exception {
        try (var fixture = RestoreFixture.start(root.resolve("home"), "3.6.18")) {
            var random = new Random(1);
            for (int key = 0; key < 3; key++) {
                var value = new byte[1 << 20];
                random.nextBytes(value);
                fixture.put("large" + key, value);
            }
            fixture.manager.succeed("backup", "now", "-c", "dev");
            long revision = fixture.change("put", "config", "wanted");
            fixture.awaitArchived(revision);
            fixture.stopArchiver();
            RestoreChain chain = fixture.chain(revision);
            var store = new Meeting(fixture.store, chain.segments().getLast().key());
            var log = ChangeLog.open(store, "dev", fixture.cluster.pki().signer().verifyingKey());
            var source =
                    new RestoreRepository(
                            BackupRepository.open(store, "dev"), log, fixture.archived().catalog());

            try (var inputs =
                    StagedInputs.fetch(
                            source,
                            chain,
                            ScratchDirectory.at(root.resolve("scratch")),
                            TransferListener.none())) {
                assertThat(inputs.chain()).isEqualTo(chain);
            }

            Path snapshot = root.resolve("home/store").resolve(store.snapshot.get().text());
            Files.write(snapshot, new byte[(int) Files.size(snapshot)]);
            CommandRun restored =
                    fixture.manager.succeed(
                            "restore",
                            "run",
                            "-c",
                            "dev",
                            "--latest",
                            "--yes",
                            "--to-file",
                            root + "/restored.db");
            assertThat(restored.err()).contains("falling back to backup");
        }
    }

    /// Serves neither the snapshot nor the segment until both are requested.
    private static final class Meeting extends ForwardingStore {
        private final ObjectKey awaited;
        private final CompletableFuture<ObjectKey> snapshot = new CompletableFuture<>();
        private final CompletableFuture<ObjectKey> segment = new CompletableFuture<>();

        Meeting(BackupStore store, ObjectKey awaited) {
            super(store);
            this.awaited = awaited;
        }

        @Override
        public InputStream open(ObjectKey key, long offset) throws IOException {
            if (key.equals(awaited)) {
                segment.complete(key);
                snapshot.orTimeout(1, TimeUnit.MINUTES).join();
            } else if (key.text().endsWith("data.zst")) {
                snapshot.complete(key);
                segment.orTimeout(1, TimeUnit.MINUTES).join();
            }
            return super.open(key, offset);
        }
    }
}
