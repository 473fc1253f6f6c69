package dev.quorate.restore.kubernetes;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowableOfType;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.protobuf.ByteString;

import dev.quorate.OperatorException;
import dev.quorate.TransferListener;
import dev.quorate.backup.format.LineageId;
import dev.quorate.backup.format.WriterId;
import dev.quorate.backup.inspect.KeyHistory;
import dev.quorate.backup.inspect.Timeline;
import dev.quorate.backup.kubernetes.ObjectDecoder;
import dev.quorate.backup.log.ChangeLog;
import dev.quorate.backup.log.segment.ActiveSegment;
import dev.quorate.backup.log.segment.LogPosition;
import dev.quorate.backup.repository.BackupRepository;
import dev.quorate.backup.repository.Stores;
import dev.quorate.backup.store.BackupStore;
import dev.quorate.backup.store.StoreSettings;
import dev.quorate.certs.SigningKey;
import dev.quorate.manager.etcd.WatchClient.AuthState;
import dev.quorate.manager.etcd.proto.KeyValue;
import dev.quorate.manager.host.local.ScratchDirectory;
import dev.quorate.manager.spec.value.StoreAddress;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.io.IOException;
import java.nio.file.Path;
import java.time.Instant;
import java.util.List;

/// Tests where the deletion of an object began, if a gap or encryption hides some of its changes.
class ObjectDeletionSearchTest {
    private static final LineageId LINEAGE = new LineageId("00000000000000c1-aa");
    private static final Instant NOON = Instant.parse("2026-01-01T12:00:00Z");
    private static final byte[] KEY = "/registry/secrets/shop/db".getBytes(UTF_8);
    private static final String ENCRYPTED = "k8s:enc:aescbc:v1:key1:data";
    private static final String LIVE = "{\"kind\": \"Secret\", \"metadata\": {}}";
    private static final String TERMINATING =
            "{\"kind\": \"Secret\", \"metadata\": {\"deletionTimestamp\": \"%s\"}}".formatted(NOON);

    private final SigningKey signer = SigningKey.create();

    @TempDir private Path root;

    @Test
    void acceptsAnEncryptedObjectThatWasNeverUpdated() throws Exception {
        archive(2, 1, ENCRYPTED);

        assertThat(start(2).revision()).isEqualTo(2);
    }

    @Test
    void refusesAnEncryptedObjectWhoseLastChangeMayHaveBegunTheDeletion() throws Exception {
        archive(2, 1, ENCRYPTED, ENCRYPTED);

        assertRefused(3, "its value is encrypted", "@3", "@2");
    }

    @Test
    void refusesIfTheDeletionMayHaveBegunInAGap() throws Exception {
        archive(2, 1, LIVE);
        archive(9, 3, TERMINATING);

        assertRefused(9, "missing revisions 3 to 8", "@2", "@8");
    }

    @Test
    void acceptsAGapBeforeAChangeInWhichTheObjectWasIntact() throws Exception {
        archive(2, 1, LIVE);
        archive(9, 3, LIVE, TERMINATING, TERMINATING);

        assertThat(start(11).revision()).isEqualTo(9);
    }

    private void assertRefused(long last, String problem, String... candidates) {
        var refused = catchThrowableOfType(OperatorException.class, () -> start(last));

        assertThat(refused).hasMessageContaining(problem);
        assertThat(refused.remedy().text()).contains(candidates);
    }

    private BackupStore store() throws IOException {
        return Stores.openOrCreate(
                new StoreAddress.Directory(root.resolve("store")), StoreSettings.DEFAULT);
    }

    /// Archives consecutive versions of an object that was created at revision 2.
    private void archive(long first, long firstVersion, String... values) throws Exception {
        try (var store = store();
                var tail =
                        ActiveSegment.open(
                                root.resolve("tail-" + first),
                                LogPosition.start(LINEAGE, first - 1))) {
            for (int i = 0; i < values.length; i++) {
                var record =
                        KeyValue.newBuilder()
                                .setKey(ByteString.copyFrom(KEY))
                                .setCreateRevision(2)
                                .setModRevision(first + i)
                                .setVersion(firstVersion + i)
                                .setValue(ByteString.copyFromUtf8(values[i]));
                tail.begin(first + i);
                tail.event(false, record.build().toByteArray());
                tail.end(NOON.plusSeconds(first + i), NOON.plusSeconds(first + i));
            }
            var footer =
                    new ActiveSegment.FooterData(
                            new AuthState(false, 1), List.of(), new WriterId("0a0b0c0d", "ops1"));
            ChangeLog.open(store, "dev", signer.verifyingKey())
                    .publish(tail.finish(root, footer, signer));
        }
    }

    private ObjectDeletionSearch.Start start(long last) throws Exception {
        try (var store = store()) {
            var repository = BackupRepository.open(store, "dev");
            var log = ChangeLog.open(store, "dev", signer.verifyingKey());
            var timeline =
                    Timeline.of(
                            repository.catalog().markedFor(signer.verifyingKey()),
                            log.catalog(),
                            List.of(),
                            NOON.plusSeconds(60));
            var history =
                    new KeyHistory(
                            repository,
                            log,
                            log.catalog(),
                            timeline,
                            ScratchDirectory.at(root.resolve("scratch")),
                            TransferListener.none());
            return new ObjectDeletionSearch(history, ObjectDecoder.DEFAULT)
                    .start(KEY, LINEAGE, last);
        }
    }
}
