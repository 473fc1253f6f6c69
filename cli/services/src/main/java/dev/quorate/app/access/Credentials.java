package dev.quorate.app.access;

import dev.quorate.io.DurableFiles;
import dev.quorate.io.Sha256;
import dev.quorate.manager.json.RecordFile;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HexFormat;
import java.util.List;
import java.util.Optional;

/// Stores login links, sessions and API tokens. Each is a file that is named after the SHA-256 of
/// its secret, so commands and the daemon need no lock, and the state directory holds no usable
/// secret.
public record Credentials(Path stateRoot, InstantSource clock) {
    public static final Duration LINK_LIFETIME = Duration.ofMinutes(5);
    public static final Duration SESSION_LIFETIME = Duration.ofDays(1);

    private static final int SECRET_BYTES = 20;
    private static final int ID_LENGTH = 8;

    /// Version 0.3 stored sessions without it. Those were cookies, which other servers have seen.
    private static final String SESSION_PREFIX = "session-";

    /// The use of a secret. A secret is valid only for its own use.
    public enum Kind {
        LINK,
        SESSION,
        TOKEN
    }

    /// A credential without its secret.
    ///
    /// @param user the user who ran `quorate ui`
    public record Credential(
            String id, Kind kind, String user, Instant createdAt, Instant expiresAt) {}

    /// A new credential. Its secret is not available later.
    public record Issued(String secret, Credential credential) {}

    public Issued issue(Kind kind, String user, Duration lifetime) throws IOException {
        for (var file : files()) {
            if (valid(file).isEmpty()) {
                Files.deleteIfExists(file);
            }
        }
        var random = new byte[SECRET_BYTES];
        new SecureRandom().nextBytes(random);
        var secret = prefix(kind) + HexFormat.of().formatHex(random);
        var now = clock.instant();
        var credential =
                new Credential(
                        hash(secret).substring(0, ID_LENGTH), kind, user, now, now.plus(lifetime));
        new RecordFile<>(file(secret), Credential.class).createDirectory().write(credential);
        return new Issued(secret, credential);
    }

    public boolean accepts(Kind kind, String secret) throws IOException {
        return find(kind, secret).isPresent();
    }

    /// Exchanges a login link for a session. Of concurrent attempts, only one deletes the file.
    public Optional<Issued> redeem(String secret) throws IOException {
        var link = find(Kind.LINK, secret);
        return link.isPresent() && Files.deleteIfExists(file(secret))
                ? Optional.of(issue(Kind.SESSION, link.get().user(), SESSION_LIFETIME))
                : Optional.empty();
    }

    /// Returns the credentials that have not expired, oldest first.
    public List<Credential> list() throws IOException {
        var all = new ArrayList<Credential>();
        for (var file : files()) {
            valid(file).ifPresent(all::add);
        }
        all.sort(Comparator.comparing(Credential::createdAt));
        return all;
    }

    void revoke(List<Credential> credentials) throws IOException {
        for (var file : files()) {
            if (valid(file).filter(credentials::contains).isPresent()) {
                Files.deleteIfExists(file);
                DurableFiles.syncParent(file);
            }
        }
    }

    private Optional<Credential> find(Kind kind, String secret) throws IOException {
        if (!secret.startsWith(prefix(kind))) {
            return Optional.empty();
        }
        return valid(file(secret)).filter(found -> found.kind() == kind);
    }

    private static String prefix(Kind kind) {
        return kind == Kind.SESSION ? SESSION_PREFIX : "";
    }

    private Optional<Credential> valid(Path file) throws IOException {
        return new RecordFile<>(file, Credential.class)
                .readIfValid()
                .filter(found -> clock.instant().isBefore(found.expiresAt()));
    }

    private List<Path> files() throws IOException {
        if (Files.notExists(directory())) {
            return List.of();
        }
        try (var entries = Files.list(directory())) {
            return entries.filter(file -> file.toString().endsWith(".json")).toList();
        }
    }

    private Path directory() {
        return stateRoot.resolve("daemon").resolve("access");
    }

    private Path file(String secret) {
        return directory().resolve(hash(secret) + ".json");
    }

    private static String hash(String secret) {
        var digest = Sha256.newDigest();
        digest.update(secret.getBytes(StandardCharsets.UTF_8));
        return Sha256.of(digest).hex();
    }
}
