package dev.quorate.backup.archiver;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

import dev.quorate.ErrorCode;
import dev.quorate.OperatorException;
import dev.quorate.Remedy;
import dev.quorate.backup.catalog.AuthChange.Before;
import dev.quorate.backup.catalog.Manifest;
import dev.quorate.manager.etcd.WatchClient.AuthState;

import org.junit.jupiter.api.Test;

import java.io.IOException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

class AuthChangeSnapshotsTest {
    private static final int POLLS_PER_HOUR = 120;

    private final List<Long> recorded = new ArrayList<>();
    private Optional<Before> lastBefore = Optional.empty();
    private Instant now = Instant.EPOCH;
    private AuthState live = new AuthState(true, 7);
    private AuthState stored = live;
    private boolean snapshotsFail;
    private boolean recordsFail;
    private boolean busy;
    private int attempts;
    private AuthChangeSnapshots users = start();

    private AuthChangeSnapshots start() {
        return new AuthChangeSnapshots(_ -> take(), () -> stored, this::record, () -> now);
    }

    private void take() throws IOException {
        attempts++;
        if (snapshotsFail) {
            throw new IOException("no space left on device");
        }
        if (busy) {
            throw ErrorCode.CLUSTER_BUSY.error("a backup is running", Remedy.check("wait"));
        }
        stored = live;
    }

    private void record(AuthChangeSnapshots.Change change) throws IOException {
        if (recordsFail) {
            throw new IOException("the store is unreachable");
        }
        recorded.add(change.auth().revision());
        lastBefore = change.before();
    }

    private void poll(int times) throws Exception {
        for (int i = 0; i < times; i++) {
            now = now.plusSeconds(30);
            users.observe(live, now);
        }
    }

    private void changeAndPoll() throws Exception {
        live = new AuthState(true, live.revision() + 1);
        poll(1);
    }

    @Test
    void takesNoSnapshotWithoutAChange() throws Exception {
        poll(2);
        users.observe(AuthState.UNKNOWN, now);
        poll(1);

        assertThat(attempts).isZero();
        assertThat(recorded).isEmpty();
    }

    @Test
    void takesTenSnapshotsInARowAtTheNextPoll() throws Exception {
        poll(1);
        for (int i = 1; i <= 10; i++) {
            changeAndPoll();
            assertThat(stored).isEqualTo(live);
        }

        changeAndPoll();
        assertThat(users.waiting()).isTrue();
        assertThat(recorded).hasSize(11).endsWith(live.revision());
        assertThat(lastBefore)
                .contains(new Before(new Manifest.Auth(true, 17), now.minusSeconds(30)));

        poll(1);
        assertThat(attempts).isEqualTo(11);
        assertThat(users.waiting()).isFalse();
    }

    @Test
    void neverDelaysNineChangesPerHour() throws Exception {
        for (int i = 0; i < 50; i++) {
            poll(13);
            changeAndPoll();
            assertThat(stored).isEqualTo(live);
        }
    }

    @Test
    void limitsConstantChangesToOneSnapshotPerHourUntilTheyEnd() throws Exception {
        for (int i = 0; i < 2 * POLLS_PER_HOUR; i++) {
            changeAndPoll();
        }
        attempts = 0;
        recorded.clear();
        for (int i = 0; i < 10 * POLLS_PER_HOUR; i++) {
            changeAndPoll();
            assertThat(
                            stored.equals(live)
                                    || recorded.isEmpty()
                                    || recorded.getLast() > stored.revision())
                    .as("a record shows that the snapshot is outdated")
                    .isTrue();
        }
        assertThat(attempts).isEqualTo(10);
        assertThat(recorded).hasSize(10);

        poll(POLLS_PER_HOUR);
        for (int i = 0; i < 3; i++) {
            changeAndPoll();
            assertThat(stored).isEqualTo(live);
        }
    }

    @Test
    void takesMissedSnapshotAfterRestart() throws Exception {
        changeAndPoll();
        assertThat(attempts).isOne();
        assertThat(lastBefore).isEmpty();

        users = start();
        poll(1);
        assertThat(attempts).isOne();
    }

    @Test
    void skipsSnapshotWhenScheduledOneIncludesChange() throws Exception {
        poll(1);
        stored = new AuthState(true, 8);

        changeAndPoll();

        assertThat(attempts).isZero();
        assertThat(users.waiting()).isFalse();
    }

    @Test
    void recordsTheFirstChangeAfterEachSnapshotWhileItsOwnFail() throws Exception {
        snapshotsFail = true;
        assertThatExceptionOfType(IOException.class).isThrownBy(this::changeAndPoll);
        changeAndPoll();
        assertThat(recorded).containsExactly(8L);

        stored = live;
        assertThatExceptionOfType(IOException.class).isThrownBy(this::changeAndPoll);
        assertThat(recorded).containsExactly(8L, 10L);
    }

    @Test
    void takesTheSnapshotAlthoughTheRecordFails() throws Exception {
        recordsFail = true;

        changeAndPoll();

        assertThat(stored).isEqualTo(live);
    }

    @Test
    void retriesFailedSnapshotWithBackoff() throws Exception {
        snapshotsFail = true;
        assertThatExceptionOfType(IOException.class).isThrownBy(this::changeAndPoll);
        poll(1);
        assertThatExceptionOfType(IOException.class).isThrownBy(() -> poll(1));
        snapshotsFail = false;
        poll(3);
        assertThat(attempts).isEqualTo(2);

        poll(2);
        assertThat(attempts).isEqualTo(3);
    }

    @Test
    void retriesAtTheNextPollWhileAnotherBackupRuns() throws Exception {
        busy = true;
        assertThatExceptionOfType(OperatorException.class).isThrownBy(this::changeAndPoll);
        busy = false;

        poll(1);

        assertThat(stored).isEqualTo(live);
    }
}
