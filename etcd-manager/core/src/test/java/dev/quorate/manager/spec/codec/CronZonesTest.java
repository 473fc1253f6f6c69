package dev.quorate.manager.spec.codec;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.manager.spec.ManagedSpec;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class CronZonesTest {
    private static final String SCHEDULE = "cron: \"0 * * * *\"\n      timeZone: Europe/Berlin";
    private static final SpecText CLEAN =
            schedule("cron: 0 3 * * *\n      timeZone: America/New_York");

    @ParameterizedTest
    @ValueSource(
            strings = {
                "cron: CRON_TZ=America/New_York 0 3 * * *",
                "cron: \"TZ=America/New_York  0 3 * * *\"",
                "cron: TZ=America/New_York 0 3 * * *\n      timeZone: America/New_York"
            })
    void readsAZoneBeforeTheExpressionAsTimeZone(String lines) {
        SpecText zoned = schedule(lines);
        ManagedSpec source = SpecText.good().spec();
        var inheriting = new SpecReader(SpecText.DEFAULT_STORE).inheriting(source);

        assertThat(zoned.spec()).isEqualTo(CLEAN.spec());
        assertThat(inheriting.read("", zoned.text(), SpecOrigin.USER).orThrow())
                .isEqualTo(CLEAN.spec());
        assertThat(SpecDiff.writtenFields(zoned.text()))
                .isEqualTo(SpecDiff.writtenFields(CLEAN.text()));
    }

    @Test
    void refusesTwoDifferentZones() {
        SpecText both = SpecText.good().with("\"0 * * * *\"", "CRON_TZ=Asia/Tokyo 0 3 * * *");

        assertThat(both.problems())
                .containsExactly(
                        "42:13: spec.backup.snapshots.cron: names the time zone 'Asia/Tokyo', but"
                                + " timeZone is 'Europe/Berlin'; remove one of them");
    }

    @Test
    void namesAnUnknownZoneOnItsLine() {
        assertThat(schedule("cron: TZ=America/NewYork 0 3 * * *").problems())
                .singleElement()
                .asString()
                .startsWith("42:13: ")
                .contains("'America/NewYork' is not a known time zone; use America/New_York");
    }

    private static SpecText schedule(String lines) {
        return SpecText.good().with(SCHEDULE, lines);
    }
}
