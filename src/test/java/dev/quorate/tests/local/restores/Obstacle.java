package dev.quorate.tests.local.restores;

import dev.quorate.tests.support.hosts.TestHost;
import dev.quorate.tests.support.hosts.TestHosts;

import java.util.concurrent.Callable;

/// An obstacle removes one prerequisite of a restore.
///
/// @param cause a part of the refusal
/// @param readOnly whether the read-only checks find it too
/// @param removal returns the action that puts the prerequisite back
public record Obstacle(String cause, boolean readOnly, Callable<AutoCloseable> removal) {
    public static Obstacle of(String cause, Callable<AutoCloseable> removal) {
        return new Obstacle(cause, true, removal);
    }

    public static Obstacle on(TestHost host, String cause, String damage, String repair) {
        return of(
                cause,
                () -> {
                    host.succeed(damage);
                    return () -> host.succeed(repair);
                });
    }

    /// A process that has a file open there can still write to it.
    public static Obstacle unwritable(TestHost host, String directory) {
        return on(
                host,
                "is not writable",
                "mount --bind -o ro %1$s %1$s".formatted(directory),
                "umount -l " + directory);
    }

    /// Covers a directory with a copy on a disk that has 100 MiB free.
    public static Obstacle nearlyFull(TestHost host, String directory) {
        String cover =
                "set -e; copy=$(mktemp -d); mount -t tmpfs -o mode=755 tmpfs $copy; cp -a %1$s/."
                    + " $copy; mount -o remount,size=$(($(du -sm $copy | cut -f 1) + 100))m $copy;"
                    + " mount --bind $copy %1$s; umount $copy";
        return on(host, "not enough space", cover.formatted(directory), "umount -l " + directory);
    }

    public static Obstacle missing(TestHost host, String file, String cause) {
        return on(
                host,
                cause,
                "mv %1$s %1$s.away".formatted(file),
                "mv %1$s.away %1$s".formatted(file));
    }

    public static Obstacle withoutSudo(TestHost host) {
        return missing(host, "/etc/sudoers.d/" + TestHosts.USER, "sudo");
    }

    public Obstacle foundOnlyInFull() {
        return new Obstacle(cause, false, removal);
    }
}
