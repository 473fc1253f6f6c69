package dev.quorate.app.status.model;

import com.fasterxml.jackson.annotation.JsonIgnore;
import com.fasterxml.jackson.annotation.JsonValue;

import dev.quorate.app.status.model.Condition.Reason;
import dev.quorate.app.status.model.Condition.Severity;

import java.util.List;
import java.util.Locale;
import java.util.Optional;

/// The status text for one topic of a cluster, with its provisos and its age. The command line, the
/// dashboard and the API only lay it out.
///
/// @param text the statement in full; empty if the status has no need to mention the topic
/// @param value the result in a word or a number, for a table cell; empty if there is no short form
/// @param detail what qualifies the value. It keeps the provisos of the text.
/// @param severity present if the value needs attention
public record Statement(
        Topic topic,
        String text,
        @JsonIgnore String value,
        @JsonIgnore String detail,
        @JsonIgnore Optional<Severity> severity) {
    static final String UNKNOWN = "unknown";

    /// The subject of a statement, in the order of the status.
    public enum Topic {
        VERSION,
        QUORUM,
        DATABASE,
        LATENCY,
        BACKUPS,
        STORE,
        SECONDARY,
        WINDOW,
        RPO,
        DRILL,
        PREFLIGHT,
        ARCHIVING,
        CERTIFICATES,
        OPERATION,
        DAEMON;

        @JsonValue
        public String text() {
            return name().toLowerCase(Locale.ROOT);
        }
    }

    static Statement of(Topic topic, String text) {
        return of(topic, text, "", "");
    }

    static Statement of(Topic topic, String text, String value, String detail) {
        return new Statement(topic, text, value, detail, Optional.empty());
    }

    Statement markedIf(boolean applies, Severity wanted) {
        return applies ? new Statement(topic, text, value, detail, Optional.of(wanted)) : this;
    }

    Statement markedFor(List<Condition> conditions, Reason reason) {
        return conditions.stream()
                .filter(condition -> condition.reason() == reason)
                .findFirst()
                .map(condition -> markedIf(true, condition.severity()))
                .orElse(this);
    }
}
