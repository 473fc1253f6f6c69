package dev.quorate.app.backup;

import dev.quorate.backup.log.RecoveryWindow.MissingRange;

import java.util.List;

/// An inclusive range of revisions in one lineage.
public record Revisions(String lineage, long firstRevision, long lastRevision) {
    public static List<Revisions> of(List<MissingRange> holes) {
        return holes.stream()
                .map(hole -> new Revisions(hole.lineage().text(), hole.first(), hole.last()))
                .toList();
    }

    /// Returns `revision 7` or `revisions 7 to 9`.
    public static String text(long first, long last) {
        return first == last ? "revision " + first : "revisions %d to %d".formatted(first, last);
    }

    public String text() {
        return text(firstRevision, lastRevision) + " of lineage " + lineage;
    }
}
