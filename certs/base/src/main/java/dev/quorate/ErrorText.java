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

    /// The messages of these exceptions have only a name, so their type is the reason.
    private static final Set<String> TYPE_IS_REASON =
            Set.of(
                    "NoSuchFile",
                    "AccessDenied",
                    "FileAlreadyExists",
                    "NotDirectory",
                    "DirectoryNotEmpty",
                    "UnknownHost",
                    "OutOfMemory");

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
