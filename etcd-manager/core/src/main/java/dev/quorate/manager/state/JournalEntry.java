package dev.quorate.manager.state;

import dev.quorate.manager.plan.model.Intent;
import dev.quorate.manager.plan.model.PlanStep;
import dev.quorate.manager.spec.value.MemberId;

import java.time.Instant;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;

/// One entry in an operation's journal.
///
/// @param seq the sequence number within the operation, starting at 1
/// @param epoch the epoch of the lock holder that wrote the entry
/// @param intent the request, in the first entry of a planned operation
/// @param step the planned step that the entry is about
/// @param reason the reason for the step, or the error message
/// @param evidence resulting IDs, digests and paths
/// @param outcome present for the types `DONE`, `FAILED` and `CLOSED`
public record JournalEntry(
        int format,
        long seq,
        long epoch,
        Instant at,
        Type type,
        Optional<Intent> intent,
        Optional<PlanStep> step,
        String reason,
        Map<String, String> evidence,
        Optional<Outcome> outcome) {
    static final int FORMAT = 1;
    static final String ACTION = "action";
    static final String MEMBERS = "members";
    static final String VOTERS = "voters";

    public JournalEntry {
        evidence = Map.copyOf(evidence);
    }

    public boolean is(Outcome wanted) {
        return outcome.equals(Optional.of(wanted));
    }

    /// Adds a machine to the user of an opening entry that names none.
    public JournalEntry openedOn(String machine) {
        var changed = new HashMap<>(evidence);
        if (type == Type.OPENED) {
            changed.computeIfPresent(
                    Journal.USER, (_, user) -> user.contains("@") ? user : user + "@" + machine);
        }
        return new JournalEntry(
                format, seq, epoch, at, type, intent, step, reason, changed, outcome);
    }

    /// Describes the step. Empty for the opening and closing entries.
    public Optional<String> action() {
        return step.map(PlanStep::summary).or(() -> Optional.ofNullable(evidence.get(ACTION)));
    }

    /// Returns the requested number of voters, from the opening entry of an operation that sets
    /// one.
    public Optional<Integer> members() {
        return Optional.ofNullable(evidence.get(MEMBERS)).map(Integer::valueOf);
    }

    /// Returns the voters, from the closing entry of an operation that reached the requested state.
    public List<MemberId> voters() {
        return Optional.ofNullable(evidence.get(VOTERS)).stream()
                .flatMap(ids -> Stream.of(ids.split(" ")))
                .map(MemberId::parse)
                .toList();
    }

    /// The type of an entry. `INTENT` is durable before the step takes effect.
    public enum Type {
        OPENED,
        INTENT,
        DONE,
        FAILED,
        CLOSED
    }

    /// The result of a step or an operation. Decisions use this, and never the text of the reason.
    public enum Outcome {
        DONE,
        /// The step took effect, but its result could not be checked.
        UNVERIFIED,
        FAILED,
        /// etcd certainly has not applied the membership change.
        REJECTED,
        /// etcd may or may not have applied the membership change.
        UNKNOWN,
        /// The planner has refused to continue the operation.
        REFUSED,
        /// The operation has nothing to do until later.
        WAITING,
        INTERRUPTED,
        /// Another operation has taken its place.
        SUPERSEDED
    }
}
