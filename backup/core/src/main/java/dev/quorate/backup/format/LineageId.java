package dev.quorate.backup.format;

import com.fasterxml.jackson.annotation.JsonCreator;
import com.fasterxml.jackson.annotation.JsonValue;

import dev.quorate.manager.spec.value.ClusterId;
import dev.quorate.manager.spec.value.Incarnation;

import java.util.Optional;
import java.util.regex.Pattern;

/// Identifies one uninterrupted revision history as `<cluster ID>-<random>`. The random part comes
/// from the cluster's incarnation, so a re-created cluster never reuses a lineage.
///
/// @param text 16 hexadecimal digits, a hyphen, then letters and digits
public record LineageId(@JsonValue String text) implements Comparable<LineageId> {
    private static final String IMPORT_PREFIX = "0000000000000000-import";
    private static final int IMPORT_DIGITS = 16;
    public static final String PATTERN = "[0-9a-f]{16}-[0-9a-z]{1,32}";

    private static final Pattern FORM = Pattern.compile(PATTERN);

    /// @throws IllegalArgumentException if the text is not a valid lineage ID
    @JsonCreator(mode = JsonCreator.Mode.DELEGATING)
    public LineageId {
        if (!FORM.matcher(text).matches()) {
            throw new IllegalArgumentException("invalid lineage ID '%s'".formatted(text));
        }
    }

    /// @param clusterId as etcd reports it
    /// @param incarnation from the cluster record; only the part after the last hyphen is used
    public static LineageId of(long clusterId, Incarnation incarnation) {
        String text = incarnation.text();
        return new LineageId(
                new ClusterId(clusterId) + "-" + text.substring(text.lastIndexOf('-') + 1));
    }

    public ClusterId clusterId() {
        return ClusterId.parse(text.substring(0, text.indexOf('-')));
    }

    /// Returns the lineage of an imported snapshot file. Such a file does not contain a cluster ID.
    ///
    /// @param sha256 the digest of the database, in hexadecimal
    public static LineageId ofImport(String sha256) {
        return new LineageId(IMPORT_PREFIX + sha256.substring(0, IMPORT_DIGITS));
    }

    /// Returns whether this is the lineage of an imported file, whose relation to the cluster's
    /// history is unknown.
    public boolean imported() {
        return text.startsWith(IMPORT_PREFIX);
    }

    /// Returns whether this is the first lineage of an incarnation.
    public boolean isOf(Incarnation incarnation) {
        return equals(of(clusterId().value(), incarnation));
    }

    /// Returns empty if the text is not a valid lineage ID.
    public static Optional<LineageId> parse(String text) {
        return valid(text) ? Optional.of(new LineageId(text)) : Optional.empty();
    }

    public static boolean valid(String text) {
        return FORM.matcher(text).matches();
    }

    @Override
    public int compareTo(LineageId other) {
        return text.compareTo(other.text);
    }

    @Override
    public String toString() {
        return text;
    }
}
