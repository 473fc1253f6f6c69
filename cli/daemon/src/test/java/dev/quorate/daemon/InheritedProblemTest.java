package dev.quorate.daemon;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.backup.status.ArchiverStatus;
import dev.quorate.backup.status.ArchiverStatus.State;
import dev.quorate.backup.status.ArchiverStatus.Uploads;

import org.junit.jupiter.api.Test;

import java.time.Duration;
import java.util.List;
import java.util.Optional;

/// Tests when a new archiver counts as recovered from the failure of the previous one.
class InheritedProblemTest {
    private long nanos;
    private final InheritedProblem inherited = new InheritedProblem("disk full", () -> nanos);

    private String at(int second, State state, long waiting, long uploaded) {
        var status =
                new ArchiverStatus(
                        state,
                        Optional.empty(),
                        9 + waiting,
                        9,
                        9,
                        Optional.empty(),
                        0,
                        0,
                        0,
                        1,
                        List.of(),
                        Optional.empty(),
                        0,
                        new Uploads(uploaded, 0, 0),
                        false,
                        Optional.empty());
        nanos = Duration.ofSeconds(second).toNanos();
        inherited.observe(status);
        return inherited.problem(status);
    }

    @Test
    void endsAfterSomeSecondsOfStreamingWithNothingToUpload() {
        assertThat(at(60, State.STARTING, 0, 0)).isEqualTo("disk full");
        assertThat(at(61, State.STREAMING, 0, 0)).isEqualTo("disk full");
        assertThat(at(66, State.STREAMING, 0, 0)).isEmpty();
        assertThat(at(67, State.CONNECTING, 1, 0)).isEmpty();
    }

    @Test
    void lastsUntilReceivedChangesAreUploaded() {
        assertThat(at(60, State.STREAMING, 1, 0)).isEqualTo("disk full");
        assertThat(at(61, State.STREAMING, 1, 1)).isEmpty();
    }
}
