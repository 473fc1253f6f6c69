package dev.quorate.manager.spec.value;

import com.exceptionfactory.jagged.bech32.Bech32;

import java.util.regex.Pattern;

/// Validates age public keys: `age1` followed by 32 bytes in Bech32 (BIP 173).
public final class AgeRecipient {
    private static final String PREFIX = "age1";
    private static final int LENGTH = 62;
    private static final Pattern OTHER_TYPE = Pattern.compile("age1[a-z][a-z0-9._+-]{0,30}1");
    private static final Pattern NOT_BECH32 = Pattern.compile("[^02-9ac-hj-np-z]");

    private AgeRecipient() {}

    /// @throws IllegalArgumentException if the text is not an age public key
    public static String parse(String text) {
        if (text.startsWith("AGE-SECRET-KEY-")) {
            throw new IllegalArgumentException("is a secret key, which must not be in a spec");
        }
        if (!text.startsWith(PREFIX)) {
            throw invalid("it does not start with age1");
        }
        // Bech32 has no 1 after its separator, so this is another type, such as age1pq1.
        if (OTHER_TYPE.matcher(text).lookingAt() && text.length() > LENGTH) {
            throw new IllegalArgumentException(
                    "is a post-quantum or plugin key of age; only X25519 is supported");
        }
        if (text.length() != LENGTH) {
            throw invalid("its length is %d, expected %d".formatted(text.length(), LENGTH));
        }
        var character = NOT_BECH32.matcher(text);
        if (character.find(PREFIX.length())) {
            throw invalid("invalid character " + Excerpt.of(character.group()));
        }
        try {
            Bech32.getDecoder().decode(text);
        } catch (IllegalArgumentException e) {
            throw invalid("checksum mismatch");
        }
        return text;
    }

    private static IllegalArgumentException invalid(String reason) {
        return new IllegalArgumentException("is not an age public key: " + reason);
    }
}
