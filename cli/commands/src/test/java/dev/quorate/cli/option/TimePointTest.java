package dev.quorate.cli.option;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import dev.quorate.app.TimePoint;
import dev.quorate.cli.Shell;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

import java.io.IOException;
import java.nio.file.Path;
import java.time.Instant;
import java.time.ZoneId;

class TimePointTest {
    private static final Instant NOW = Instant.parse("2026-05-01T12:00:00Z");
    private static final ZoneId HERE = ZoneId.of("Europe/Berlin");

    private static Instant parse(String text) {
        return TimePoint.parse(text, NOW, HERE);
    }

    @ParameterizedTest
    @CsvSource({
        "2026-01-02T03:04:05Z, 2026-01-02T03:04:05Z",
        "2026-01-02T03:04Z, 2026-01-02T03:04:00Z",
        "2026-01-02 03:04:05.678Z, 2026-01-02T03:04:05.678Z",
        "2026-01-02T03:04:05+01:00, 2026-01-02T02:04:05Z",
        "2026-01-02 03:04 Europe/Berlin, 2026-01-02T02:04:00Z",
        "2026-07-02T03:04:05[Europe/Berlin], 2026-07-02T01:04:05Z",
        "2026-01-02 03:04 UTC, 2026-01-02T03:04:00Z",
        "2026-01-02 03:04 utc, 2026-01-02T03:04:00Z",
        "2026-01-02t03:04z, 2026-01-02T03:04:00Z",
        "2026-01-02 14:02 +01:00, 2026-01-02T13:02:00Z",
        "2026-01-02 14:02+0100, 2026-01-02T13:02:00Z",
        "2026-01-02\u00a014:02 -05, 2026-01-02T19:02:00Z",
        "2026-01-02 3:04 europe/berlin, 2026-01-02T02:04:00Z",
        "11:13Z, 2026-05-01T11:13:00Z",
        "13:30:05 Europe/Berlin, 2026-05-01T11:30:05Z",
        "01:00+14:00, 2026-05-01T11:00:00Z",
        "now, 2026-05-01T12:00:00Z",
        "now-15m, 2026-05-01T11:45:00Z"
    })
    void parsesTimeWithZone(String text, Instant time) {
        assertThat(parse(text)).isEqualTo(time);
    }

    @Test
    void rejectsTimeWithoutZoneAndSuggestsUtcAndLocal() {
        assertThatIllegalArgumentException()
                .isThrownBy(() -> parse("2026-01-02T03:04:05"))
                .withMessageContaining("2026-01-02T03:04:05Z")
                .withMessageContaining("2026-01-02T03:04:05+01:00")
                .withMessageContaining("Europe/Berlin");
    }

    @ParameterizedTest
    @ValueSource(strings = {"restore plan -c dev --to-time", "backup log -c dev --since"})
    void commandsRefuseTimeWithoutZone(String command, @TempDir Path directory) throws IOException {
        var shell = new Shell(directory.resolve("home"));
        shell.register("dev");

        shell.run((command + " 2026-01-02T03:04:05").split(" "))
                .expectRefusal(2, "has no time zone", "2026-01-02T03:04:05Z");
    }

    @ParameterizedTest
    @ValueSource(strings = {"restore plan -c dev --to-time", "backup log -c dev --since"})
    void commandsPrintATimeOfTodayInFull(String command, @TempDir Path directory)
            throws IOException {
        var shell = new Shell(directory.resolve("home"));
        shell.register("dev");

        assertThat(shell.run((command + " 00:00Z").split(" ")).err())
                .containsPattern("00:00Z is \\d{4}-\\d\\d-\\d\\dT00:00:00Z");
    }

    @Test
    void rejectsRepeatedLocalTimeAndSuggestsBothOffsets() {
        assertThatIllegalArgumentException()
                .isThrownBy(() -> parse("2026-10-25 02:30 Europe/Berlin"))
                .withMessageContaining("2026-10-25T02:30+02:00")
                .withMessageContaining("2026-10-25T02:30+01:00");
    }

    @Test
    void rejectsSkippedLocalTime() {
        assertThatIllegalArgumentException()
                .isThrownBy(() -> parse("2026-03-29 02:30 Europe/Berlin"))
                .withMessageContaining("does not exist");
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "",
                "yesterday",
                "2026-13-01T00:00:00Z",
                "2026-01-02",
                "now-",
                "now-5",
                "2026-01-02 03:04 Nowhere/Land",
                "2026-01-02T25:00:00Z",
                "12:01Z",
                "11:13",
                "+999999999-01-01T00:00:00Z",
                "1767323045"
            })
    void rejectsMalformedTimes(String text) {
        assertThatIllegalArgumentException().isThrownBy(() -> parse(text));
    }
}
