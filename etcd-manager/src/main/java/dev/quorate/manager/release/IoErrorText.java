package dev.quorate.manager.release;

import java.io.IOException;
import java.net.ConnectException;
import java.net.SocketTimeoutException;
import java.net.UnknownHostException;
import java.nio.file.AccessDeniedException;
import java.nio.file.NoSuchFileException;

/// Describes I/O exceptions whose message lacks the reason.
public final class IoErrorText {
    private IoErrorText() {}

    public static String of(IOException failure) {
        var message = String.valueOf(failure.getMessage());
        return switch (failure) {
            case UnknownHostException _ -> "unknown host %s".formatted(message);
            case ConnectException _ -> "cannot connect: " + message;
            case SocketTimeoutException _ -> "timeout: " + message;
            case NoSuchFileException _ -> message + " does not exist";
            case AccessDeniedException _ -> message + ": permission denied";
            default -> failure.getMessage() == null ? failure.toString() : message;
        };
    }
}
