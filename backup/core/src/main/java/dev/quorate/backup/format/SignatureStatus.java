package dev.quorate.backup.format;

import dev.quorate.Problem;
import dev.quorate.certs.VerifyingKey;
import dev.quorate.io.Sha256;

import java.util.Optional;

/// The result of checking the signature of a stored document.
public sealed interface SignatureStatus {
    /// The signature is valid for this key. The caller decides whether the key is trusted.
    ///
    /// @param content the digest of the signed bytes
    record Signed(VerifyingKey signer, Sha256 content) implements SignatureStatus {
        /// Describes a signature of the current key, which needs no endorsement.
        public Signed(VerifyingKey signer) {
            this(signer, Sha256.ofBytes(new byte[0]));
        }
    }

    record Unsigned() implements SignatureStatus {}

    /// The document has a signature that does not match its content.
    record Invalid(String reason) implements SignatureStatus {}

    /// Returns whether the document has a valid signature that this key
    /// [accepts][VerifyingKey#accepts].
    default boolean isSignedBy(VerifyingKey key) {
        return this instanceof Signed(var signer, var content) && key.accepts(signer, content);
    }

    /// Returns whether the key [revokes][VerifyingKey#revokes] this signature.
    default boolean isRevokedBy(VerifyingKey key) {
        return this instanceof Signed(var signer, var content) && key.revokes(signer, content);
    }

    /// Explains why the document is not trusted. Returns empty if the trusted key signed it.
    ///
    /// @param subject the subject of the message, such as `the manifest`
    default Optional<Problem> problem(String subject, VerifyingKey trusted) {
        return switch (this) {
            case Signed _ when isSignedBy(trusted) -> Optional.empty();
            case Signed _ when isRevokedBy(trusted) ->
                    Optional.of(new Problem(subject + " is signed by a replaced key"));
            case Signed _ -> Optional.of(new Problem(subject + " is signed by another key"));
            case Unsigned _ -> Optional.of(new Problem(subject + " is not signed"));
            case Invalid(var reason) ->
                    Optional.of(
                            new Problem(
                                    "%s has an invalid signature: %s".formatted(subject, reason)));
        };
    }
}
