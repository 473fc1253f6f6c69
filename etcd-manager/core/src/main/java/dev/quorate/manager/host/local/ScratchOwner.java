package dev.quorate.manager.host.local;

import static java.nio.file.LinkOption.NOFOLLOW_LINKS;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Objects;
import java.util.Optional;
import java.util.UUID;
import java.util.regex.Pattern;

/// The process that has created a scratch file, as the file's name gives it.
///
/// @param ticks the start time of the process; see [ProcessStart]
/// @param namespace the number of its PID namespace
/// @param token the first half of a random UUID, because the other parts repeat after a reboot
record ScratchOwner(long pid, long ticks, String namespace, String token) {
    static final int TOKEN_LENGTH = 18;

    private static final Pattern NAME =
            Pattern.compile(
                    "\\.*(?:snapshot|quorate)-(\\d{1,18})-(\\d{1,18})(?:-(\\d+))?"
                            + "-([0-9a-f]{8}-[0-9a-f]{4}-[0-9a-f]{4})-.+");

    private static final ScratchOwner CURRENT = ofThisProcess();

    static ScratchOwner current() {
        return CURRENT;
    }

    private static ScratchOwner ofThisProcess() {
        long pid = ProcessHandle.current().pid();
        return new ScratchOwner(
                pid,
                ProcessStart.of(pid).orElseThrow().ticks(),
                // The namespace has the form `pid:[4026531836]`.
                ProcessStart.namespace().replaceAll("\\D", ""),
                UUID.randomUUID().toString().substring(0, TOKEN_LENGTH));
    }

    /// Returns empty for a file that is no scratch file.
    static Optional<ScratchOwner> of(Path file) {
        var name = NAME.matcher(String.valueOf(file.getFileName()));
        if (!name.matches()) {
            return Optional.empty();
        }
        return Optional.of(
                new ScratchOwner(
                        Long.parseLong(name.group(1)),
                        Long.parseLong(name.group(2)),
                        Objects.requireNonNullElse(name.group(3), ""),
                        name.group(4)));
    }

    /// Returns whether a file, and not the target of a link, belongs to this process's user.
    static boolean isOfThisUser(Path file) {
        try {
            return Files.getAttribute(file, "unix:uid", NOFOLLOW_LINKS)
                    .equals(Files.getAttribute(Path.of("/proc/self"), "unix:uid"));
        } catch (IOException _) {
            return false;
        }
    }

    /// Returns the part of a file name that identifies this owner.
    String id() {
        return pid + "-" + ticks + "-" + namespace + "-" + token;
    }

    boolean owns(Path file) {
        return of(file).filter(this::equals).isPresent();
    }

    /// Processes in other PID namespaces, such as a container's, are not visible.
    boolean isVisible() {
        return namespace.equals(CURRENT.namespace);
    }

    boolean isSeenRunning() {
        return isVisible() && ProcessStart.of(pid).filter(now -> now.ticks() == ticks).isPresent();
    }
}
