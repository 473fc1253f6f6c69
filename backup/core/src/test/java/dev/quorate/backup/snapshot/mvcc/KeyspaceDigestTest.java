package dev.quorate.backup.snapshot.mvcc;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.hash.Hashing;

import dev.quorate.backup.format.Agreement;
import dev.quorate.backup.format.DigestKey;
import dev.quorate.backup.snapshot.SnapshotBuilder;
import dev.quorate.backup.snapshot.SnapshotFile;
import dev.quorate.backup.snapshot.SnapshotVerdict;
import dev.quorate.backup.snapshot.bolt.TrailerRule;
import dev.quorate.backup.snapshot.rebuild.Rebuild;
import dev.quorate.certs.SigningKey;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.HashMap;
import java.util.OptionalLong;
import java.util.Random;
import java.util.Set;

class KeyspaceDigestTest {
    @TempDir private Path directory;

    private static long definition(Set<RandomHistory.Change> keys) {
        return keys.stream()
                .mapToLong(put -> Hashing.farmHashFingerprint64().hashBytes(put.encoded()).asLong())
                .sum();
    }

    @Test
    void followsChangesAndIgnoresAnAbandonedRevision() throws Exception {
        var history = new RandomHistory(new Random(1), 400, 50, 3);
        try (var digest = new KeyspaceDigest(7)) {
            for (long revision = 2; revision <= history.revision(); revision++) {
                digest.stage(
                        false,
                        SnapshotBuilder.keyValue("abandoned", revision, revision, 1, "value", 0));
                digest.discardStaged();
                for (var change : history.changes(revision, revision)) {
                    digest.stage(change.deleted(), change.encoded());
                }
                digest.commit();

                assertThat(digest.value())
                        .as("revision %d", revision)
                        .isEqualTo(definition(history.newestPuts(revision)));
            }
        }
    }

    @ParameterizedTest
    @ValueSource(longs = {-1, 100, 201})
    void isIndependentOfCompactionAndOfARevisionBump(long compactRevision) throws Exception {
        var etcd = new SmallEtcd(new Random(2));
        for (int i = 0; i < 200; i++) {
            etcd.write(Instant.EPOCH, "value " + i);
        }
        etcd.compact(compactRevision);

        try (var file = SnapshotFile.open(Files.write(directory.resolve("db"), etcd.snapshot()))) {
            var report = ((SnapshotVerdict.Intact) file.verify(TrailerRule.REQUIRED)).report();
            var bumped =
                    Rebuild.from(file).bumpedBy(1000).writeTo(directory.resolve("bumped")).report();

            assertThat(report.keyspaceDigest())
                    .isEqualTo(definition(etcd.keysAt(201)))
                    .isEqualTo(bumped.keyspaceDigest());
        }
    }

    @Test
    void findsCollidingKeysAfterOthersWereRemoved() throws Exception {
        var random = new Random(3);
        var expected = new HashMap<Long, Long>();
        try (var table = new LongTable()) {
            for (long step = 1; step <= 20_000; step++) {
                // The slots of these keys are around the end of the table.
                long key = ((1L + random.nextInt(20)) << 20) + random.nextInt(8) - 4;
                assertThat(table.get(key, 0)).isEqualTo(expected.getOrDefault(key, 0L));
                if (random.nextBoolean()) {
                    table.put(key, step);
                    expected.put(key, step);
                } else {
                    table.remove(key);
                    expected.remove(key);
                }
            }
        }
    }

    @Test
    void publishesOnlyAKeyedHashForEncryptedBackups() {
        var signer = SigningKey.create();
        var published = DigestKey.publish(5, OptionalLong.of(42), true, signer);

        assertThat(published.value()).isNotEqualTo(42);
        assertThat(new DigestKey(signer).compare(published, 5, 42)).isEqualTo(Agreement.EQUAL);
        assertThat(new DigestKey(signer).compare(published, 5, 43)).isEqualTo(Agreement.DIFFERENT);
        assertThat(new DigestKey(SigningKey.create()).compare(published, 5, 42))
                .isEqualTo(Agreement.NOT_COMPARABLE);
    }
}
