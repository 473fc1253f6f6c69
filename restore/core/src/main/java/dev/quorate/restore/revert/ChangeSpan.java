package dev.quorate.restore.revert;

import com.fasterxml.jackson.annotation.JsonUnwrapped;

import dev.quorate.Text;
import dev.quorate.backup.format.RevisionRange;
import dev.quorate.backup.inspect.KeyEvent;

import java.time.Instant;
import java.util.Optional;

/// The revisions and times from the first selected change to the last.
///
/// @param notBefore the earliest possible time of the first change; empty if it is unknown
/// @param notAfter the latest possible time of the last change
public record ChangeSpan(
        @JsonUnwrapped RevisionRange revisions, Optional<Instant> notBefore, Instant notAfter) {
    static ChangeSpan of(KeyEvent change) {
        return new ChangeSpan(
                new RevisionRange(change.lineage(), change.revision(), change.revision()),
                earliest(change),
                change.notAfter());
    }

    /// Returns the revisions and their times.
    public String text() {
        String end = Text.exactTime(notAfter);
        return revisions.text()
                + ", "
                + notBefore
                        .map(start -> "between %s and %s".formatted(Text.exactTime(start), end))
                        .orElse("before " + end);
    }

    /// Of a very large revision, only the last changes have its exact time.
    ChangeSpan upTo(KeyEvent change) {
        return new ChangeSpan(
                new RevisionRange(revisions.lineage(), revisions.first(), change.revision()),
                change.revision() == revisions.first() ? earliest(change) : notBefore,
                change.notAfter());
    }

    private static Optional<Instant> earliest(KeyEvent change) {
        return change.notBefore().isAfter(Instant.EPOCH)
                ? Optional.of(change.notBefore())
                : Optional.empty();
    }
}
