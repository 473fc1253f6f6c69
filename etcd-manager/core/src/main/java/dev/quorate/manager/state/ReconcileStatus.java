package dev.quorate.manager.state;

import com.fasterxml.jackson.annotation.JsonValue;

import dev.quorate.Remedy;

import java.time.Instant;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.stream.Stream;

/// The daemon's last decision about a cluster.
///
/// @param code the error code of a refusal, otherwise empty
/// @param text the reason
/// @param remedy may be empty
/// @param since the time at which the decision was first made
/// @param until the time at which the decision expires
/// @param action the repair that begins at that time, such as `Replacing prod-2`
/// @param outstanding all outstanding refusals and waits, possibly including this one
public record ReconcileStatus(
        int format,
        Kind kind,
        String code,
        String text,
        Remedy remedy,
        Instant since,
        Optional<Instant> until,
        Optional<String> action,
        List<ReconcileStatus> outstanding) {
    private static final int FORMAT = 1;

    /// The daemon's current activity for the cluster.
    public enum Kind {
        HEALTHY,
        ACTING,
        WAITING,
        REFUSED;

        @JsonValue
        public String text() {
            return name().toLowerCase(Locale.ROOT);
        }
    }

    public ReconcileStatus {
        outstanding = List.copyOf(outstanding);
    }

    public static ReconcileStatus of(
            Kind kind,
            String code,
            String text,
            Remedy remedy,
            Instant since,
            Optional<Instant> until) {
        return new ReconcileStatus(
                FORMAT, kind, code, text, remedy, since, until, Optional.empty(), List.of());
    }

    public ReconcileStatus with(List<ReconcileStatus> others) {
        return new ReconcileStatus(format, kind, code, text, remedy, since, until, action, others);
    }

    public ReconcileStatus since(Instant begun) {
        return new ReconcileStatus(
                format, kind, code, text, remedy, begun, until, action, outstanding);
    }

    /// Adds the repair that follows this wait.
    public ReconcileStatus before(String repair) {
        return new ReconcileStatus(
                format, kind, code, text, remedy, since, until, Optional.of(repair), outstanding);
    }

    /// Returns whether the decision has expired.
    public boolean expired(Instant now) {
        return until.filter(end -> !now.isBefore(end)).isPresent();
    }

    /// Returns whether both report the same decision, ignoring times.
    public boolean sameDecision(ReconcileStatus other) {
        return kind == other.kind && code.equals(other.code) && text.equals(other.text);
    }

    /// Returns this decision and the other outstanding ones.
    public Stream<ReconcileStatus> all() {
        return Stream.concat(
                Stream.of(this), outstanding.stream().filter(other -> !other.sameDecision(this)));
    }
}
