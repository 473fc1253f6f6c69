package dev.quorate.app.doctor;

/// What was found about one thing that clusters need.
///
/// @param value as it is on this machine
/// @param limit what it has to be
/// @param remedy what to do about it; empty when it is good
public record CheckResult(
        String check, CheckStatus verdict, String value, String limit, String remedy) {
    static CheckResult good(String check, String value, String limit) {
        return new CheckResult(check, CheckStatus.GOOD, value, limit, "");
    }
}
