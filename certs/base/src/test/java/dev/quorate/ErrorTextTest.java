package dev.quorate;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

import java.io.EOFException;

class ErrorTextTest {
    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            textBlock =
                    """
                    h1: sh: 12: cannot create /data/x: Read-only file system | h1: cannot create /data/x: Read-only file system
                    /bin/bash: line 3: flock: command not found | flock: command not found
                    failed: java.util.concurrent.ExecutionException: java.net.ConnectException: Connection refused | failed: Connection refused
                    java.nio.file.NoSuchFileException: /data/db | no such file: /data/db
                    cannot read: java.nio.channels.ClosedChannelException | cannot read: closed channel
                    key /errors/java.io.IOException has hash: 12: ok | key /errors/java.io.IOException has hash: 12: ok
                    """)
    void everyErrorLosesExceptionNamesAndScriptPositions(String raw, String shown) {
        assertThat(ErrorCode.FAILED.error(raw, Remedy.RETRY).problem()).isEqualTo(shown);
    }

    @Test
    void failureWithoutAMessageIsNamedInWords() {
        assertThat(ErrorText.of(new EOFException())).isEqualTo("unexpected end of input");
    }
}
