package dev.quorate.app;

import dev.quorate.OperatorException;
import dev.quorate.Remedy;
import dev.quorate.StableCode;

import java.util.Map;

/// An error as it appears in JSON output.
///
/// @param kind always `Error`, which distinguishes it from other results
/// @param reason the exact cause, which may change in any release
public record ErrorResult(
        String kind,
        StableCode code,
        String reason,
        int exitCode,
        String message,
        String unchanged,
        Remedy remedy,
        Map<String, Object> details) {
    public static ErrorResult of(OperatorException error) {
        return new ErrorResult(
                "Error",
                error.code().stable(),
                error.code().name(),
                error.failure().exitCode(),
                error.problem(),
                error.unchanged(),
                error.remedy(),
                error.details());
    }
}
