package dev.quorate.backup.store.fs;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import dev.quorate.Deadline;
import dev.quorate.ErrorCode;
import dev.quorate.OperatorException;
import dev.quorate.backup.store.BackupStore;
import dev.quorate.backup.store.ObjectKey;
import dev.quorate.backup.store.ObjectSource;
import dev.quorate.backup.store.PutCondition;
import dev.quorate.backup.store.StoreSettings;

import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.channels.ClosedByInterruptException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;

/// Tests a directory store in which a call blocks. Opening a FIFO cannot be interrupted, like a
/// call to a hung mount.
@Timeout(value = 60, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
class HangingDirectoryTest {
    private static final StoreSettings SETTINGS =
            StoreSettings.DEFAULT.withRetries(1, Duration.ofSeconds(2));
    private static final ObjectKey KEY = new ObjectKey("prod/cluster.json");
    private static final byte[] CONTENT = {1, 2, 3};

    @TempDir Path root;
    private Path fifo;
    private BackupStore store;

    @BeforeEach
    void createStore() throws Exception {
        fifo = root.resolve("fifo");
        assumeTrue(
                new ProcessBuilder("mkfifo", fifo.toString()).start().waitFor() == 0,
                "mkfifo is missing");
        store = new DirectoryStore(root, SETTINGS);
        store.put(KEY, ObjectSource.of(CONTENT), PutCondition.IF_ABSENT);
    }

    @AfterEach
    void endHang() throws IOException {
        new RandomAccessFile(fifo.toFile(), "rw").close();
    }

    private void hang() {
        assertTimesOut(
                () -> new DirectoryCalls(root, SETTINGS).run(() -> Files.readAllBytes(fifo)));
    }

    private static void assertTimesOut(ThrowingCallable call) {
        assertThatThrownBy(call)
                .isInstanceOfSatisfying(
                        OperatorException.class,
                        failed -> assertThat(failed.code()).isEqualTo(ErrorCode.STORE_UNREACHABLE))
                .hasMessageContaining("did not respond within 2s");
    }

    private void awaitRecovery() throws Exception {
        Deadline.Condition responds =
                () -> {
                    endHang();
                    try {
                        return store.find(KEY).isPresent();
                    } catch (OperatorException _) {
                        return false;
                    }
                };
        assertThat(Deadline.after(Duration.ofSeconds(30)).await(responds)).isTrue();
    }

    @Test
    void everyCallFailsUntilTheBlockedOneReturns() throws Exception {
        try (var opened = store.open(KEY, 0);
                var listing = store.list("")) {
            hang();

            assertTimesOut(opened::read);
            assertTimesOut(listing::count);
            assertTimesOut(() -> new DirectoryStore(root, SETTINGS));
            assertTimesOut(() -> store.find(KEY));
            assertTimesOut(() -> store.open(KEY, 0));
            assertTimesOut(() -> store.list(""));
            assertTimesOut(() -> store.delete(KEY));
            assertTimesOut(() -> store.put(KEY, ObjectSource.of(CONTENT), PutCondition.ALWAYS));
        }

        awaitRecovery();
    }

    @Test
    void writeThatTimedOutIsNotPublishedLater() throws Exception {
        ObjectSource hangsBeforeTheSync =
                out -> {
                    out.write(new byte[] {9});
                    hang();
                };

        assertTimesOut(() -> store.put(KEY, hangsBeforeTheSync, PutCondition.ALWAYS));

        awaitRecovery();
        assertThat(root.resolve(KEY.text())).hasBinaryContent(CONTENT);
    }

    @Test
    void limitAppliesToTheProgressOfATransfer() throws Exception {
        ObjectSource slow =
                out -> {
                    var _ = Deadline.after(SETTINGS.attemptTimeout()).await(() -> false);
                    out.write(new byte[17 << 20]);
                };

        store.put(KEY, slow, PutCondition.ALWAYS);

        try (var in = store.open(KEY, 1)) {
            assertThat(in.readAllBytes()).hasSize((17 << 20) - 1);
        }
    }

    @Test
    void interruptEndsTheWaitForABlockedCall() {
        var calls =
                new DirectoryCalls(root, StoreSettings.DEFAULT.withRetries(1, Duration.ofHours(1)));
        Thread.currentThread().interrupt();

        assertThatThrownBy(() -> calls.run(() -> Files.readAllBytes(fifo)))
                .isInstanceOf(ClosedByInterruptException.class);

        assertThat(Thread.interrupted()).isTrue();
    }
}
