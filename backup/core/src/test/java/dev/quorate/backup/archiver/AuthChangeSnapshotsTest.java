package dev.quorate.backup.archiver;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

import dev.quorate.backup.archiver.BaseSnapshots.Base;
import dev.quorate.backup.format.LineageId;
import dev.quorate.backup.format.PublishedDigest;
import dev.quorate.manager.etcd.WatchClient.AuthState;

import org.junit.jupiter.api.Test;

import java.io.IOException;
import java.time.Instant;

class AuthChangeSnapshotsTest {
    private static final AuthState BEFORE = new AuthState(true, 7);
    private static final AuthState AFTER = new AuthState(true, 8);

    private boolean storeAway;
    private int asked;
    private AuthState kept = AuthState.UNKNOWN;
    private final AuthChangeSnapshots users = new AuthChangeSnapshots(this::take, () -> kept);

    private Base take(String reason) throws IOException {
        asked++;
        if (storeAway) {
            throw new IOException("the store is unreachable");
        }
        return new Base(
                new LineageId("00000000000000c1-aa"), 5, -1, Instant.EPOCH, PublishedDigest.NONE);
    }

    @Test
    void takesOneSnapshotPerChange() throws Exception {
        users.observe(BEFORE);
        users.observe(BEFORE);
        assertThat(asked).isZero();

        users.observe(AFTER);
        users.observe(AFTER);
        users.observe(AuthState.UNKNOWN);
        users.observe(AFTER);

        assertThat(asked).isOne();
    }

    @Test
    void takesMissedSnapshotAfterRestart() throws Exception {
        kept = BEFORE;
        storeAway = true;
        assertThatExceptionOfType(IOException.class).isThrownBy(() -> users.observe(AFTER));
        storeAway = false;

        var next = new AuthChangeSnapshots(this::take, () -> kept);
        next.observe(AFTER);
        assertThat(asked).isEqualTo(2);

        kept = AFTER;
        new AuthChangeSnapshots(this::take, () -> kept).observe(AFTER);
        assertThat(asked).isEqualTo(2);
    }

    @Test
    void delaysSnapshotForChangeSoonAfterAnother() throws Exception {
        var later = new AuthState(true, 9);
        users.observe(BEFORE);
        users.observe(AFTER);

        users.observe(later);
        assertThat(asked).isOne();
        assertThat(users.waiting()).isTrue();

        users.observe(later);
        assertThat(asked).isEqualTo(2);
        assertThat(users.waiting()).isFalse();
    }

    @Test
    void skipsSnapshotWhenScheduledOneIncludesChange() throws Exception {
        var later = new AuthState(true, 9);
        users.observe(BEFORE);
        users.observe(AFTER);
        users.observe(later);
        kept = later;

        users.observe(later);

        assertThat(asked).isOne();
        assertThat(users.waiting()).isFalse();
    }

    /// Simulates 12 hours at one poll every 30 seconds.
    @Test
    void limitsFrequentChangesToOneSnapshotPerHour() throws Exception {
        users.observe(BEFORE);
        for (int look = 0; look < 1440; look++) {
            users.observe(new AuthState(true, 8 + look / 10));
        }

        assertThat(asked).isLessThan(20);
    }

    @Test
    void retriesFailedSnapshotWithBackoff() throws Exception {
        users.observe(BEFORE);
        storeAway = true;
        assertThatExceptionOfType(IOException.class).isThrownBy(() -> users.observe(AFTER));
        users.observe(AFTER);
        assertThatExceptionOfType(IOException.class).isThrownBy(() -> users.observe(AFTER));
        storeAway = false;
        for (int look = 1; look <= 4; look++) {
            assertThat(asked).isEqualTo(2);
            users.observe(AFTER);
        }

        assertThat(asked).isEqualTo(3);
        users.observe(AFTER);
        assertThat(asked).isEqualTo(3);
    }
}
