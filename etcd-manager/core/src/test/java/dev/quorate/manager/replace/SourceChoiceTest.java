package dev.quorate.manager.replace;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.Problem;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

import java.util.List;
import java.util.Optional;

class SourceChoiceTest {
    private static final Source MEMBER = new Source("c-1", Optional.of(10L), Optional.empty());
    private static final Source DIVERGED =
            new Source("c-2", Optional.of(99L), Optional.of(new Problem("differs")));
    private static final Source UNREADABLE =
            new Source("c-3", Optional.empty(), Optional.of(new Problem("corrupt")));

    private record Source(String name, Optional<Long> revision, Optional<Problem> problem)
            implements SourceChoice.Candidate {}

    @ParameterizedTest
    @CsvSource({"9, c-1", "10, c-1", "11, backup"})
    void selectsHighestTrustedRevisionAndPrefersTheFirst(long backup, String expected) {
        var sources =
                List.of(
                        DIVERGED,
                        UNREADABLE,
                        MEMBER,
                        new Source("backup", Optional.of(backup), Optional.empty()));

        assertThat(SourceChoice.select(sources, SourceChoice.Wanted.BEST))
                .map(Source::name)
                .contains(expected);
    }

    @Test
    void selectsDivergedSourceOnlyByNameAndUnreadableSourceNever() {
        var sources = List.of(DIVERGED, UNREADABLE);

        assertThat(SourceChoice.select(sources, SourceChoice.Wanted.BEST)).isEmpty();
        assertThat(SourceChoice.select(sources, new SourceChoice.Wanted.Named("c-2")))
                .contains(DIVERGED);
        assertThat(SourceChoice.select(sources, new SourceChoice.Wanted.Named("c-3"))).isEmpty();
    }
}
