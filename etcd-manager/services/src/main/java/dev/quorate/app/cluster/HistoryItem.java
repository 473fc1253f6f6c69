package dev.quorate.app.cluster;

import com.fasterxml.jackson.annotation.JsonValue;

import dev.quorate.Remedy;
import dev.quorate.StableCode;
import dev.quorate.Text;
import dev.quorate.manager.state.ClusterEvent;
import dev.quorate.manager.state.Journal.Operation;
import dev.quorate.manager.state.JournalEntry;
import dev.quorate.manager.state.JournalEntry.Outcome;

import java.time.Instant;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/// An item in a cluster's history: a journaled operation, or an event such as a pause or a refusal
/// by the daemon.
///
/// @param id empty for an event
/// @param command the command line of an operation, or the text of an event
/// @param change what an operation did to the members, such as `replaced prod-3 with prod-4`
/// @param endedAt empty until the item has ended
/// @param outcome empty for an unfinished operation
/// @param reason the exact cause of a refusal
/// @param entries the journal entries of an operation's steps
public record HistoryItem(
        Optional<String> id,
        String kind,
        Instant openedAt,
        String user,
        String command,
        Optional<String> change,
        Optional<Instant> endedAt,
        Optional<Outcome> outcome,
        String reason,
        Remedy remedy,
        String result,
        long stepsDone,
        List<Entry> entries) {
    /// The kinds of events whose text already says what has happened.
    private static final Set<String> SELF_EXPLANATORY =
            Set.of(
                    "pause",
                    "resume",
                    "maintenance",
                    "adopt",
                    "apply",
                    "forget",
                    "takeover",
                    "signing-key");

    /// The command of an automatic repair, which has its first step and the reason for it.
    private static final Pattern REPAIR = Pattern.compile("repair: (?<step>.+?): (?<reason>.+)");

    private static final Pattern MEMBER_ID = Pattern.compile(" \\((ID )?\\p{XDigit}+\\)$");

    /// A journal entry for the start, success or failure of a step.
    public record Entry(Instant at, JournalEntry.Type type, String step, String reason) {}

    /// The JSON form of an item.
    ///
    /// @param endedAt empty until the item has ended
    /// @param command empty for an event
    /// @param message the text of an event, or the result of a finished operation
    record Report(
            Optional<String> id,
            String kind,
            Instant startedAt,
            Optional<Instant> endedAt,
            String user,
            Optional<String> command,
            Optional<String> change,
            Optional<Outcome> outcome,
            Optional<String> message,
            Optional<StableCode> code,
            Optional<String> reason,
            Remedy remedy,
            List<EntryReport> entries) {}

    /// The JSON form of an entry.
    ///
    /// @param type `started`, `done` or `failed`
    record EntryReport(Instant at, String type, String step, Optional<String> message) {
        static EntryReport of(Entry entry) {
            String type =
                    entry.type() == JournalEntry.Type.INTENT
                            ? "started"
                            : entry.type().name().toLowerCase(Locale.ROOT);
            return new EntryReport(entry.at(), type, entry.step(), nonEmpty(entry.reason()));
        }
    }

    @JsonValue
    Report report() {
        Optional<String> message;
        if (id.isEmpty()) {
            message = Optional.of(command);
        } else {
            message = endedAt.map(_ -> result);
        }
        return new Report(
                id,
                kind,
                openedAt,
                endedAt,
                user,
                id.map(_ -> command),
                change,
                outcome,
                message,
                nonEmpty(reason).map(StableCode::ofReason),
                nonEmpty(reason),
                remedy,
                entries.stream().map(EntryReport::of).toList());
    }

    private static Optional<String> nonEmpty(String text) {
        return Optional.of(text).filter(each -> !each.isEmpty());
    }

    /// Returns the end of a wait or a refusal.
    public Optional<Instant> closedAt() {
        return id.isEmpty() && hasDuration(kind) ? endedAt : Optional.empty();
    }

    private static boolean hasDuration(String eventKind) {
        return eventKind.equals("wait") || eventKind.equals("refuse");
    }

    /// Returns an operation's command, or an event's text with its kind and reason.
    public String title() {
        if (id.isPresent()) {
            return operationTitle();
        }
        if (SELF_EXPLANATORY.contains(kind) || command.startsWith("waiting ")) {
            return command;
        }
        return (kind + " " + reason).strip() + ": " + command;
    }

    /// Leaves out the member's ID from a repair, and its first step if the change says more.
    private String operationTitle() {
        Matcher repair = REPAIR.matcher(command);
        if (!repair.matches()) {
            return command;
        }
        if (change.isPresent()) {
            return "repair: " + repair.group("reason");
        }
        String step = MEMBER_ID.matcher(repair.group("step")).replaceFirst("");
        return "repair: %s: %s".formatted(step, repair.group("reason"));
    }

    /// Returns what has changed, followed by the title.
    public String headline() {
        return change.map(text -> "%s (%s)".formatted(text, title())).orElse(title());
    }

    /// Returns whether this is a past wait of the daemon, which has changed nothing.
    public boolean pastWait() {
        return id.isEmpty() && kind.equals("wait") && endedAt.isPresent();
    }

    /// @param names see [MemberChanges#learnerNames]
    static HistoryItem of(Operation operation, Map<String, String> names) {
        var entries =
                operation.entries().stream()
                        .flatMap(entry ->
                                entry
                                        .action()
                                        .map(step ->
                                                new Entry(
                                                        entry.at(),
                                                        entry.type(),
                                                        step,
                                                        entry.reason()))
                                        .stream())
                        .toList();
        return new HistoryItem(
                Optional.of(operation.id()),
                operation.kind(),
                operation.openedAt(),
                operation.user(),
                operation.command(),
                MemberChanges.of(operation, names),
                operation.closed()
                        ? Optional.of(operation.entries().getLast().at())
                        : Optional.empty(),
                operation.outcome(),
                "",
                Remedy.NONE,
                result(operation),
                operation.stepsDone(),
                entries);
    }

    static HistoryItem of(ClusterEvent event) {
        if (event.kind().equals(ClusterEvent.BACKUP_PRUNE)) {
            return ofPrune(event);
        }
        boolean hasDuration = hasDuration(event.kind());
        Outcome outcome =
                switch (event.kind()) {
                    case "wait" -> Outcome.WAITING;
                    case "refuse" -> Outcome.REFUSED;
                    default -> Outcome.DONE;
                };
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
                hasDuration ? event.endedAt() : Optional.of(event.at()),
                Optional.of(outcome),
                event.code(),
                event.remedy(),
                result,
                0,
                List.of());
    }

    /// A prune that is running, has failed or was killed has no end.
    private static HistoryItem ofPrune(ClusterEvent event) {
        return new HistoryItem(
                Optional.empty(),
                event.kind(),
                event.at(),
                event.user(),
                event.text(),
                Optional.empty(),
                event.endedAt(),
                event.endedAt().map(_ -> Outcome.DONE),
                "",
                Remedy.NONE,
                event.endedAt().isPresent() ? "done" : "unfinished",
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
