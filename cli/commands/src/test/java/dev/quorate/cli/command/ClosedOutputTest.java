package dev.quorate.cli.command;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

import dev.quorate.backup.format.LineageId;
import dev.quorate.backup.inspect.KeyEvent;
import dev.quorate.cli.ErrorHandler;
import dev.quorate.cli.Shell;
import dev.quorate.cli.backup.KeyEventView;
import dev.quorate.cli.output.Format;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

import picocli.CommandLine;
import picocli.CommandLine.Model.CommandSpec;

import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.io.Writer;
import java.nio.file.Path;
import java.time.Instant;

/// A long archive search stops when its reader, such as `head`, closes the pipe.
class ClosedOutputTest {
    private static final KeyEvent CHANGE =
            new KeyEvent(
                    new LineageId("0000000000000007-abc"),
                    5,
                    0,
                    KeyEvent.Kind.CREATED,
                    new byte[] {'k'},
                    new byte[0],
                    0,
                    5,
                    1,
                    0,
                    Instant.EPOCH,
                    Instant.EPOCH,
                    true);

    @TempDir Path directory;

    /// A pipe whose reader has closed it.
    private static final class Broken extends Writer {
        @Override
        public void write(char[] text, int from, int length) throws IOException {
            throw new IOException("Broken pipe");
        }

        @Override
        public void flush() {}

        @Override
        public void close() {}
    }

    private static CommandLine withClosedOutput() {
        return new CommandLine(CommandSpec.create()).setOut(new PrintWriter(new Broken()));
    }

    @ParameterizedTest
    @EnumSource(
            value = Format.class,
            names = {"TABLE", "JSON"})
    void searchStopsWhenOutputIsClosed(Format format) {
        var terminal = new Terminal(withClosedOutput(), new Shell(directory).environment());
        var view = KeyEventView.of(terminal, format, false, false);

        assertThatExceptionOfType(Terminal.OutputClosedException.class)
                .isThrownBy(() -> {
                    for (int i = 0; i < 1_000; i++) {
                        view.change(CHANGE);
                    }
                });
    }

    @Test
    void exitsWith141WithoutAnError() {
        var err = new StringWriter();
        var line = withClosedOutput().setErr(new PrintWriter(err));

        var exit =
                new ErrorHandler()
                        .handleExecutionException(
                                new Terminal.OutputClosedException(), line, line.parseArgs());

        assertThat(exit).isEqualTo(141);
        assertThat(err.toString()).startsWith("note:  stopped early: standard output was closed");
    }
}
