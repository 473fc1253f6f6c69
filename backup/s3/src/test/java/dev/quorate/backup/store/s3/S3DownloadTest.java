package dev.quorate.backup.store.s3;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

import dev.quorate.backup.store.LocalS3;
import dev.quorate.backup.store.ObjectKey;

import org.junit.jupiter.api.Test;

import java.io.InterruptedIOException;

/// The server's only object is also a valid listing, because the store starts with a list request.
class S3DownloadTest {
    @Test
    void throwsInterruptedIoExceptionWhenInterrupted() throws Exception {
        var server = LocalS3.serve(() -> LocalS3.EMPTY_LISTING);
        try (var store = LocalS3.open(server.getAddress().getPort());
                var in = store.open(new ObjectKey("dev/one"), 0)) {
            assertThat(in.read()).isEqualTo('<');

            Thread.currentThread().interrupt();

            assertThatExceptionOfType(InterruptedIOException.class).isThrownBy(in::read);
            assertThat(Thread.interrupted()).isTrue();
        } finally {
            server.stop(0);
        }
    }
}
