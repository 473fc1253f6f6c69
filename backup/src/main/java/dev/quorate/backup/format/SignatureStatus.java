package dev.quorate.backup.format;

import dev.quorate.certs.VerifyingKey;

import java.util.Optional;

/// The result of checking the signature of a stored document.
public sealed interface SignatureStatus {
    /// The signature is valid for this key. The caller decides whether the key is trusted.
    record Signed(VerifyingKey signer) implements SignatureStatus {}

    record Unsigned() implements SignatureStatus {}

    /// The document has a signature that does not match its content.
    record Invalid(String reason) implements SignatureStatus {}

    /// Returns whether the document has a valid signature by this key or a predecessor.
    default boolean isSignedBy(VerifyingKey key) {
        return this instanceof Signed(var signer) && key.accepts(signer);
    }

    /// Explains why the document is not trusted. Returns empty if the trusted key signed it.
    ///
    /// @param subject the subject of the message, such as `the manifest`
    default Optional<String> problem(String subject, VerifyingKey trusted) {
        return switch (this) {
            case Signed(var signer) when trusted.accepts(signer) -> Optional.empty();
            case Signed _ -> Optional.of(subject + " is signed by another key");
            case Unsigned _ -> Optional.of(subject + " is not signed");
            case Invalid(var reason) ->
                    Optional.of("%s has an invalid signature: %s".formatted(subject, reason));
        };
    }
}
