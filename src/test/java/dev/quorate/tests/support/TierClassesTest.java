package dev.quorate.tests.support;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import org.junit.jupiter.api.Test;

import java.util.List;

class TierClassesTest {
    private static final String UNTAGGED = TierClassesTest.class.getName();
    private static final String CONVENTION = "dev.quorate.tests.conventions.SuitesTest";
    private static final String WITH_SEEDS = "dev.quorate.tests.simulation.SettingsSimulationTest";

    @Test
    void selectsAClassByItsOwnTagsOrThoseOfAMethod() {
        var all = List.of(UNTAGGED, CONVENTION, WITH_SEEDS);

        assertThat(TierClasses.withTags(all, "convention")).containsExactly(CONVENTION);
        assertThat(TierClasses.withTags(all, "!(convention|simulation)|seeds"))
                .containsExactlyInAnyOrder(UNTAGGED, WITH_SEEDS);
    }

    @Test
    void failsForAClassThatCannotBeLoaded() {
        assertThatThrownBy(() ->
                        TierClasses.withTags(
                                List.of(UNTAGGED, "dev.quorate.MissingTest"), "any()|none()"))
                .hasStackTraceContaining("MissingTest");
    }
}
