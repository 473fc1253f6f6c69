package dev.quorate.app;

import dev.quorate.ErrorCode;
import dev.quorate.Failure;
import dev.quorate.OperatorException;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.AccessDeniedException;
import java.nio.file.FileSystemException;
import java.util.Locale;
import java.util.Objects;

/// Converts any exception into an error that states its cause and a remedy.
public final class Errors {
    private Errors() {}

    public static OperatorException explain(Exception problem) {
        return switch (problem) {
            case OperatorException known -> known;
            case InterruptedException interrupted ->
                    new OperatorException(
                            Failure.INTERRUPTED,
                            ErrorCode.INTERRUPTED,
                            "interrupted",
                            "The steps before it are done; the operation stopped at a safe step.",
                            "run the same command again to go on",
                            interrupted);
            // A directory is read while its entries are gone through, where no other can be thrown.
            case UncheckedIOException wrapped ->
                    explain(Objects.requireNonNull(wrapped.getCause(), "always there"));
            case AccessDeniedException denied ->
                    new OperatorException(
                            Failure.HOST_ACCESS,
                            ErrorCode.ACCESS_DENIED,
                            "no permission for " + denied.getFile(),
                            "Nothing else was changed.",
                            "run it as the owner of that path, or set QUORATE_HOME to a directory"
                                    + " of your own",
                            denied);
            case FileSystemException file ->
                    new OperatorException(
                            Failure.HOST_ACCESS,
                            ErrorCode.FILE_SYSTEM,
                            "%s: %s"
                                    .formatted(
                                            file.getFile(),
                                            file.getReason() == null
                                                    ? words(file.getClass().getSimpleName())
                                                    : file.getReason()),
                            "The steps before it are done; the rest was not begun.",
                            "see to that path, then run the same command again",
                            file);
            case IOException io ->
                    new OperatorException(
                            Failure.HOST_ACCESS,
                            ErrorCode.IO_ERROR,
                            String.valueOf(io.getMessage()),
                            "The steps before it are done; the rest was not begun.",
                            "run the same command again; quorate doctor looks at this machine",
                            io);
            default ->
                    new OperatorException(
                            Failure.FAILED,
                            ErrorCode.INTERNAL,
                            "%s: %s"
                                    .formatted(
                                            problem.getClass().getSimpleName(),
                                            problem.getMessage()),
                            "It is not known how far it came: look with quorate cluster status -c"
                                    + " NAME.",
                            "run the same command again with -v and report what it prints",
                            problem);
        };
    }

    /// `NoSuchFileException` as `no such file`.
    private static String words(String exception) {
        return exception
                .replace("Exception", "")
                .replaceAll("([a-z])([A-Z])", "$1 $2")
                .toLowerCase(Locale.ROOT);
    }
}
