package dev.quorate.app;

import dev.quorate.ErrorCode;
import dev.quorate.ErrorText;
import dev.quorate.OperatorException;
import dev.quorate.Remedy;
import dev.quorate.Subcommand;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.AccessDeniedException;
import java.nio.file.FileSystemException;
import java.util.Objects;

/// Converts any exception into an error that states its cause and a remedy.
public final class Errors {

    /// The statement of an error that can occur at any point of a command.
    public static final String UNKNOWN_CHANGES =
            "The command may have made changes. Check the cluster's status before you repeat it.";

    private Errors() {}

    public static OperatorException toOperatorException(Throwable problem) {
        return switch (problem) {
            case OperatorException known when known.code() == ErrorCode.OUT_OF_MEMORY -> known;
            // Any code may have taken a full heap for a failure of its own step.
            case OperatorException known when FullHeap.caused(known) ->
                    FullHeap.error(
                            known.changedNothing() ? UNKNOWN_CHANGES : known.unchanged(), known);
            case OperatorException known -> known;
            case Throwable _ when FullHeap.caused(problem) ->
                    FullHeap.error(UNKNOWN_CHANGES, problem);
            case InterruptedException interrupted ->
                    ErrorCode.INTERRUPTED.error(
                            "interrupted",
                            "Completed steps are kept. The operation stopped at a safe point.",
                            Remedy.check("run the same command to resume"),
                            interrupted);
            // An error is wrapped to pass it to another thread, or to picocli.
            case RuntimeException _ when problem.getCause() instanceof Error error ->
                    toOperatorException(error);
            // After its first failure, the JVM reports only that the class is not initialized.
            case LinkageError _
                    when problem instanceof UnsatisfiedLinkError
                            || problem.toString().contains("zstd") ->
                    ErrorCode.FAILED.error(
                            "cannot load the zstd library: "
                                    + String.valueOf(problem.getMessage())
                                            .lines()
                                            .findFirst()
                                            .orElse(""),
                            "Backups cannot be written or read. Existing backups were not changed.",
                            Remedy.check("reinstall Quorate, including lib/native")
                                    .then(Subcommand.DOCTOR.run().comment("checks the library")),
                            problem);
            // Directory streams wrap errors that occur during iteration.
            case UncheckedIOException wrapped ->
                    toOperatorException(Objects.requireNonNull(wrapped.getCause()));
            // An SSH failure carries its own message and remedy.
            case IOException io when io.getCause() instanceof OperatorException known -> known;
            case AccessDeniedException denied ->
                    ErrorCode.IO_ERROR.error(
                            "permission denied: " + denied.getFile(),
                            "Nothing else was changed.",
                            Remedy.check(
                                            "run the command as the owner of that path, or set"
                                                    + " QUORATE_HOME to a directory that you own")
                                    .inContainer(Remedy.CONTAINER_USER),
                            denied);
            case FileSystemException file ->
                    ErrorCode.IO_ERROR.error(
                            "%s: %s"
                                    .formatted(
                                            file.getFile(),
                                            file.getReason() == null
                                                    ? ErrorText.kindOf(file)
                                                    : file.getReason()),
                            "Completed steps are kept. The remaining steps were not started.",
                            Remedy.check(
                                    "fix the problem with that path, then run the same command"
                                            + " again"),
                            file);
            case IOException io ->
                    ErrorCode.IO_ERROR.error(
                            Objects.toString(io.getMessage(), ErrorText.kindOf(io)),
                            "Completed steps are kept. The remaining steps were not started.",
                            Subcommand.DOCTOR
                                    .run()
                                    .comment("checks this machine")
                                    .then(Remedy.RETRY),
                            io);
            default ->
                    ErrorCode.INTERNAL.error(
                            "internal error: " + ErrorText.of(problem),
                            UNKNOWN_CHANGES,
                            Remedy.repeat()
                                    .with("--verbose")
                                    .comment("and report the output as a bug"),
                            problem);
        };
    }
}
