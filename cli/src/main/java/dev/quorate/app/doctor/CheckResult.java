package dev.quorate.app.doctor;

/// The result of one check of this machine.
///
/// @param value the measured value
/// @param limit the expected value
/// @param remedy the fix; empty if the check passed
public record CheckResult(
        String check, CheckStatus verdict, String value, String limit, String remedy) {
    static CheckResult ok(String check, String value, String limit) {
        return new CheckResult(check, CheckStatus.OK, value, limit, "");
    }
}
