package dev.quorate.backup.format;

import com.fasterxml.jackson.annotation.JsonProperty;

/// An inclusive range of revisions in one lineage. A record that says more about such a range
/// contains this one.
public record RevisionRange(
        LineageId lineage,
        @JsonProperty("firstRevision") long first,
        @JsonProperty("lastRevision") long last) {

    public boolean contains(long revision) {
        return first <= revision && revision <= last;
    }

    /// Returns the number of revisions.
    public long count() {
        return last - first + 1;
    }

    /// Returns `revision 7` or `revisions 7 to 9`.
    public static String text(long first, long last) {
        return first == last ? "revision " + first : "revisions %d to %d".formatted(first, last);
    }

    /// Returns `revision 7` or `revisions 7 to 9`.
    public String text() {
        return text(first, last);
    }

    /// Names the lineage only if there are several.
    public String text(boolean severalLineages) {
        return severalLineages ? text() + " of lineage " + lineage : text();
    }

    /// Returns the value of `--revisions`, which names the lineage only if there are several.
    public String argument(boolean severalLineages) {
        String revisions = first == last ? Long.toString(first) : first + "-" + last;
        return severalLineages ? lineage + "@" + revisions : revisions;
    }
}
