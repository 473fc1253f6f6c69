package dev.quorate.backup.format;

import java.util.HexFormat;
import java.util.OptionalLong;
import java.util.regex.Pattern;

/// A keyspace digest in the form that is stored without encryption. An encrypted backup publishes
/// only a keyed hash, because the digest itself would confirm a guess of a written value.
///
/// @param keyId names the [DigestKey]; 0 if `value` is the digest itself
public record PublishedDigest(long keyId, long value) {
    /// Stands for a digest that the writer did not know. No key has an even ID.
    public static final PublishedDigest NONE = new PublishedDigest(2, 0);

    private static final Pattern FORM = Pattern.compile("([0-9a-f]{16}):([0-9a-f]{16})");

    public static PublishedDigest plain(long digest) {
        return new PublishedDigest(0, digest);
    }

    /// @throws IllegalArgumentException if the text is not a result of [#toString]
    public static PublishedDigest parse(String text) {
        var form = FORM.matcher(text);
        if (!form.matches()) {
            throw new IllegalArgumentException("not a valid keyspace digest");
        }
        return new PublishedDigest(
                HexFormat.fromHexDigitsToLong(form.group(1)),
                HexFormat.fromHexDigitsToLong(form.group(2)));
    }

    public boolean known() {
        return !equals(NONE);
    }

    /// Returns the digest itself, unless it is keyed or unknown.
    public OptionalLong plainValue() {
        return keyId == 0 ? OptionalLong.of(value) : OptionalLong.empty();
    }

    /// @param other a digest of the same revision
    public Agreement compare(PublishedDigest other) {
        if (!known() || keyId != other.keyId) {
            return Agreement.NOT_COMPARABLE;
        }
        return Agreement.of(value == other.value);
    }

    @Override
    public String toString() {
        return "%016x:%016x".formatted(keyId, value);
    }
}
