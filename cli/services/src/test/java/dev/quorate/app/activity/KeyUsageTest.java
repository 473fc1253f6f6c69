package dev.quorate.app.activity;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.app.activity.KeyUsage.Size;

import org.junit.jupiter.api.Test;

import java.time.Duration;
import java.time.Instant;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;

class KeyUsageTest {
    @Test
    void prefixThatTheSnapshotLacksHasNoKeys() {
        assertThat(sizeOfUnlistedPrefix(3)).contains(new Size(0, 0, 0));
    }

    @Test
    void prefixThatMayBeCountedWithOthersHasAnUnknownSize() {
        assertThat(sizeOfUnlistedPrefix(KeyUsage.PREFIXES_MAX + 1)).isEmpty();
    }

    private static Optional<Size> sizeOfUnlistedPrefix(int listed) {
        var sizes = new HashMap<String, Size>();
        for (int i = 0; i < listed; i++) {
            sizes.put("/" + i + "/", new Size(1, 10, 0));
        }
        PrefixWrites writes =
                PrefixWrites.NONE.plus(
                        Map.of("/busy/", new PrefixWrites.Count(5, 0, 50, 5)),
                        Duration.ofMinutes(1),
                        Instant.EPOCH);
        return KeyUsage.join(Optional.of(sizes), Optional.of(writes)).getLast().size();
    }
}
