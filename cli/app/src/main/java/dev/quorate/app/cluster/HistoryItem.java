package dev.quorate.app.cluster;

import com.fasterxml.jackson.annotation.JsonInclude;

import dev.quorate.Remedy;
import dev.quorate.StableCode;
import dev.quorate.Text;
import dev.quorate.manager.state.ClusterEvent;
import dev.quorate.manager.state.Journal.Operation;

import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/// An item in a cluster's history: a journaled operation, or an event such as a pause or a refusal
/// by the daemon.
///
/// @param id empty for an event
/// @param command the command line of an operation, or the text of an event
/// @param change what an operation did to the members, such as `replaced prod-3 with prod-4`
/// @param closedAt the end of a wait or a refusal
/// @param code the error code of a refusal
/// @param reason the exact cause of a refusal
/// @param entries the journal entries of an operation's steps
public record HistoryItem(
        Optional<String> id,
        String kind,
        Instant openedAt,
        String user,
        String command,
        Optional<String> change,
        boolean closed,
        @JsonInclude(JsonInclude.Include.NON_ABSENT) Optional<Instant> closedAt,
        @JsonInclude(JsonInclude.Include.NON_ABSENT) Optional<StableCode> code,
        @JsonInclude(JsonInclude.Include.NON_EMPTY) String reason,
        @JsonInclude(JsonInclude.Include.NON_EMPTY) Remedy remedy,
        String result,
        long stepsDone,
        List<Entry> entries) {
    /// The kinds of events whose text already names the kind.
    private static final Set<String> SELF_EXPLANATORY = Set.of("pause", "resume", "maintenance");

    /// A journal entry for the start, success or failure of a step.
    public record Entry(
            Instant at, String type, String step, String reason, Map<String, String> evidence) {}

    /// Returns an operation's command, or an event's text with its kind and reason.
    public String title() {
        return id.isPresent() || SELF_EXPLANATORY.contains(kind)
                ? command
                : (kind + " " + reason).strip() + ": " + command;
    }

    /// Returns what has changed, followed by the title.
    public String headline() {
        return change.map(text -> "%s (%s)".formatted(text, title())).orElse(title());
    }

    /// Returns whether this is a past wait of the daemon, which has changed nothing.
    public boolean pastWait() {
        return id.isEmpty() && kind.equals("wait") && closed;
    }

    static HistoryItem of(Operation operation) {
        var entries =
                operation.entries().stream()
                        .flatMap(entry ->
                                entry
                                        .action()
                                        .map(step ->
                                                new Entry(
                                                        entry.at(),
                                                        entry.type().name(),
                                                        step,
                                                        entry.reason(),
                                                        entry.evidence()))
                                        .stream())
                        .toList();
        return new HistoryItem(
                Optional.of(operation.id()),
                operation.kind(),
                operation.openedAt(),
                operation.user(),
                operation.command(),
                MemberChanges.of(operation),
                operation.closed(),
                Optional.empty(),
                Optional.empty(),
                "",
                Remedy.NONE,
                result(operation),
                operation.stepsDone(),
                entries);
    }

    static HistoryItem of(ClusterEvent event) {
        var hasDuration = event.kind().equals("wait") || event.kind().equals("refuse");
        var result =
                hasDuration
                        ? event.endedAt().map(end -> "until " + Text.time(end)).orElse("ongoing")
                        : "done";
        return new HistoryItem(
                Optional.empty(),
                event.kind(),
                event.at(),
                event.user(),
                event.text(),
                Optional.empty(),
                !hasDuration || event.endedAt().isPresent(),
                event.endedAt(),
                Optional.of(event.code()).filter(code -> !code.isEmpty()).map(StableCode::ofReason),
                event.code(),
                event.remedy(),
                result,
                0,
                List.of());
    }

    private static String result(Operation operation) {
        if (operation.succeeded()
                && !operation.endedBy().isEmpty()
                && !operation.user().startsWith(operation.endedBy())) {
            return "interrupted, finished by %s: %s"
                    .formatted(operation.endedBy(), operation.result());
        }
        return operation.result();
    }
}
