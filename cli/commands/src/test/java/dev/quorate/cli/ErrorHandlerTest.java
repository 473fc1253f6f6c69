package dev.quorate.cli;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.Failure;
import dev.quorate.app.Errors;
import dev.quorate.cli.command.AfterOutputException;
import dev.quorate.cli.option.OutputOptions;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;

import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.io.UncheckedIOException;
import java.nio.file.AccessDeniedException;

/// Tests how exceptions other than `OperatorException` are reported.
class ErrorHandlerTest {
    @Test
    void accessDeniedNamesThePathAndIsNotInternal() {
        var denied = new AccessDeniedException("/store/dev/snapshots");

        var error = Errors.toOperatorException(new UncheckedIOException(denied));

        assertThat(error.failure()).isEqualTo(Failure.HOST_ACCESS);
        assertThat(error.problem()).isEqualTo("permission denied: /store/dev/snapshots");
    }

    @Command
    private static final class StubCommand {
        @Mixin private OutputOptions output;
    }

    /// Scripts expect exactly one document on standard output.
    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void printsErrorDocumentOnlyIfNoResultWasPrinted(boolean printed) {
        var out = new StringWriter();
        var err = new StringWriter();
        var line =
                new CommandLine(new StubCommand())
                        .setOut(new PrintWriter(out))
                        .setErr(new PrintWriter(err));
        var problem = new IOException("the disk is full");

        var exit =
                new ErrorHandler()
                        .handleExecutionException(
                                printed ? new AfterOutputException(problem) : problem,
                                line,
                                line.parseArgs("-o", "JSON"));

        assertThat(exit).isEqualTo(Failure.HOST_ACCESS.exitCode());
        assertThat(err.toString()).startsWith("error: the disk is full");
        assertThat(out.toString().isEmpty()).isEqualTo(printed);
    }
}
