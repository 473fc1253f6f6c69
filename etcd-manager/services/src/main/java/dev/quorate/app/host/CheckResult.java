package dev.quorate.app.host;

import dev.quorate.ErrorText;
import dev.quorate.Remedy;

/// The result of one check of a machine.
///
/// @param value the measured value
/// @param limit the expected value
/// @param remedy the fix; empty if the check passed
public record CheckResult(
        String check, CheckStatus verdict, String value, String limit, Remedy remedy) {
    public CheckResult {
        value = ErrorText.plain(value);
    }

    public static CheckResult ok(String check, String value, String limit) {
        return new CheckResult(check, CheckStatus.OK, value, limit, Remedy.NONE);
    }

    /// Returns a copy with another remedy, unless the check passed.
    CheckResult withRemedy(Remedy fix) {
        return verdict == CheckStatus.OK
                ? this
                : new CheckResult(check, verdict, value, limit, fix);
    }

    CheckResult withVerdict(CheckStatus status) {
        return new CheckResult(check, status, value, limit, remedy);
    }
}
