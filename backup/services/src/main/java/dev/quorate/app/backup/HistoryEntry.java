package dev.quorate.app.backup;

import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.annotation.JsonProperty;
import com.fasterxml.jackson.annotation.JsonUnwrapped;

import dev.quorate.KeyText;
import dev.quorate.backup.format.LineageId;
import dev.quorate.backup.format.RevisionRange;
import dev.quorate.backup.inspect.KeyEvent;
import dev.quorate.backup.inspect.Timeline.LineageHistory;
import dev.quorate.backup.inspect.TimelinePart.Missing;

import org.jspecify.annotations.Nullable;

import java.time.Instant;
import java.util.Base64;
import java.util.List;
import java.util.Optional;

/// An entry in the key history. The `op` field identifies its type.
public sealed interface HistoryEntry {
    /// The start of a lineage.
    record Lineage(String op, @JsonUnwrapped RevisionRange revisions, Optional<String> origin)
            implements HistoryEntry {}

    /// A change to one key.
    ///
    /// @param timed false if only bounds on the time of the change are known
    /// @param value null unless values were requested
    record Change(
            String op,
            LineageId lineage,
            long revision,
            @JsonProperty("subRevision") long sub,
            Instant notBefore,
            Instant notAfter,
            boolean timed,
            String key,
            String keyBase64,
            @Nullable Long valueBytes,
            @Nullable Long createRevision,
            @Nullable Long version,
            Optional<String> lease,
            @JsonInclude(JsonInclude.Include.NON_NULL) @Nullable String value,
            @JsonInclude(JsonInclude.Include.NON_NULL) @Nullable String valueBase64)
            implements HistoryEntry {}

    /// A range of revisions whose changes are unknown.
    record UnknownChanges(String op, @JsonUnwrapped RevisionRange revisions, List<String> reasons)
            implements HistoryEntry {}

    static Lineage of(LineageHistory chapter) {
        return new Lineage(
                "lineage",
                new RevisionRange(
                        chapter.lineage(), chapter.ranges().getFirst().first(), chapter.last()),
                chapter.origin().map(Object::toString));
    }

    static Change of(KeyEvent event, boolean values) {
        var exists = event.kind() != KeyEvent.Kind.DELETED;
        return new Change(
                op(event),
                event.lineage(),
                event.revision(),
                event.sub(),
                event.notBefore(),
                event.notAfter(),
                event.hasExactTime(),
                KeyText.of(event.key()),
                base64(event.key()),
                exists ? event.valueBytes() : null,
                exists ? event.createRevision() : null,
                exists ? event.version() : null,
                leaseId(event.lease()),
                values && exists ? KeyText.of(event.value()) : null,
                values && exists ? base64(event.value()) : null);
    }

    static UnknownChanges of(Missing gap) {
        return new UnknownChanges("missing", gap.revisions(), gap.reasons());
    }

    static String op(KeyEvent event) {
        return switch (event.kind()) {
            case CREATED -> "create";
            case CHANGED -> "put";
            case DELETED -> "delete";
        };
    }

    /// Formats a lease ID as etcdctl does. Returns empty for 0, which means no lease.
    static Optional<String> leaseId(long id) {
        return id == 0 ? Optional.empty() : Optional.of("%016x".formatted(id));
    }

    static String base64(byte[] bytes) {
        return Base64.getEncoder().encodeToString(bytes);
    }
}
