package dev.quorate.backup.snapshot;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.backup.snapshot.bolt.TrailerRule;
import dev.quorate.backup.snapshot.mvcc.SmallEtcd;

import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.Arrays;
import java.util.List;
import java.util.Random;

/// Tests that hashing a snapshot while it arrives gives the same verdict as hashing its file.
class StreamDigestTest {
    @TempDir private Path root;
    private byte[] snapshot;

    @BeforeEach
    void take() throws IOException {
        var data = new SmallEtcd(new Random(1));
        data.write(Instant.EPOCH, "value");
        snapshot = data.snapshot();
    }

    private static StreamDigest receive(byte[] bytes, int chunkBytes) {
        var digest = new StreamDigest();
        for (int at = 0; at < bytes.length; at += chunkBytes) {
            digest.write(bytes, at, Math.min(chunkBytes, bytes.length - at));
        }
        return digest;
    }

    private SnapshotFile open(byte[] bytes) throws IOException {
        return SnapshotFile.open(Files.write(root.resolve("snapshot.db"), bytes));
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 7, 31, 32, 33, 4096, 4100, 1 << 20})
    void hasTheChecksumsOfTheFileWhereverTheChunksEnd(int chunkBytes) throws Exception {
        StreamDigest digest = receive(snapshot, chunkBytes);

        try (var file = open(snapshot)) {
            assertThat(digest.ofIntact(snapshot.length - 32)).isPresent();
            assertThat(file.verifyReceived(digest))
                    .isInstanceOf(SnapshotVerdict.Intact.class)
                    .isEqualTo(file.verify(TrailerRule.REQUIRED));
        }
    }

    @Test
    void reportsDamageThatOnlyTheTrailerShows() throws Exception {
        byte[] flipped = snapshot.clone();
        flipped[flipped.length - 33] ^= 1;
        byte[] withoutTrailer = Arrays.copyOf(snapshot, snapshot.length - 32);
        byte[] extended = Arrays.copyOf(snapshot, snapshot.length + 512);

        for (byte[] damaged : List.of(flipped, withoutTrailer, extended)) {
            try (var file = open(damaged)) {
                assertThat(file.verifyReceived(receive(damaged, 4096)))
                        .isInstanceOf(SnapshotVerdict.Corrupt.class)
                        .isEqualTo(file.verify(TrailerRule.REQUIRED));
            }
        }
    }
}
