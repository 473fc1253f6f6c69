package dev.quorate.backup.encryption;

import com.exceptionfactory.jagged.RecipientStanzaWriter;
import com.exceptionfactory.jagged.framework.stream.StandardEncryptingChannelFactory;
import com.exceptionfactory.jagged.x25519.X25519RecipientStanzaWriterFactory;

import dev.quorate.ErrorCode;
import dev.quorate.OperatorException;
import dev.quorate.Remedy;

import java.io.IOException;
import java.io.OutputStream;
import java.nio.channels.Channels;
import java.security.GeneralSecurityException;
import java.util.ArrayList;
import java.util.List;

/// The age X25519 recipients (`age1…`) that backups are encrypted for. An empty list disables
/// encryption.
///
/// @param texts the public keys as age-keygen prints them
public record AgeRecipients(List<String> texts) {
    public static final AgeRecipients NONE = new AgeRecipients(List.of());

    public AgeRecipients {
        texts = List.copyOf(texts);
    }

    public boolean any() {
        return !texts.isEmpty();
    }

    /// Returns an encrypting stream. It must be closed, which writes the final chunk and leaves the
    /// sink open.
    ///
    /// @throws OperatorException if a recipient is invalid
    public OutputStream encrypt(OutputStream sink) throws IOException {
        var writers = writers();
        if (writers.isEmpty()) {
            throw new IllegalStateException("cannot encrypt without recipients");
        }
        try {
            return Channels.newOutputStream(
                    new StandardEncryptingChannelFactory()
                            .newEncryptingChannel(
                                    Channels.newChannel(new KeptOpen(sink)), writers));
        } catch (GeneralSecurityException e) {
            throw new IllegalStateException("this JDK does not support age encryption", e);
        }
    }

    /// @throws OperatorException if a recipient is invalid
    public void check() {
        writers();
    }

    private List<RecipientStanzaWriter> writers() {
        var writers = new ArrayList<RecipientStanzaWriter>();
        for (var text : texts) {
            try {
                writers.add(X25519RecipientStanzaWriterFactory.newRecipientStanzaWriter(text));
            } catch (GeneralSecurityException | IllegalArgumentException wrong) {
                throw ErrorCode.USAGE.error(
                        "'%s' is not an age X25519 recipient".formatted(text),
                        Remedy.check(
                                "use the public key from age-keygen: age1 followed by 58 letters"
                                        + " and digits"),
                        wrong);
            }
        }
        return writers;
    }

    /// Keeps the sink open, because the enclosing object continues after the encrypted data.
    private static final class KeptOpen extends OutputStream {
        private final OutputStream sink;

        KeptOpen(OutputStream sink) {
            this.sink = sink;
        }

        @Override
        public void write(int value) throws IOException {
            sink.write(value);
        }

        @Override
        public void write(byte[] buffer, int offset, int length) throws IOException {
            sink.write(buffer, offset, length);
        }

        @Override
        public void flush() throws IOException {
            sink.flush();
        }

        @Override
        public void close() throws IOException {
            sink.flush();
        }
    }
}
