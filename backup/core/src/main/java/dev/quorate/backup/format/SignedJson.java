package dev.quorate.backup.format;

import dev.quorate.ErrorCode;
import dev.quorate.Remedy;
import dev.quorate.backup.store.BackupStore;
import dev.quorate.backup.store.ObjectKey;
import dev.quorate.certs.SigningKey;
import dev.quorate.certs.VerifyingKey;
import dev.quorate.io.Sha256;

import java.io.IOException;
import java.util.Base64;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;

/// A stored JSON document and the status of its signature. The field `signature` is an Ed25519
/// signature over the canonical form of all other fields, including `signer` and any fields that
/// this version does not know.
///
/// @param signature in base64, or empty
public record SignedJson(
        Map<String, Object> fields, SignatureStatus signatureStatus, String signature) {
    private static final String SIGNATURE = "signature";
    private static final String SIGNER = "signer";

    private record Signer(String publicKey, String fingerprint) {}

    private record Envelope(Signer signer) {}

    /// Signs the fields of a record.
    public static byte[] write(Object content, SigningKey key) {
        var fields = RecordBinding.fields(content);
        var signer = key.verifyingKey();
        fields.put(
                SIGNER, RecordBinding.fields(new Signer(signer.toBase64(), signer.fingerprint())));
        var signature = key.sign(CanonicalJson.bytes(fields));
        fields.put(SIGNATURE, Base64.getEncoder().encodeToString(signature));
        return CanonicalJson.bytes(fields);
    }

    public static SignedJson read(byte[] bytes) throws DocumentException {
        var fields = new TreeMap<>(CanonicalJson.read(bytes));
        var signature = fields.remove(SIGNATURE);
        if (signature == null) {
            return new SignedJson(fields, new SignatureStatus.Unsigned(), "");
        }
        return new SignedJson(fields, check(fields, signature), signature.toString());
    }

    /// Reads a document of a store, with any signer. The stored bytes are dropped, because a valid
    /// signature does not limit their padding.
    ///
    /// @throws DocumentException if it is invalid, or larger than 1 MiB
    /// @throws UnreadableException if the store does not return it
    public static SignedJson read(BackupStore store, ObjectKey key) throws IOException {
        return read(SmallObject.read(store, key));
    }

    /// Returns the content as a record, whether or not the signature is valid.
    public <T extends Record> T as(Class<T> type) throws DocumentException {
        return RecordBinding.read(fields, type);
    }

    /// Reads a document of a store.
    ///
    /// @throws DocumentException if it is invalid, or the trusted key has not signed it
    public static SignedJson readTrusted(BackupStore store, ObjectKey key, VerifyingKey trusted)
            throws IOException {
        return read(store, key).requireSigner(trusted);
    }

    /// @throws DocumentException if the trusted key has not signed the document
    public SignedJson requireSigner(VerifyingKey trusted) throws DocumentException {
        var problem = signatureStatus.problem("the document", trusted);
        if (problem.isPresent()) {
            throw new DocumentException(problem.get().text());
        }
        return this;
    }

    /// Refuses a newer format of a [Versioned] type, for a caller that would otherwise take the
    /// document for missing and replace it. Check the signer first, or anyone can stop the caller.
    ///
    /// @param name names the document in the error
    public SignedJson requireSupported(Class<? extends Record> type, String name) {
        Optional<String> tooNew = RecordBinding.whyTooNew(fields, type);
        if (tooNew.isPresent()) {
            throw ErrorCode.STATE_TOO_NEW.error(
                    "cannot use %s: it was %s".formatted(name, tooNew.get()),
                    Remedy.check("use the newer Quorate version"));
        }
        return this;
    }

    /// Returns the document in the form in which it was written.
    public byte[] canonical() {
        var all = new TreeMap<>(fields);
        all.put(SIGNATURE, signature);
        return CanonicalJson.bytes(all);
    }

    private static SignatureStatus check(Map<String, Object> fields, Object signature) {
        if (!(signature instanceof String text)) {
            return new SignatureStatus.Invalid("signature is not a string");
        }
        try {
            var signer = RecordBinding.read(fields, Envelope.class).signer();
            var key = VerifyingKey.parse(signer.publicKey());
            if (!key.fingerprint().equals(signer.fingerprint())) {
                return new SignatureStatus.Invalid("the fingerprint does not match the public key");
            }
            var content = CanonicalJson.bytes(fields);
            return key.verify(content, Base64.getDecoder().decode(text))
                    ? new SignatureStatus.Signed(key, Sha256.ofBytes(content))
                    : new SignatureStatus.Invalid(
                            "it does not match the content and the public key");
        } catch (DocumentException | IllegalArgumentException unusable) {
            return new SignatureStatus.Invalid(
                    "malformed signature or key: " + unusable.getMessage());
        }
    }
}
