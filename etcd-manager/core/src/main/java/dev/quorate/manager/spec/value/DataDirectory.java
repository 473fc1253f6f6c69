package dev.quorate.manager.spec.value;

import java.nio.file.InvalidPathException;
import java.nio.file.Path;
import java.util.Set;

/// A member's data directory: an absolute, normalized path that is not a system or shared
/// directory.
public record DataDirectory(Path path) {
    /// Top-level system directories. Data in `/run`, `/dev` and `/proc` would not survive a reboot.
    private static final Set<String> SYSTEM_TREES =
            Set.of(
                    "bin", "boot", "dev", "etc", "lib", "lib32", "lib64", "libx32", "proc", "run",
                    "sbin", "sys", "usr");

    private static final Set<Path> SHARED =
            Set.of(
                    Path.of("/home"),
                    Path.of("/lost+found"),
                    Path.of("/media"),
                    Path.of("/mnt"),
                    Path.of("/opt"),
                    Path.of("/root"),
                    Path.of("/srv"),
                    Path.of("/tmp"),
                    Path.of("/var"),
                    Path.of("/var/cache"),
                    Path.of("/var/lib"),
                    Path.of("/var/log"),
                    Path.of("/var/run"),
                    Path.of("/var/spool"),
                    Path.of("/var/tmp"));

    /// Characters with a special meaning in systemd units, shells or etcd's arguments.
    private static final String SPECIAL = "%$\\\"'`";

    private static final int LENGTH_MAX = 1_024;

    /// @throws IllegalArgumentException if the path is not allowed
    public static DataDirectory parse(String text) {
        refuseOddCharacters(text);
        if (text.startsWith("~")) {
            throw new IllegalArgumentException(
                    Excerpt.of(text) + " starts with ~, which is not expanded");
        }
        var path = pathOf(text);
        if (!path.isAbsolute()) {
            throw new IllegalArgumentException(Excerpt.of(text) + " is not an absolute path");
        }
        var normalized = path.normalize();
        if (!normalized.toString().equals(text)) {
            throw new IllegalArgumentException(
                    "%s is not normalized (expected %s)"
                            .formatted(Excerpt.of(text), Excerpt.of(normalized.toString())));
        }
        refuseForeign(path);
        return new DataDirectory(path);
    }

    /// Returns true if the paths are equal or one contains the other.
    public boolean overlaps(Path other) {
        return path.startsWith(other) || other.startsWith(path);
    }

    private static void refuseOddCharacters(String text) {
        if (text.isEmpty()) {
            throw new IllegalArgumentException("the path is empty");
        }
        if (text.length() > LENGTH_MAX) {
            throw new IllegalArgumentException(
                    "%s is longer than %d characters".formatted(Excerpt.of(text), LENGTH_MAX));
        }
        var odd =
                text.codePoints()
                        .anyMatch(each ->
                                each == ' '
                                        || !Excerpt.isVisible(each)
                                        || SPECIAL.indexOf(each) >= 0);
        if (odd) {
            throw new IllegalArgumentException(
                    "%s contains spaces, invisible characters or one of %s"
                            .formatted(Excerpt.of(text), String.join(" ", SPECIAL.split(""))));
        }
    }

    private static Path pathOf(String text) {
        try {
            return Path.of(text);
        } catch (InvalidPathException e) {
            throw new IllegalArgumentException(Excerpt.of(text) + " is not a valid path", e);
        }
    }

    private static void refuseForeign(Path path) {
        if (path.getNameCount() == 0) {
            throw new IllegalArgumentException("'/' is the file system root");
        }
        if (SYSTEM_TREES.contains(path.getName(0).toString())) {
            throw new IllegalArgumentException(
                    "%s is reserved for the system".formatted(Excerpt.of(path.toString())));
        }
        var home = path.getNameCount() == 2 && path.startsWith("/home");
        if (SHARED.contains(path) || home || path.startsWith("/var/run")) {
            throw new IllegalArgumentException(
                    "%s is a shared directory".formatted(Excerpt.of(path.toString())));
        }
    }
}
