package dev.quorate.backup.format;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.nio.channels.Channels;
import java.nio.channels.FileChannel;
import java.nio.channels.Pipe;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Random;

@Timeout(60)
class ReadAheadTest {
    @ParameterizedTest
    @ValueSource(ints = {0, 1, 256 << 10, (3 << 20) + 7})
    void returnsAllBytesInOrder(int length) throws Exception {
        var content = new byte[length];
        new Random(1).nextBytes(content);

        try (var in = new ReadAhead(new ByteArrayInputStream(content))) {
            assertThat(in.read(content, 0, 0)).isZero();
            assertThat(in.readAllBytes()).isEqualTo(content);
            assertThat(in.read()).isEqualTo(-1);
        }
    }

    @Test
    void throwsTheErrorOfTheSourceInsteadOfEnding(@TempDir Path directory) throws Exception {
        try (var source = Files.newInputStream(directory);
                var in = new ReadAhead(source)) {
            assertThatThrownBy(in::read)
                    .isInstanceOf(IOException.class)
                    .hasMessage("Is a directory");
            assertThatThrownBy(in::read).hasMessage("Is a directory");
        }
    }

    @Test
    void readsAheadByOneMebibyteAndLeavesTheSourceOpen(@TempDir Path directory) throws Exception {
        var file = Files.write(directory.resolve("data"), new byte[8 << 20]);
        try (var source = Channels.newInputStream(FileChannel.open(file))) {
            try (var in = new ReadAhead(source)) {
                assertThat(in.read()).isZero();
            }

            assertThat(source.readAllBytes().length).isGreaterThanOrEqualTo(7 << 20);
        }
    }

    @Test
    void interruptEndsABlockedRead() throws Exception {
        var pipe = Pipe.open();
        try (var _ = pipe.sink();
                var source = pipe.source()) {
            try (var in = new ReadAhead(Channels.newInputStream(source))) {
                Thread.currentThread().interrupt();

                assertThatThrownBy(in::read).isInstanceOf(InterruptedIOException.class);
            }
            assertThat(Thread.interrupted()).isTrue();
        }
    }
}
