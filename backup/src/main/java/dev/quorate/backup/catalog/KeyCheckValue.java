package dev.quorate.backup.catalog;

import dev.quorate.ErrorCode;
import dev.quorate.Failure;
import dev.quorate.OperatorException;
import dev.quorate.backup.catalog.Manifest.Seal;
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

/// A few sealed bytes in a manifest, by which an identity is tried before gigabytes are fetched.
public record KeyCheckValue(Manifest manifest, String cluster) {
    public static Seal seal(AgeRecipients recipients, BackupId id) throws IOException {
        var sealed = new ByteArrayOutputStream();
        try (var out = recipients.seal(sealed)) {
            out.write(id.toString().getBytes(StandardCharsets.UTF_8));
        }
        return new Seal(
                recipients.texts(), Base64.getEncoder().encodeToString(sealed.toByteArray()));
    }

    /// @throws OperatorException [Failure#WRONG_KEY] when no identity opens it, [Failure#MISMATCH]
    ///   when the canary is none of this backup
    public void require(AgeIdentities identities) {
        if (!identities.any()) {
            throw new OperatorException(
                    Failure.WRONG_KEY,
                    ErrorCode.IDENTITY_NEEDED,
                    "backup %s is encrypted for %s".formatted(manifest.id(), recipients()),
                    "Nothing was read or written.",
                    "give the file with the secret key of one of them: --identity FILE");
        }
        try {
            var sealed = Base64.getDecoder().decode(seal().canary());
            var opened = identities.open(new ByteArrayInputStream(sealed)).readAllBytes();
            if (!new String(opened, StandardCharsets.UTF_8).equals(manifest.id().toString())) {
                throw damaged("it names another backup");
            }
        } catch (DecryptionException closed) {
            throw switch (closed.reason()) {
                case WRONG_IDENTITY ->
                        new OperatorException(
                                Failure.WRONG_KEY,
                                ErrorCode.WRONG_IDENTITY,
                                "no given identity opens backup %s, which is encrypted for %s"
                                        .formatted(manifest.id(), recipients()),
                                "Nothing was read or written.",
                                "give the secret key of one of them: --identity FILE",
                                closed);
                case DAMAGED -> damaged(String.valueOf(closed.getMessage()));
            };
        } catch (IllegalArgumentException noBase64) {
            throw damaged("it is no base64");
        } catch (IOException e) {
            throw new UncheckedIOException("bytes in memory", e);
        }
    }

    private Seal seal() {
        return manifest.seal().orElseThrow();
    }

    private String recipients() {
        return String.join(", ", seal().recipients());
    }

    private OperatorException damaged(String why) {
        return new OperatorException(
                Failure.MISMATCH,
                ErrorCode.KEY_CHECK_DAMAGED,
                "the canary in the manifest of backup %s is damaged: %s"
                        .formatted(manifest.id(), why),
                "Nothing was read or written.",
                "choose another backup: quorate backup list -c " + cluster);
    }
}
