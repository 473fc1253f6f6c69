package dev.quorate.backup.catalog;

import dev.quorate.ErrorCode;
import dev.quorate.Failure;
import dev.quorate.OperatorException;
import dev.quorate.Remedy;
import dev.quorate.Subcommand;
import dev.quorate.backup.catalog.Manifest.Encryption;
import dev.quorate.backup.encryption.AgeIdentities;
import dev.quorate.backup.encryption.AgeRecipients;
import dev.quorate.backup.encryption.DecryptionException;
import dev.quorate.backup.format.BackupId;

import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.util.Base64;
import java.util.HexFormat;

/// Tests an identity against a small encrypted value in the manifest before the snapshot is
/// downloaded. The value also holds the keyspace digest, for a machine without the signing key.
public record KeyCheckValue(Manifest manifest, String cluster) {
    public static Encryption create(AgeRecipients recipients, BackupId id, long keyspaceDigest)
            throws IOException {
        var encrypted = new ByteArrayOutputStream();
        try (var out = recipients.encrypt(encrypted)) {
            out.write("%s\n%016x".formatted(id, keyspaceDigest).getBytes(StandardCharsets.UTF_8));
        }
        return new Encryption(
                recipients.texts(), Base64.getEncoder().encodeToString(encrypted.toByteArray()));
    }

    /// Decrypts the value, and returns the keyspace digest.
    ///
    /// @throws OperatorException [Failure#WRONG_KEY] if no identity can decrypt the value,
    ///   [Failure#MISMATCH] if it is corrupt or belongs to another backup
    public long decrypt(AgeIdentities identities) {
        if (!identities.any()) {
            throw ErrorCode.IDENTITY_NEEDED.error(
                    "cannot decrypt backup %s without an identity: it is encrypted for %s"
                            .formatted(manifest.id(), recipients()),
                    "Nothing was read or written.",
                    Remedy.repeat()
                            .with("--identity", "FILE")
                            .comment("the private key of one of these recipients"));
        }
        try {
            var encrypted = Base64.getDecoder().decode(encryption().keyCheck());
            var decrypted = identities.decrypt(new ByteArrayInputStream(encrypted)).readAllBytes();
            var lines = new String(decrypted, StandardCharsets.UTF_8).lines().toList();
            if (lines.size() != 2 || !lines.getFirst().equals(manifest.id().toString())) {
                throw corrupt("it belongs to another backup");
            }
            return HexFormat.fromHexDigitsToLong(lines.getLast());
        } catch (DecryptionException failure) {
            throw switch (failure.reason()) {
                case WRONG_IDENTITY ->
                        ErrorCode.WRONG_IDENTITY.error(
                                "cannot decrypt backup %s with the given identities: it is encrypted for %s"
                                        .formatted(manifest.id(), recipients()),
                                "Nothing was read or written.",
                                Remedy.repeat()
                                        .with("--identity", "FILE")
                                        .comment("the private key of one of these recipients"),
                                failure);
                case CORRUPT -> corrupt(String.valueOf(failure.getMessage()));
            };
        } catch (IllegalArgumentException noBase64) {
            throw corrupt("invalid base64");
        } catch (IOException e) {
            throw new UncheckedIOException("in-memory read failed", e);
        }
    }

    private Encryption encryption() {
        return manifest.encryption().orElseThrow();
    }

    private String recipients() {
        return String.join(", ", encryption().recipients());
    }

    private OperatorException corrupt(String why) {
        return ErrorCode.BACKUP_DAMAGED.error(
                "the key check value in the manifest of backup %s is corrupt: %s"
                        .formatted(manifest.id(), why),
                "Nothing was read or written.",
                Subcommand.BACKUP_LIST.on(cluster).comment("choose another backup"));
    }
}
