package dev.quorate.manager.state;

import dev.quorate.manager.plan.model.Intent;
import dev.quorate.manager.plan.model.PlanStep;
import dev.quorate.manager.spec.value.MemberId;

import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;

/// One line of an operation's journal.
///
/// @param seq 1 for the first line of an operation, then without gaps
/// @param epoch of the holder that wrote it
/// @param intent of the operation, on its first line; empty for one that no plan decides
/// @param step on lines about a step of a plan
/// @param reason why, or what went wrong
/// @param evidence what was found or given out: ids, digests, places
public record JournalEntry(
        int format,
        long seq,
        long epoch,
        Instant at,
        Type type,
        Optional<Intent> intent,
        Optional<PlanStep> step,
        String reason,
        Map<String, String> evidence) {
    static final int FORMAT = 1;
    static final String ACTION = "action";
    static final String MEMBERS = "members";
    static final String VOTERS = "voters";

    public JournalEntry {
        evidence = Map.copyOf(evidence);
    }

    /// What was done or is to be done, in words; empty on the first and last line.
    public Optional<String> action() {
        return step.map(PlanStep::summary).or(() -> Optional.ofNullable(evidence.get(ACTION)));
    }

    /// How many voters were asked for with the operation; on its first line, where it brings the
    /// cluster to a number.
    public Optional<Integer> members() {
        return Optional.ofNullable(evidence.get(MEMBERS)).map(Integer::valueOf);
    }

    /// Who had a vote when all that was asked for was so; on the last line of an operation.
    public List<MemberId> voters() {
        return Optional.ofNullable(evidence.get(VOTERS)).stream()
                .flatMap(ids -> Stream.of(ids.split(" ")))
                .map(MemberId::parse)
                .toList();
    }

    /// What a line says. `INTENT` is durable before the effect begins.
    public enum Type {
        OPENED,
        INTENT,
        DONE,
        FAILED,
        CLOSED
    }
}
