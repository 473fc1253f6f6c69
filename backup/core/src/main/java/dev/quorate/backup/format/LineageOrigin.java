package dev.quorate.backup.format;

import com.fasterxml.jackson.annotation.JsonProperty;

import java.util.Optional;
import java.util.regex.Pattern;

/// The point at which the lineage of a restored cluster forks from its parent. The cluster record
/// stores its text form.
///
/// @param cluster the cluster whose backup was restored
/// @param revision the last revision that both lineages share
public record LineageOrigin(
        String cluster, LineageId lineage, @JsonProperty("forkRevision") long revision) {
    private static final Pattern FORM = Pattern.compile("([a-z0-9-]+)/([^/@]+)@([1-9]\\d{0,18})");

    /// Parses the text form. Returns empty if the text is not valid.
    public static Optional<LineageOrigin> parse(String text) {
        var form = FORM.matcher(text);
        if (!form.matches() || !LineageId.valid(form.group(2))) {
            return Optional.empty();
        }
        try {
            return Optional.of(
                    new LineageOrigin(
                            form.group(1),
                            new LineageId(form.group(2)),
                            Long.parseLong(form.group(3))));
        } catch (NumberFormatException tooLarge) {
            return Optional.empty();
        }
    }

    /// Returns `CLUSTER/LINEAGE@REVISION`.
    @Override
    public String toString() {
        return "%s/%s@%d".formatted(cluster, lineage, revision);
    }
}
