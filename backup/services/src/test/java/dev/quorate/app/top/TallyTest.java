package dev.quorate.app.top;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class TallyTest {
    private final Tally tally = new Tally(Ranking.Order.WRITES);

    @Test
    void isExactUpToItsLimit() {
        for (int i = 0; i < 200_000; i++) {
            tally.add("key-" + i % 100_000, 10, false);
        }

        Ranking ranking = tally.top(1, name -> name);
        assertThat(ranking.undercountMax()).isZero();
        assertThat(ranking.items()).containsExactly(new Ranking.Row("key-0", 2, 0, 20));
    }

    @Test
    void findsALateWriterAmongTooManyNamesAndBoundsItsError() {
        tally.add("busy", 10, false);
        for (int i = 0; i < 350_000; i++) {
            tally.add("event-" + i, 10, false);
            if (i >= 150_000 && i % 1000 == 0) {
                tally.add("busy", 10, false);
            }
        }

        Ranking ranking = tally.top(1, name -> name);
        Ranking.Row first = ranking.items().getFirst();
        assertThat(first.name()).isEqualTo("busy");
        assertThat(first.writes()).isLessThan(201);
        assertThat(first.writes() + ranking.undercountMax()).isBetween(201L, 210L);
    }

    @Test
    void forgetsLongNamesEarlier() {
        for (int i = 0; i < 20; i++) {
            tally.add(i + "x".repeat(1_000_000), 10, false);
        }

        Ranking ranking = tally.top(20, _ -> "");
        assertThat(ranking.items()).hasSizeLessThan(13);
        assertThat(ranking.undercountMax()).isPositive();
    }
}
