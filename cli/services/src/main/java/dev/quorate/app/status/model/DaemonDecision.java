package dev.quorate.app.status.model;

import dev.quorate.Remedy;
import dev.quorate.StableCode;
import dev.quorate.manager.state.ReconcileStatus;

import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;

/// A decision of the daemon about one cluster.
///
/// @param code the error code of a refusal
/// @param reason the exact cause of a refusal
/// @param until when a wait ends
/// @param others further refusals and waits that are in effect at the same time
public record DaemonDecision(
        ReconcileStatus.Kind kind,
        Optional<StableCode> code,
        Optional<String> reason,
        String message,
        Optional<Remedy> remedy,
        Instant since,
        Optional<Instant> until,
        List<DaemonDecision> others) {
    public static DaemonDecision of(ReconcileStatus status) {
        return of(status, UnaryOperator.identity());
    }

    static DaemonDecision of(ReconcileStatus status, UnaryOperator<Remedy> renderer) {
        Optional<String> reason = Optional.of(status.code()).filter(text -> !text.isEmpty());
        return new DaemonDecision(
                status.kind(),
                reason.map(StableCode::ofReason),
                reason,
                status.text(),
                Optional.of(renderer.apply(status.remedy())).filter(text -> !text.isEmpty()),
                status.since(),
                status.until(),
                status.all().skip(1).map(other -> of(other, renderer)).toList());
    }

    /// Returns this decision followed by the others.
    public Stream<DaemonDecision> all() {
        return Stream.concat(Stream.of(this), others.stream());
    }

    public boolean healthy() {
        return kind == ReconcileStatus.Kind.HEALTHY;
    }

    /// Returns the message after its [#label], unless it begins with the same words.
    public String text() {
        return this.message().startsWith(label()) ? message : label() + ": " + message;
    }

    /// Returns the kind and the reason, such as `refused QUORUM_LOST`.
    public String label() {
        return kind.text() + reason.map(text -> " " + text).orElse("");
    }
}
