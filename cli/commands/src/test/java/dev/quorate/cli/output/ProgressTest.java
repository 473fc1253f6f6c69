package dev.quorate.cli.output;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

import java.io.PrintWriter;
import java.io.StringWriter;
import java.time.Duration;

class ProgressTest {
    private static final long MIB = 1 << 20;

    private final StringWriter err = new StringWriter();
    private long nanos;

    private Progress progress(boolean terminal) {
        return new Progress(new PrintWriter(err, true), terminal, () -> nanos);
    }

    private void millisPass(long millis) {
        nanos += Duration.ofMillis(millis).toNanos();
    }

    @Test
    void showsNothingForQuickWork() {
        try (var progress = progress(false)) {
            progress.started("storing", 10 * MIB);
            millisPass(1900);
            progress.transferred(10 * MIB);
        }

        assertThat(err.toString()).isEmpty();
    }

    @Test
    void printsOneLineWithoutATerminal() {
        try (var progress = progress(false)) {
            progress.started("storing", 10 * MIB);
            for (int second = 1; second <= 5; second++) {
                millisPass(1000);
                progress.transferred(MIB);
            }
        }

        assertThat(err.toString().lines()).containsExactly("  … storing (10 MiB)");
    }

    @Test
    void doesNotAnnounceATransferThatANoteHasJustNamed() {
        try (var progress = progress(false)) {
            progress.note("Downloading etcd");
            progress.started("Downloading etcd", 10 * MIB);
            millisPass(5000);
            progress.transferred(MIB);
        }

        assertThat(err.toString().lines()).containsExactly("Downloading etcd");
    }

    @Test
    void repeatsTheProgressOfALongTransferWithoutATerminal() {
        try (var progress = progress(false)) {
            progress.started("storing", 100 * MIB);
            for (int second = 1; second <= 70; second++) {
                millisPass(1000);
                progress.transferred(MIB);
            }
        }

        assertThat(err.toString().lines())
                .containsExactly(
                        "  … storing (100 MiB)",
                        "  … storing: 32% of 100 MiB, 1 MiB/s",
                        "  … storing: 62% of 100 MiB, 1 MiB/s");
    }

    @Test
    void replacesTheBarAsSoonAsTheNextPhaseStarts() {
        try (var progress = progress(true)) {
            progress.started("uploading", 10 * MIB);
            millisPass(2000);
            progress.transferred(10 * MIB);
            progress.started("checking", 0);

            assertThat(err.toString()).endsWith("checking");
        }
    }

    @Test
    void drawsAndErasesABarOnATerminal() {
        try (var progress = progress(true)) {
            progress.started("storing", 10 * MIB);
            millisPass(2000);
            progress.transferred(5 * MIB);
            assertThat(err.toString()).contains("[===============               ]");
        }

        assertThat(err.toString()).doesNotContain("\n").endsWith("\r\033[K");
    }

    @Test
    void erasesTheBarBeforeANote() {
        try (var progress = progress(true)) {
            progress.started("fetching", 10 * MIB);
            millisPass(2000);
            progress.transferred(5 * MIB);
            progress.note("trying another source");
        }

        assertThat(err.toString()).contains("\r\033[Ktrying another source\n");
    }

    @Test
    void showsBytesTransferredWhenTotalIsUnknown() {
        try (var progress = progress(true)) {
            progress.started("streaming", 0);
            millisPass(4000);
            progress.transferred(8 * MIB);
        }

        assertThat(err.toString().strip()).contains("streaming: 8 MiB, 2 MiB/s");
    }
}
