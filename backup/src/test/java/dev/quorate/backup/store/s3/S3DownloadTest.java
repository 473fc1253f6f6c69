package dev.quorate.backup.store.s3;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

import dev.quorate.backup.store.LocalS3;
import dev.quorate.backup.store.ObjectKey;

import org.junit.jupiter.api.Test;

import java.io.InterruptedIOException;

/// A server of one object, which is a listing, too: a store asks for one first.
class S3DownloadTest {
    @Test
    void whoIsInterruptedWhileItReadsIsToldSo() throws Exception {
        var server = LocalS3.serve(() -> LocalS3.NOTHING);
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
