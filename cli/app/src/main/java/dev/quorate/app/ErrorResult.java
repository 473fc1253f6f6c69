package dev.quorate.app;

import dev.quorate.ErrorCode;
import dev.quorate.OperatorException;
import dev.quorate.Remedy;

import java.util.Map;

/// An error as it appears in JSON output.
///
/// @param kind always `Error`, which distinguishes it from other results
public record ErrorResult(
        String kind,
        ErrorCode code,
        int exit,
        String message,
        String unchanged,
        Remedy remedy,
        Map<String, Object> details) {
    public static ErrorResult of(OperatorException error) {
        return new ErrorResult(
                "Error",
                error.code(),
                error.failure().exitCode(),
                error.problem(),
                error.unchanged(),
                error.remedy(),
                error.details());
    }
}
