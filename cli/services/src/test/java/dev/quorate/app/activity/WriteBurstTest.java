package dev.quorate.app.activity;

import static org.assertj.core.api.Assertions.assertThat;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.quorate.app.activity.MinuteFile.Minute;
import dev.quorate.backup.format.LineageId;
import dev.quorate.backup.inspect.KeyEvent;

import org.junit.jupiter.api.Test;

import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.function.IntFunction;

/// Tests which keys and revisions stand out. Five minutes are the baseline, and the spike is in the
/// three minutes from second 300. The clicked minute begins at second 360.
class WriteBurstTest {
    private static final LineageId LINEAGE = new LineageId("00000000000000c1-a");

    /// In the order of their revisions, which begin at 1.
    private final List<Write> writes = new ArrayList<>();

    private record Write(double second, String key, boolean bad) {}

    private void steady(int secondsApart, IntFunction<String> key) {
        for (int second = 0; second < 480; second += secondsApart) {
            good(second, key.apply(second));
        }
    }

    private void good(double second, String key) {
        writes.add(new Write(second, key, false));
    }

    private void script(double start, double seconds, int count, IntFunction<String> key) {
        for (int i = 0; i < count; i++) {
            writes.add(new Write(start + seconds * i / count, key.apply(i), true));
        }
    }

    /// Returns the revisions of the script's writes under a prefix.
    private String revisionsOfScript(String prefix) {
        List<Write> bad = writes.stream().filter(w -> w.bad && w.key.startsWith(prefix)).toList();
        return (writes.indexOf(bad.getFirst()) + 1) + "-" + (writes.indexOf(bad.getLast()) + 1);
    }

    private List<String> bursts() throws Exception {
        writes.sort(Comparator.comparingDouble(Write::second));
        var minutes = new ArrayList<Minute>();
        for (int number = 0; number < 8; number++) {
            long first = writesBefore(number * 60) + 1;
            long last = writesBefore(number * 60 + 60);
            if (first <= last) {
                minutes.add(
                        new Minute(
                                number,
                                true,
                                last - first + 1,
                                0,
                                0,
                                Optional.of(LINEAGE),
                                first,
                                last,
                                0,
                                0));
            } else if (number < 5) {
                minutes.add(Minute.observed(number, true, 0, 0));
            }
        }
        Minute peak = minutes.stream().filter(each -> each.number() == 6).findFirst().orElseThrow();
        WriteBurst.Changes changes =
                (first, last, reader) -> {
                    for (long revision = first; revision <= last; revision++) {
                        reader.accept(change(revision));
                    }
                };
        return WriteBurst.find(
                        minutes.subList(0, 5), minutes.subList(5, minutes.size()), peak, changes)
                .stream()
                .map(burst ->
                        String.join(" ", burst.selection().arguments())
                                + " "
                                + burst.revisions().argument(false))
                .toList();
    }

    private long writesBefore(int second) {
        return writes.stream().filter(write -> write.second < second).count();
    }

    /// As in the archive, the time is known to a second.
    private KeyEvent change(long revision) {
        Write write = writes.get((int) revision - 1);
        Instant time = Instant.ofEpochSecond((long) write.second);
        return new KeyEvent(
                LINEAGE,
                revision,
                0,
                KeyEvent.Kind.CHANGED,
                write.key.getBytes(UTF_8),
                new byte[0],
                0,
                1,
                2,
                0,
                time,
                time.plusSeconds(1),
                true);
    }

    @Test
    void narrowsToThePrefixOfTheScriptAmongBusierWriters() throws Exception {
        for (int writer = 0; writer < 5; writer++) {
            steady(1, second -> "/app/orders/" + second + "/item");
        }
        steady(3, _ -> "/app/lock");
        script(380.9, 4, 100, i -> "/app/prices/eu/" + i);

        assertThat(bursts()).containsExactly("--prefix /app/prices/eu/ " + revisionsOfScript(""));
    }

    @Test
    void leavesOutSingleWritesSecondsBeforeAndAfter() throws Exception {
        good(375, "/app/1");
        good(381, "/other/key");
        script(380, 3, 100, i -> "/app/" + i);
        good(388, "/app/2");

        assertThat(bursts()).containsExactly("--prefix /app/ " + revisionsOfScript(""));
    }

    @Test
    void excludesSteadyPrefixesBelowTheScript() throws Exception {
        steady(1, second -> "/app/orders/" + second);
        script(380, 10, 50, i -> "/app/user" + i + "/name");

        assertThat(bursts())
                .containsExactly("--prefix /app/ --exclude /app/orders/ " + revisionsOfScript(""));
    }

    @Test
    void steadyWritesToTheSamePrefixProlongTheBurstOnlyByTheAdjacentSeconds() throws Exception {
        steady(2, second -> "/app/" + second);
        script(381, 3, 200, i -> "/app/" + i);

        // The times cannot tell the writes of seconds 380 and 384 from those of the script.
        assertThat(bursts()).containsExactly("--prefix /app/ 191-393");
        assertThat(revisionsOfScript("")).isEqualTo("192-392");
    }

    @Test
    void largerBurstsInTheNextMinuteDoNotReplaceTheClickedOne() throws Exception {
        script(370, 2, 30, i -> "/app/" + i);
        script(440, 2, 500, i -> "/app/" + i);
        script(450, 2, 500, i -> "/other/" + i);

        assertThat(bursts()).containsExactly("--prefix /app/ 1-30");
    }

    @Test
    void followsASlowScriptAcrossMinutesAndAPause() throws Exception {
        script(350, 60, 20, i -> "/app/" + i);
        script(415, 30, 10, i -> "/app/more" + i);

        assertThat(bursts()).containsExactly("--prefix /app/ " + revisionsOfScript(""));
    }

    @Test
    void leavesOutABatchUnderTheSamePrefixHalfAMinuteLater() throws Exception {
        script(370, 2, 100, i -> "/app/" + i);
        script(400, 2, 80, i -> "/app/" + i);

        assertThat(bursts()).containsExactly("--prefix /app/ 1-100");
    }

    @Test
    void givesEachPrefixItsOwnRevisions() throws Exception {
        script(370, 2, 30, i -> "/app/flags/" + i);
        script(380, 2, 90, i -> "/app/prices/" + i);

        assertThat(bursts())
                .containsExactly(
                        "--prefix /app/prices/ " + revisionsOfScript("/app/prices/"),
                        "--prefix /app/flags/ " + revisionsOfScript("/app/flags/"));
    }

    @Test
    void namesOneKeyOrTheCommonBeginningOfKeysWithoutASlash() throws Exception {
        script(370, 2, 30, i -> "price-" + i);
        script(380, 2, 20, _ -> "/app/flag");

        assertThat(bursts()).containsExactly("--prefix price- 1-30", "--key /app/flag 31-50");
    }

    @Test
    void manyPrefixesCountForTheirParent() throws Exception {
        script(380, 20, 30_000, i -> "/app/users/" + i + "/name");

        assertThat(bursts()).containsExactly("--prefix /app/users/ 1-30000");
    }

    @Test
    void nothingStandsOutFromSteadyWrites() throws Exception {
        steady(1, second -> "/app/orders/" + second + "/item");
        steady(7, _ -> "/app/lock");

        assertThat(bursts()).isEmpty();
    }
}
