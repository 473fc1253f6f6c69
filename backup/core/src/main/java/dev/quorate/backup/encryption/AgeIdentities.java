package dev.quorate.backup.encryption;

import com.exceptionfactory.jagged.PayloadException;
import com.exceptionfactory.jagged.RecipientStanzaReader;
import com.exceptionfactory.jagged.UnsupportedRecipientStanzaException;
import com.exceptionfactory.jagged.framework.stream.StandardDecryptingChannelFactory;
import com.exceptionfactory.jagged.x25519.X25519KeyFactory;
import com.exceptionfactory.jagged.x25519.X25519KeyPairGenerator;
import com.exceptionfactory.jagged.x25519.X25519RecipientStanzaReaderFactory;
import com.google.common.base.CharMatcher;
import com.google.common.hash.Hashing;

import dev.quorate.ErrorCode;
import dev.quorate.OperatorException;
import dev.quorate.Remedy;
import dev.quorate.io.UserText;

import java.io.FilterInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.BufferUnderflowException;
import java.nio.channels.Channels;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.util.ArrayList;
import java.util.List;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;

import javax.crypto.spec.SecretKeySpec;

/// The age X25519 identities (`AGE-SECRET-KEY-1…`) that decrypt backups.
public final class AgeIdentities {
    public static final AgeIdentities NONE = new AgeIdentities(List.of(), List.of());

    private static final Remedy IDENTITY_REMEDY =
            Remedy.repeat().with("--identity", "FILE").comment("a key file from age-keygen");

    /// Editors and password managers add these around a line.
    private static final CharMatcher PADDING =
            CharMatcher.whitespace().or(CharMatcher.anyOf("\"'"));

    private final List<RecipientStanzaReader> keys;
    private final List<String> texts;

    /// The files that are read again for each use.
    private final List<Path> followed;

    /// The identities that are not from those files.
    private final List<String> fixed;

    private AgeIdentities(List<RecipientStanzaReader> keys, List<String> texts) {
        this(keys, texts, List.of(), texts);
    }

    private AgeIdentities(
            List<RecipientStanzaReader> keys,
            List<String> texts,
            List<Path> followed,
            List<String> fixed) {
        this.followed = followed;
        this.fixed = List.copyOf(fixed);
        this.texts = List.copyOf(texts);
        this.keys = List.copyOf(keys);
    }

    /// Reads identity files as age does: one key per line, ignoring blank lines and `#` comments.
    ///
    /// @throws OperatorException with the file and line, but never the secret content
    public static AgeIdentities read(Path... files) throws IOException {
        var keys = new ArrayList<RecipientStanzaReader>();
        var texts = new ArrayList<String>();
        for (var file : files) {
            var identities = readFile(file);
            keys.addAll(identities.keys);
            texts.addAll(identities.texts);
        }
        return new AgeIdentities(keys, texts);
    }

    /// Returns a new identity, as the line that age-keygen writes.
    public static String generate() {
        try {
            return new String(
                    new X25519KeyPairGenerator().generateKeyPair().getPrivate().getEncoded(),
                    StandardCharsets.US_ASCII);
        } catch (GeneralSecurityException e) {
            throw new IllegalStateException("this JDK does not support age encryption", e);
        }
    }

    /// Parses the lines of identities.
    ///
    /// @throws IllegalArgumentException if one is invalid; the message does not repeat it
    public static AgeIdentities of(List<String> texts) {
        var keys = new ArrayList<RecipientStanzaReader>();
        for (String text : texts) {
            try {
                keys.add(X25519RecipientStanzaReaderFactory.newRecipientStanzaReader(text));
            } catch (GeneralSecurityException | IllegalArgumentException _) {
                throw new IllegalArgumentException(
                        "a line is neither a comment nor an age X25519 identity");
            }
        }
        return new AgeIdentities(keys, texts);
    }

    /// Like [#read], but a changed file takes effect at the next use.
    public static AgeIdentities follow(Path... files) throws IOException {
        var first = read(files);
        return new AgeIdentities(first.keys, first.texts, List.of(files), List.of());
    }

    /// Returns these identities followed by the others.
    public AgeIdentities and(AgeIdentities others) {
        return new AgeIdentities(
                concat(keys, others.keys),
                concat(texts, others.texts),
                concat(followed, others.followed),
                concat(fixed, others.fixed));
    }

    private static <T> List<T> concat(List<T> first, List<T> second) {
        return Stream.concat(first.stream(), second.stream()).toList();
    }

    /// Returns the identities that the followed files have now, or their first content while a file
    /// is unusable.
    private AgeIdentities current() {
        try {
            return followed.isEmpty() ? this : read(followed.toArray(Path[]::new)).and(of(fixed));
        } catch (IOException | OperatorException _) {
            return this;
        }
    }

    /// Returns whether a key was given in place of its file's name. Such a text must never be
    /// printed.
    public static boolean isKey(String fileName) {
        return fileName.contains("AGE-SECRET-KEY-");
    }

    private static AgeIdentities readFile(Path file) throws IOException {
        if (isKey(file.toString())) {
            throw refused(
                    "an identity must be the name of a file, not the key itself", IDENTITY_REMEDY);
        }
        if (!Files.isRegularFile(file)) {
            throw refused(file + " does not exist or is not a regular file", IDENTITY_REMEDY);
        }
        var keys = new ArrayList<RecipientStanzaReader>();
        var texts = new ArrayList<String>();
        List<String> lines = lines(file);
        for (int i = 0; i < lines.size(); i++) {
            String line = lines.get(i);
            if (!line.isEmpty() && !line.startsWith("#")) {
                keys.add(key(file, i + 1, line));
                texts.add(line);
            }
        }
        if (keys.isEmpty()) {
            throw noIdentity(file, lines);
        }
        return new AgeIdentities(keys, texts);
    }

    private static OperatorException noIdentity(Path file, List<String> comments) {
        for (int i = 0; i < comments.size(); i++) {
            if (isKey(comments.get(i))) {
                return refused(
                        "%s:%d: the identity is part of a comment, because its line begins with #"
                                .formatted(file, i + 1),
                        Remedy.check("put AGE-SECRET-KEY-1... on a line of its own")
                                .or(
                                        Remedy.check(
                                                "if the file is a recovery kit, pass it with"
                                                        + " --recovery-kit")));
            }
        }
        return refused(file + " contains no age identity", IDENTITY_REMEDY);
    }

    private static List<String> lines(Path file) throws IOException {
        try {
            return UserText.read(file).lines().map(PADDING::trimFrom).toList();
        } catch (UserText.UnreadableException notText) {
            throw refused(file + " " + notText.reason(), IDENTITY_REMEDY);
        }
    }

    private static RecipientStanzaReader key(Path file, int line, String text) {
        if (text.startsWith("AGE-SECRET-KEY-PQ-") || text.startsWith("AGE-PLUGIN-")) {
            throw refused(
                    "%s:%d: a post-quantum or plugin identity of age; only X25519 is supported"
                            .formatted(file, line),
                    Remedy.check("use a file that has only AGE-SECRET-KEY-1... lines"));
        }
        try {
            return X25519RecipientStanzaReaderFactory.newRecipientStanzaReader(text);
        } catch (GeneralSecurityException | IllegalArgumentException wrong) {
            throw refused(
                    "%s:%d: not an age X25519 identity".formatted(file, line),
                    Remedy.check(
                            "use a file with AGE-SECRET-KEY-1... lines from age-keygen; if it is"
                                    + " protected by a passphrase, decrypt it with age -d first"));
        }
    }

    private static OperatorException refused(String problem, Remedy remedy) {
        return ErrorCode.CREDENTIALS_INVALID.error(problem, remedy);
    }

    /// Returns the public keys of these identities.
    public AgeRecipients recipients() {
        var recipients = new ArrayList<String>();
        try {
            for (var text : current().texts) {
                var identity =
                        new SecretKeySpec(text.getBytes(StandardCharsets.US_ASCII), "X25519");
                recipients.add(new X25519KeyFactory().translateKey(identity).toString());
            }
        } catch (GeneralSecurityException e) {
            throw new IllegalStateException("this JDK does not support age encryption", e);
        }
        return new AgeRecipients(recipients);
    }

    /// Returns HMAC-SHA256 with a key that is derived from the first identity, for one purpose.
    public UnaryOperator<byte[]> hmac(String purpose) {
        var key =
                Hashing.hmacSha256(texts.getFirst().getBytes(StandardCharsets.US_ASCII))
                        .hashString(purpose, StandardCharsets.US_ASCII);
        var hmac = Hashing.hmacSha256(key.asBytes());
        return message -> hmac.hashBytes(message).asBytes();
    }

    /// Returns whether one of these identities belongs to one of the recipients.
    public boolean opens(List<String> recipients) {
        return recipients().texts().stream()
                .anyMatch(own -> recipients.stream().anyMatch(own::equalsIgnoreCase));
    }

    public boolean any() {
        return !keys.isEmpty();
    }

    /// Returns a decrypting stream. Closing it leaves the encrypted stream open.
    ///
    /// @throws DecryptionException if no identity matches or the header is corrupt; reads also
    ///   throw it for corrupt data
    public InputStream decrypt(InputStream encrypted) throws IOException {
        try {
            var decrypted =
                    new StandardDecryptingChannelFactory()
                            .newDecryptingChannel(Channels.newChannel(encrypted), current().keys);
            return new DecryptingStream(Channels.newInputStream(decrypted));
        } catch (UnsupportedRecipientStanzaException others) {
            throw new DecryptionException(
                    DecryptionException.Reason.WRONG_IDENTITY,
                    "it is encrypted for other recipients",
                    others);
        } catch (GeneralSecurityException | PayloadException | BufferUnderflowException corrupt) {
            // The library reads past the end of a truncated header.
            throw corrupt(corrupt);
        }
    }

    private static DecryptionException corrupt(Exception cause) {
        return new DecryptionException(
                DecryptionException.Reason.CORRUPT,
                "the encrypted data is corrupt: " + cause.getMessage(),
                cause);
    }

    private static final class DecryptingStream extends FilterInputStream {
        DecryptingStream(InputStream decrypted) {
            super(decrypted);
        }

        @Override
        public int read() throws IOException {
            var one = new byte[1];
            return read(one, 0, 1) < 0 ? -1 : one[0] & 0xff;
        }

        @Override
        public int read(byte[] buffer, int offset, int length) throws IOException {
            try {
                return in.read(buffer, offset, length);
            } catch (PayloadException e) {
                throw corrupt(e);
            }
        }

        @Override
        public void close() {}
    }
}
