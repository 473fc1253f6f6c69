package dev.quorate.cli.command;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.cli.Shell;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import picocli.CommandLine;
import picocli.CommandLine.Model.CommandSpec;

import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.file.Path;
import java.time.Duration;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;

class SlowTaskNoticeTest {
    @TempDir Path directory;

    private final StringWriter output = new StringWriter();
    private final CountDownLatch printed = new CountDownLatch(1);

    @Test
    void printsDescriptionOfSlowTask() throws Exception {
        var err =
                new PrintWriter(output) {
                    @Override
                    public void flush() {
                        printed.countDown();
                    }
                };
        var terminal =
                new Terminal(
                        new CommandLine(CommandSpec.create()).setErr(err),
                        new Shell(directory).environment());

        try (var _ = SlowTaskNotice.of(terminal, "reading", Duration.ZERO)) {
            assertThat(printed.await(1, TimeUnit.MINUTES)).isTrue();
        }

        assertThat(output.toString()).contains("… reading");
    }
}
