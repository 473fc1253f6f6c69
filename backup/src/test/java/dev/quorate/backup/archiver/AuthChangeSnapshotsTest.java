package dev.quorate.backup.archiver;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

import dev.quorate.backup.archiver.BaseSnapshots.Base;
import dev.quorate.backup.format.LineageId;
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
        return new Base(new LineageId("00000000000000c1-aa"), 5, -1, Instant.EPOCH);
    }

    @Test
    void takesOneSnapshotPerChange() throws Exception {
        users.saw(BEFORE);
        users.saw(BEFORE);
        assertThat(asked).isZero();

        users.saw(AFTER);
        users.saw(AFTER);
        users.saw(AuthState.UNKNOWN);
        users.saw(AFTER);

        assertThat(asked).isOne();
    }

    @Test
    void takesMissedSnapshotAfterRestart() throws Exception {
        kept = BEFORE;
        storeAway = true;
        assertThatExceptionOfType(IOException.class).isThrownBy(() -> users.saw(AFTER));
        storeAway = false;

        var next = new AuthChangeSnapshots(this::take, () -> kept);
        next.saw(AFTER);
        assertThat(asked).isEqualTo(2);

        kept = AFTER;
        new AuthChangeSnapshots(this::take, () -> kept).saw(AFTER);
        assertThat(asked).isEqualTo(2);
    }

    @Test
    void delaysSnapshotForChangeSoonAfterAnother() throws Exception {
        var later = new AuthState(true, 9);
        users.saw(BEFORE);
        users.saw(AFTER);

        users.saw(later);
        assertThat(asked).isOne();
        assertThat(users.waiting()).isTrue();

        users.saw(later);
        assertThat(asked).isEqualTo(2);
        assertThat(users.waiting()).isFalse();
    }

    @Test
    void skipsSnapshotWhenScheduledOneIncludesChange() throws Exception {
        var later = new AuthState(true, 9);
        users.saw(BEFORE);
        users.saw(AFTER);
        users.saw(later);
        kept = later;

        users.saw(later);

        assertThat(asked).isOne();
        assertThat(users.waiting()).isFalse();
    }

    /// Simulates 12 hours at one poll every 30 seconds.
    @Test
    void limitsFrequentChangesToOneSnapshotPerHour() throws Exception {
        users.saw(BEFORE);
        for (int look = 0; look < 1440; look++) {
            users.saw(new AuthState(true, 8 + look / 10));
        }

        assertThat(asked).isLessThan(20);
    }

    @Test
    void retriesFailedSnapshotWithBackoff() throws Exception {
        users.saw(BEFORE);
        storeAway = true;
        assertThatExceptionOfType(IOException.class).isThrownBy(() -> users.saw(AFTER));
        users.saw(AFTER);
        assertThatExceptionOfType(IOException.class).isThrownBy(() -> users.saw(AFTER));
        storeAway = false;
        for (int look = 1; look <= 4; look++) {
            assertThat(asked).isEqualTo(2);
            users.saw(AFTER);
        }

        assertThat(asked).isEqualTo(3);
        users.saw(AFTER);
        assertThat(asked).isEqualTo(3);
    }
}
