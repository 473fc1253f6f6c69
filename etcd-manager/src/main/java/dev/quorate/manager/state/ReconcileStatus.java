package dev.quorate.manager.state;

import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/// What the daemon last decided about a cluster, for whoever asks.
///
/// @param kind `healthy`, `acting`, `waiting` or `refused`
/// @param code of a refusal; empty else
/// @param text why
/// @param remedy what a person can type; empty when there is nothing to type
/// @param since when it came to this
/// @param until when it will look at it differently without anything happening
/// @param standing the refusals and waits that stand whatever is done next; this may be one of them
public record ReconcileStatus(
        int format,
        String kind,
        String code,
        String text,
        String remedy,
        Instant since,
        Optional<Instant> until,
        List<ReconcileStatus> standing) {
    private static final int FORMAT = 1;

    public ReconcileStatus {
        // Notes of older versions have none.
        standing = standing == null ? List.of() : List.copyOf(standing);
    }

    public static ReconcileStatus of(
            String kind,
            String code,
            String text,
            String remedy,
            Instant since,
            Optional<Instant> until) {
        return new ReconcileStatus(FORMAT, kind, code, text, remedy, since, until, List.of());
    }

    public ReconcileStatus with(List<ReconcileStatus> others) {
        return new ReconcileStatus(format, kind, code, text, remedy, since, until, others);
    }

    public ReconcileStatus since(Instant begun) {
        return new ReconcileStatus(format, kind, code, text, remedy, begun, until, standing);
    }

    /// Whether it was said only until now.
    public boolean over(Instant now) {
        return until.filter(end -> !now.isBefore(end)).isPresent();
    }

    /// Whether it says the same, whatever the times.
    public boolean says(ReconcileStatus other) {
        return kind.equals(other.kind) && code.equals(other.code) && text.equals(other.text);
    }

    /// This and what stands beside it.
    public Stream<ReconcileStatus> all() {
        return Stream.concat(Stream.of(this), standing.stream().filter(other -> !other.says(this)));
    }
}
