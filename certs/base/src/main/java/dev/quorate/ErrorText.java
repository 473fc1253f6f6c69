package dev.quorate;

import java.net.ConnectException;
import java.net.SocketTimeoutException;
import java.net.UnknownHostException;
import java.nio.file.AccessDeniedException;
import java.nio.file.NoSuchFileException;
import java.util.Locale;
import java.util.Set;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;

/// Turns the errors of Java and of shells into text for operators. The original reason stays,
/// because operators search for it.
public final class ErrorText {
    private static final Pattern EXCEPTION =
            Pattern.compile(
                    "(?<![\\w/.])(?:javax?|jdk|sun|io|org|com|software|tools|dev)\\.(?:\\w+[.$])+([A-Z]\\w*?)(?:Exception|Error)\\b(:"
                        + " )?");

    /// The messages of these exceptions lack the reason, which only their type gives.
    private static final Set<String> TYPE_IS_REASON =
            Set.of(
                    "NoSuchFile",
                    "AccessDenied",
                    "FileAlreadyExists",
                    "NotDirectory",
                    "DirectoryNotEmpty",
                    "UnknownHost",
                    "OutOfMemory",
                    "StackOverflow");

    /// Matches `sh: 12: ` of dash, and `bash: line 12: `.
    private static final Pattern SCRIPT_POSITION =
            Pattern.compile("(?<!\\S)(?:\\S*[/.])?(?:ba|da)?sh: (?:-c: )?(?:line )?\\d+: ");

    private ErrorText() {}

    /// Returns the reason for a failure, even if its message is missing or has only a path.
    public static String of(Throwable failure) {
        if (failure.getMessage() == null) {
            return kindOf(failure);
        }
        String message = plain(failure.getMessage());
        return switch (failure) {
            case UnknownHostException _ -> "unknown host " + message;
            case ConnectException _ -> "cannot connect: " + message;
            case SocketTimeoutException _ -> "timeout: " + message;
            case NoSuchFileException _ -> message + " does not exist";
            case AccessDeniedException _ -> message + ": permission denied";
            case Error _ -> kindOf(failure) + ": " + message;
            default -> message;
        };
    }

    /// Returns the type of a failure in words, such as `no such file`.
    public static String kindOf(Throwable failure) {
        return words(
                failure.getClass().getSimpleName().replaceFirst("(?<=.)(Exception|Error)$", ""));
    }

    /// Returns whether the kernel has refused a write for lack of space. Java has no exception type
    /// for `ENOSPC` and `EDQUOT`, so this looks for the text of `strerror` in the failure and its
    /// causes.
    public static boolean isDiskFull(Throwable failure) {
        for (Throwable cause = failure; cause != null; cause = cause.getCause()) {
            String text = String.valueOf(cause.getMessage());
            if (text.contains("No space left") || text.contains("quota exceeded")) {
                return true;
            }
        }
        return false;
    }

    /// Removes the names of exceptions, and the line numbers of shell scripts.
    public static String plain(String message) {
        String withoutPositions = SCRIPT_POSITION.matcher(message).replaceAll("");
        return EXCEPTION.matcher(withoutPositions).replaceAll(ErrorText::insteadOfException);
    }

    private static String insteadOfException(MatchResult found) {
        String type = found.group(1);
        boolean hasMessage = found.group(2) != null;
        if (!hasMessage) {
            return words(type);
        }
        return TYPE_IS_REASON.contains(type) ? words(type) + ": " : "";
    }

    private static String words(String type) {
        return switch (type) {
            case "IO" -> "I/O error";
            case "EOF" -> "unexpected end of input";
            case "Connect" -> "cannot connect";
            default ->
                    type.replaceAll("(?<=[a-z])(?=[A-Z])|(?<=[A-Z])(?=[A-Z][a-z])", " ")
                            .toLowerCase(Locale.ROOT);
        };
    }
}
