package dev.quorate.backup.log;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.backup.repository.GoldenBackup;
import dev.quorate.backup.repository.Stores;
import dev.quorate.backup.repository.WrittenRepository;
import dev.quorate.backup.store.ForwardingStore;
import dev.quorate.backup.store.ObjectKey;
import dev.quorate.manager.host.local.ScratchDirectory;
import dev.quorate.manager.spec.value.StoreAddress;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Path;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;

class FetchAheadTest {
    @TempDir private Path root;

    @Test
    void downloadsLaterSegmentsWhileTheFirstIsReadAndDeletesThem() throws Exception {
        var opened = new CopyOnWriteArrayList<ObjectKey>();
        var requests = new CountDownLatch(4);
        var scratch = ScratchDirectory.at(root.resolve("scratch"));
        try (var written = new WrittenRepository(root);
                var store = Stores.open(new StoreAddress.Directory(written.directory))) {
            for (int segment = 0; segment < 6; segment++) {
                written.put("key", "value").segment();
            }
            var watched =
                    new ForwardingStore(store) {
                        @Override
                        public InputStream open(ObjectKey key, long offset) throws IOException {
                            opened.add(key);
                            requests.countDown();
                            return super.open(key, offset);
                        }
                    };
            var log = ChangeLog.open(watched, GoldenBackup.CLUSTER, written.key.verifyingKey());
            var catalog = written.log.catalog();

            try (var cursor =
                    log.read(catalog, GoldenBackup.LINEAGE, 1, scratch).fetchingAhead(5)) {
                assertThat(cursor.nextRevision()).isTrue();
                assertThat(requests.await(1, TimeUnit.MINUTES)).isTrue();
                assertThat(cursor.nextRevision()).isTrue();
            }

            assertThat(opened)
                    .containsExactlyInAnyOrderElementsOf(
                            catalog.segments().stream()
                                    .limit(4)
                                    .map(LogCatalog.Entry::key)
                                    .toList());
            assertThat(scratch.directory()).isEmptyDirectory();
        }
    }
}
