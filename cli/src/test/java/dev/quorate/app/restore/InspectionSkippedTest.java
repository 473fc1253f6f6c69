package dev.quorate.app.restore;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

/// A plan that does not look inside says so, and which option looks.
class InspectionSkippedTest {
    private static final long SMALL = 1 << 20;
    private static final long LARGE = 1 << 30;

    @Test
    void whatIsSmallAndOpenIsLookedAtUnasked() {
        assertThat(InspectionSkipped.of(true, SMALL, false)).isEmpty();
    }

    @Test
    void whatIsLargeIsLookedAtWhenThatIsAskedFor() {
        assertThat(InspectionSkipped.of(true, LARGE, false).orElseThrow().text())
                .contains("not looked at", "encryption keys", "--inspect")
                .doesNotContain("--identity");
        assertThat(InspectionSkipped.of(true, LARGE, true)).isEmpty();
    }

    @Test
    void whatIsSealedNeedsAnIdentity() {
        assertThat(InspectionSkipped.of(false, SMALL, false).orElseThrow().text())
                .contains("not looked at", "--identity FILE")
                .doesNotContain("--inspect");
        assertThat(InspectionSkipped.of(false, LARGE, true)).isPresent();
        assertThat(InspectionSkipped.of(false, LARGE, false).orElseThrow().text())
                .contains("--identity FILE", "--inspect");
    }
}
