package dev.quorate.backup.log.segment;

import com.github.luben.zstd.ZstdIOException;

import dev.quorate.ErrorCode;
import dev.quorate.Failure;
import dev.quorate.OperatorException;
import dev.quorate.Remedy;
import dev.quorate.backup.encryption.AgeIdentities;
import dev.quorate.backup.encryption.DecryptionException;
import dev.quorate.backup.log.segment.SegmentException.Kind;

import java.io.DataInputStream;
import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;

/// Decrypts the body of a segment.
public final class EncryptedBody {
    private EncryptedBody() {}

    /// Starts decryption. This reads only the age header, so a wrong identity fails immediately.
    ///
    /// @throws OperatorException [Failure#WRONG_KEY] if no identity can decrypt the body
    public static InputStream open(InputStream encrypted, Segment segment, AgeIdentities identities)
            throws IOException {
        if (!identities.any()) {
            throw ErrorCode.IDENTITY_NEEDED.error(
                    "cannot decrypt %s without an identity: it is encrypted for %s"
                            .formatted(describe(segment), recipients(segment)),
                    "Nothing was read or written.",
                    Remedy.repeat()
                            .with("--identity", "FILE")
                            .comment("the private key of one of these recipients"));
        }
        try {
            return identities.decrypt(encrypted);
        } catch (DecryptionException failure) {
            if (failure.reason() == DecryptionException.Reason.CORRUPT) {
                throw new SegmentException(
                        Kind.CHAIN_BROKEN, "decryption failed: " + failure.getMessage(), failure);
            }
            throw ErrorCode.WRONG_IDENTITY.error(
                    "cannot decrypt %s with the given identities: it is encrypted for %s"
                            .formatted(describe(segment), recipients(segment)),
                    "Nothing was read or written.",
                    Remedy.repeat()
                            .with("--identity", "FILE")
                            .comment("the private key of one of these recipients"),
                    failure);
        }
    }

    /// Reads the chain key from the start of a decompressed body.
    static ChainKey key(DataInputStream body, Segment segment) throws IOException {
        try {
            int tag = body.readByte();
            var key = ChainKey.of(body.readNBytes(ChainKey.BYTES));
            if (tag != SegmentFormat.CHAIN_KEY || key.id() != segment.chain()) {
                throw new SegmentException(
                        Kind.CHAIN_BROKEN, "the chain key in the body does not match the key ID");
            }
            return key;
        } catch (EOFException
                | IllegalArgumentException
                | ZstdIOException
                | DecryptionException cut) {
            throw new SegmentException(
                    Kind.CHAIN_BROKEN,
                    "the body does not start with a chain key: " + cut.getMessage(),
                    cut);
        }
    }

    private static String describe(Segment segment) {
        return "the segment for revisions %d to %d".formatted(segment.first(), segment.last());
    }

    private static String recipients(Segment segment) {
        return String.join(", ", segment.encryption().orElseThrow().recipients());
    }
}
