package dev.quorate.backup.store.fs;

import dev.quorate.ErrorCode;
import dev.quorate.ErrorText;
import dev.quorate.OperatorException;
import dev.quorate.Remedy;
import dev.quorate.Text;

import org.jspecify.annotations.Nullable;

import java.io.IOException;
import java.nio.channels.ClosedByInterruptException;
import java.nio.file.AccessDeniedException;
import java.nio.file.FileSystemException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Locale;
import java.util.Objects;

/// Translates the file system errors of a directory store into operator errors.
final class DirectoryFailures {
    private DirectoryFailures() {}

    /// @throws ClosedByInterruptException unchanged, because an interrupt needs no operator action
    static OperatorException of(IOException e, Path root) throws ClosedByInterruptException {
        if (e instanceof ClosedByInterruptException interruption) {
            throw interruption;
        }
        return ofListing(e, root);
    }

    /// Translates an error that cannot be an interrupt, such as one from a listing.
    static OperatorException ofListing(IOException e, Path root) {
        var reason = reason(e);
        if (e instanceof AccessDeniedException || reason.contains("Operation not permitted")) {
            return failure(
                    ErrorCode.STORE_DENIED,
                    "permission denied: %s".formatted(e.getMessage()),
                    Remedy.shell("chown -R")
                            .with(System.getProperty("user.name"), root)
                            .or(
                                    Remedy.check(
                                            "give this user access in another way, if others use"
                                                    + " the directory")),
                    e);
        }
        if (reason.contains("No space left") || reason.contains("quota exceeded")) {
            return failure(
                    ErrorCode.STORE_FULL,
                    "cannot write to %s: no space left on device, or disk quota exceeded"
                            .formatted(root),
                    Remedy.check(
                            "free up space, or choose another backup store in spec.backup.store or"
                                    + " with --store"),
                    e);
        }
        if (reason.contains("Read-only file system")) {
            return failure(
                    ErrorCode.STORE_DENIED,
                    "cannot write to %s: read-only file system".formatted(root),
                    Remedy.check(
                            "remount it read-write, or choose another backup store in"
                                    + " spec.backup.store or with --store"),
                    e);
        }
        return failure(
                ErrorCode.STORE_FAILED,
                "cannot access the backup store %s: %s".formatted(root, describe(e)),
                Remedy.check("check the disk (dmesg, df), then run the command again"),
                e);
    }

    /// Returns whether a path leads through a file, as `a/b` does if `a` is an object.
    static boolean isNotADirectory(IOException e) {
        return reason(e).contains("Not a directory");
    }

    /// Reports a refusal of the [DiskReserve] as a failure of the store.
    static OperatorException reserveReached(OperatorException refusal) {
        var full = failure(ErrorCode.STORE_FULL, refusal.problem(), refusal.remedy(), refusal);
        for (var detail : refusal.details().entrySet()) {
            full = full.with(detail.getKey(), detail.getValue());
        }
        return full;
    }

    static OperatorException timedOut(Path root, Duration limit) {
        return ErrorCode.STORE_UNREACHABLE.error(
                "the backup store %s did not respond within %s"
                        .formatted(root, Text.duration(limit)),
                "An object that was being written or deleted may still change, but never in part.",
                Remedy.check(
                        "check the file server or the disk (dmesg), then run the command again"));
    }

    static OperatorException missing(Path root) {
        return failure(
                ErrorCode.STORE_MISSING,
                "the backup store %s does not exist or is not a directory".formatted(root),
                Remedy.check(
                                "check the path and that its disk is mounted, then run the command"
                                        + " again")
                        .then(
                                Remedy.shell("mkdir -m 700 -p")
                                        .with(root)
                                        .comment("to create a new store")),
                null);
    }

    static OperatorException unmounted(Path root) {
        return failure(
                ErrorCode.STORE_NOT_MOUNTED,
                "the backup store %s is no longer the same directory: its disk may have been unmounted"
                        .formatted(root),
                Remedy.shell("findmnt -T")
                        .with(root)
                        .comment("check the mount, mount the disk, then run the command again"),
                null);
    }

    static OperatorException parentMissing(Path root) {
        return failure(
                ErrorCode.STORE_MISSING,
                "cannot create the backup store %s: %s does not exist"
                        .formatted(root, root.getParent()),
                Remedy.check(
                                "check the path and that its disk is mounted, then run the command"
                                        + " again")
                        .then(
                                Remedy.shell("mkdir -m 700 -p")
                                        .with(root)
                                        .comment("to create a new store")),
                null);
    }

    static OperatorException unexpectedFile(Path path, String what) {
        return failure(
                ErrorCode.STORE_FAILED,
                "%s in the backup store is %s".formatted(path, what),
                Remedy.check("move it out of the store; only Quorate should write there"),
                null);
    }

    /// Returns whether link(2) has failed as it does without hard links: with EPERM on FAT,
    /// EOPNOTSUPP on SMB, or ENOSYS on FUSE. The last wording is musl's.
    static boolean refusesLinks(IOException e) {
        return reason(e)
                .matches(
                        "(?s).*(Operation not (permitted|supported)|Function not implemented|Not"
                                + " supported).*");
    }

    static OperatorException noLinks(Path target, Exception cause) {
        String reason = "not supported";
        if (cause instanceof IOException failed) {
            reason = reason(failed).toLowerCase(Locale.ROOT);
        }
        String problem = "cannot create the hard link %s: %s".formatted(target, reason);
        Remedy elsewhere =
                Remedy.check(
                        "choose a directory on a file system with hard links, or a remote store");
        if (!reason.contains("not permitted")) {
            return failure(
                    ErrorCode.STORE_FAILED,
                    problem + "; its file system has no hard links, which atomic writes require",
                    elsewhere,
                    cause);
        }
        return failure(
                ErrorCode.STORE_FAILED,
                problem
                        + "; the directory is immutable, or its file system has no hard links,"
                        + " which atomic writes require",
                Remedy.shell("lsattr -d")
                        .with(target.resolveSibling(""))
                        .comment("shows i if it is immutable")
                        .or(elsewhere),
                cause);
    }

    private static OperatorException failure(
            ErrorCode code, String problem, Remedy remedy, @Nullable Throwable cause) {
        return code.error(problem, "No object in the backup store was changed.", remedy, cause);
    }

    private static String reason(IOException e) {
        if (e instanceof FileSystemException failed && failed.getReason() != null) {
            return Objects.requireNonNull(failed.getReason());
        }
        return describe(e);
    }

    private static String describe(IOException e) {
        return e.getMessage() == null ? ErrorText.kindOf(e) : e.getMessage();
    }
}
