package dev.quorate.backup.format;

import dev.quorate.certs.VerifyingKey;

import java.util.Optional;

/// Whose an object of the store is, as far as its signature tells.
public sealed interface SignatureStatus {
    /// The holder of this key signed exactly this. Whether the key is to be trusted is another
    /// question.
    record Signed(VerifyingKey signer) implements SignatureStatus {}

    record Unsigned() implements SignatureStatus {}

    /// There is a signature, and it is not one of this content.
    record Forged(String reason) implements SignatureStatus {}

    /// Whether the holder of this key signed it.
    default boolean by(VerifyingKey key) {
        return this instanceof Signed(var signer) && signer.equals(key);
    }

    /// Why it does not count for one who trusts this key alone; empty when its holder signed it.
    ///
    /// @param what begins the sentence: `it`, or which object
    default Optional<String> problem(String what, VerifyingKey trusted) {
        return switch (this) {
            case Signed(var signer) when signer.equals(trusted) -> Optional.empty();
            case Signed(var signer) ->
                    Optional.of(
                            "%s is signed by another key: %s, not %s"
                                    .formatted(what, signer.fingerprint(), trusted.fingerprint()));
            case Unsigned _ -> Optional.of(what + " is not signed");
            case Forged(var reason) -> Optional.of("%s is forged: %s".formatted(what, reason));
        };
    }
}
