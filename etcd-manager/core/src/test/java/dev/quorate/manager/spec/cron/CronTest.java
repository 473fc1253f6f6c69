package dev.quorate.manager.spec.cron;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import dev.quorate.manager.spec.value.InvalidValueException;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

import java.time.LocalDateTime;
import java.util.ArrayList;
import java.util.List;

class CronTest {
    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            value = {
                "* * * * *         | 2026-01-01T00:00 | 2026-01-01T00:01 | 2026-01-01T00:02",
                "0 * * * *         | 2026-01-01T00:00 | 2026-01-01T01:00 | 2026-01-01T02:00",
                "*/20 3 * * *      | 2026-01-01T03:00 | 2026-01-01T03:20 | 2026-01-01T03:40",
                "5/20 3 * * *      | 2026-01-01T03:05 | 2026-01-01T03:25 | 2026-01-01T03:45",
                "1-5/2,9 0 * * *   | 2026-01-01T00:01 | 2026-01-01T00:03 | 2026-01-01T00:05",
                "0 0 29 2 *        | 2028-02-29T00:00 | 2032-02-29T00:00 | 2036-02-29T00:00",
                "0 0 * * 7         | 2026-01-04T00:00 | 2026-01-11T00:00 | 2026-01-18T00:00",
                "0 0 * * sun       | 2026-01-04T00:00 | 2026-01-11T00:00 | 2026-01-18T00:00",
                "0 0 * * 5-7       | 2026-01-02T00:00 | 2026-01-03T00:00 | 2026-01-04T00:00",
                "0 0 1 * MON       | 2026-01-01T00:00 | 2026-01-05T00:00 | 2026-01-12T00:00",
                "0 0 */2 * MON     | 2026-01-05T00:00 | 2026-01-19T00:00 | 2026-02-09T00:00",
                "0 0 31 * *        | 2026-01-31T00:00 | 2026-03-31T00:00 | 2026-05-31T00:00",
                "*/10 59 23 ? * *  | 2026-01-01T23:59 | 2026-01-01T23:59:10 | 2026-01-01T23:59:20",
                "0 0 2 ? * 1       | 2026-01-04T02:00 | 2026-01-11T02:00 | 2026-01-18T02:00",
                "0 0 2 ? * 6L      | 2026-01-30T02:00 | 2026-02-27T02:00 | 2026-03-27T02:00",
                "0 0 2 ? * MON#2   | 2026-01-12T02:00 | 2026-02-09T02:00 | 2026-03-09T02:00",
                "0 0 2 ? * 6L,2#1  | 2026-01-05T02:00 | 2026-01-30T02:00 | 2026-02-02T02:00",
                "0 0 2 ? * MON-FRI/2 | 2026-01-02T02:00 | 2026-01-05T02:00 | 2026-01-07T02:00",
                "0 0 2,9 15W 2 ?   | 2026-02-16T02:00 | 2026-02-16T09:00 | 2027-02-15T02:00",
                "0 0 2 L * ?       | 2026-01-31T02:00 | 2026-02-28T02:00 | 2026-03-31T02:00",
                "0 0 2 L-3 2 ?     | 2026-02-25T02:00 | 2027-02-25T02:00 | 2028-02-26T02:00",
                "0 0 2 LW * ?      | 2026-01-30T02:00 | 2026-02-27T02:00 | 2026-03-31T02:00",
                "0 0 2 1W * ?      | 2026-01-01T02:00 | 2026-02-02T02:00 | 2026-03-02T02:00",
                "0 0 0 1 1 ? 2028/2| 2028-01-01T00:00 | 2030-01-01T00:00 | 2032-01-01T00:00",
            })
    void findsNextMatches(String text, String first, String second, String third) {
        var cron = Cron.parse(text);
        var due = new ArrayList<LocalDateTime>();
        var at = LocalDateTime.of(2026, 1, 1, 0, 0);
        for (var i = 0; i < 3; i++) {
            var next = cron.from(at).orElseThrow();
            due.add(next);
            at = next.plusSeconds(1);
        }

        assertThat(due)
                .isEqualTo(
                        List.of(first, second, third).stream().map(LocalDateTime::parse).toList());
    }

    @Test
    void hasNoMatchAfterLastYear() {
        var cron = Cron.parse("0 0 0 1 1 ? 2028");

        assertThat(cron.from(LocalDateTime.of(2028, 1, 1, 0, 0, 1))).isEmpty();
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            quoteCharacter = '"',
            value = {
                "\"\"            | '' has 0 fields, expected 5",
                "* * * *         | '* * * *' has 4 fields, expected 5",
                "* * * * * * * * | has 8 fields",
                "60 * * * *      | minute 60 is out of range (0-59)",
                "* 24 * * *      | hour 24 is out of range (0-23)",
                "* * 0 * *       | day of month 0 is out of range (1-31)",
                "* * * 13 *      | month 13 is out of range (1-12)",
                "* * * * 8       | day of week 8 is out of range (0-7)",
                "0 * * ? * 0     | day of week 0 is out of range (1-7)",
                "* * 31 2 *      | matches no date",
                "0 0 0 30 2 ?    | matches no date",
                "*/0 * * * *     | minute step 0 is out of range (1-60)",
                "*/61 * * * *    | minute step 61 is out of range (1-60)",
                "5-1 * * * *     | minute range 5-1 is reversed",
                "1,,2 * * * *    | '' is not a valid minute",
                "* * * * MOON    | 'MOON' is not a valid day of week",
                "-1 * * * *      | '-1' is not a valid minute",
                "@every 5s       | the cron macro '@every 5s' is not supported",
                "@reboot         | the cron macro '@reboot' is not supported",
                "* * L * *       | 'L' is not a valid day of month",
                "* * ? * *       | '?' is not a valid day of month",
                "0 * * * * *     | needs ? in exactly one day field",
                "0 * * ? * ?     | needs ? in exactly one day field",
                "0 0 0 L-31 * ?  | the offset in L-31 is out of range (0-30)",
                "0 0 0 ? * 2#6   | the week in 2#6 is out of range (1-5)",
                "0 0 0 1 1 ? 1969 | year 1969 is out of range (1970-2099)",
                "０ * * * *       | is not a valid minute",
                "99999999999 * * * * | is not a valid minute",
            })
    void rejectsInvalidExpressionWithReason(String text, String message) {
        assertThatIllegalArgumentException()
                .isThrownBy(() -> Cron.parse(text))
                .withMessageContaining(message);
    }

    @ParameterizedTest
    @ValueSource(strings = {"@hourly", "@DAILY", "@weekly", "@monthly", "@yearly"})
    void rejectsMacrosAndSuggestsEquivalent(String macro) {
        assertThatIllegalArgumentException()
                .isThrownBy(() -> Cron.parse(macro))
                .isInstanceOfSatisfying(
                        InvalidValueException.class,
                        wrong -> {
                            var instead = wrong.remedy().replaceAll("use \"(.*)\"", "$1");
                            assertThat(Cron.parse(instead).text()).isEqualTo(instead);
                        });
    }

    @Test
    void rejectsOverlongExpression() {
        assertThatIllegalArgumentException()
                .isThrownBy(() -> Cron.parse("1,".repeat(5_000) + "1 * * * *"))
                .withMessageContaining("has 10009 characters, more than 200");
    }
}
