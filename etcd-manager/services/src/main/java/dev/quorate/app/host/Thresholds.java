package dev.quorate.app.host;

import dev.quorate.Remedy;
import dev.quorate.Text;

import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Locale;

/// Compares measurements with their warning and failure thresholds.
public final class Thresholds {
    static final int JAVA_FEATURE = 25;

    private static final long GIB = 1L << 30;

    /// A member allocates two 64 MB WAL segments before it stores any data, and etcd stops
    /// accepting writes when the disk is full.
    private static final long SPACE_MIN = GIB;

    private static final long SPACE_RECOMMENDED = 10 * GIB;

    /// etcd recommends a p99 fsync latency below 10 ms.
    private static final Duration SYNC_RECOMMENDED = Duration.ofMillis(10);

    /// etcd's heartbeat interval. A leader with a slower disk appears to have failed.
    private static final Duration SYNC_MAX = Duration.ofMillis(100);

    private static final long FILES_MIN = 1_024;
    private static final long FILES_RECOMMENDED = 65_536;

    private static final Duration CLOCK_SKEW_MAX = Duration.ofSeconds(2);

    /// The release date of JDK 25. A clock that shows an earlier time is wrong.
    private static final Instant CLOCK_MIN = Instant.parse("2025-09-16T00:00:00Z");

    private Thresholds() {}

    public static CheckResult java(int feature, String version) {
        var limit = String.valueOf(JAVA_FEATURE);
        return feature >= JAVA_FEATURE
                ? CheckResult.ok("java", version, limit)
                : new CheckResult(
                        "java",
                        CheckStatus.FAILED,
                        version,
                        limit,
                        Remedy.check("install JDK 25, set QUORATE_JDK"));
    }

    public static CheckResult space(long bytes) {
        var value = Text.size(bytes) + " free";
        var limit = "%s (min %s)".formatted(Text.size(SPACE_RECOMMENDED), Text.size(SPACE_MIN));
        if (bytes >= SPACE_RECOMMENDED) {
            return CheckResult.ok("disk space", value, limit);
        }
        return new CheckResult(
                "disk space",
                bytes < SPACE_MIN ? CheckStatus.FAILED : CheckStatus.WARNING,
                value,
                limit,
                Remedy.check("free up space, or move QUORATE_HOME"));
    }

    public static CheckResult fileSystem(String type) {
        var limit = "local, durable";
        if (List.of("tmpfs", "ramfs").contains(type)) {
            return new CheckResult(
                    "file system",
                    CheckStatus.WARNING,
                    type + ": lost on reboot",
                    limit,
                    Remedy.check("move QUORATE_HOME to a disk"));
        }
        if (overNetwork(type)) {
            return new CheckResult(
                    "file system",
                    CheckStatus.WARNING,
                    type + ": network file system",
                    limit,
                    Remedy.check("move QUORATE_HOME to a local disk"));
        }
        return CheckResult.ok("file system", type, limit);
    }

    /// Returns whether a type of file system keeps its data on another machine.
    public static boolean overNetwork(String type) {
        return type.startsWith("nfs") || List.of("cifs", "smb3", "fuse.sshfs").contains(type);
    }

    public static CheckResult sync(FsyncLatency times) {
        var value = "p50 %s, p99 %s".formatted(millis(times.median()), millis(times.p99()));
        var limit = "p99 10ms (max 100ms)";
        if (times.p99().compareTo(SYNC_RECOMMENDED) <= 0) {
            return CheckResult.ok("fsync latency", value, limit);
        }
        return new CheckResult(
                "fsync latency",
                times.p99().compareTo(SYNC_MAX) <= 0 ? CheckStatus.WARNING : CheckStatus.FAILED,
                value,
                limit,
                Remedy.check("use a faster or less busy disk"));
    }

    public static CheckResult openFiles(long soft) {
        var value = soft == Long.MAX_VALUE ? "unlimited" : Long.toString(soft);
        var limit = "%d (min %d)".formatted(FILES_RECOMMENDED, FILES_MIN);
        if (soft >= FILES_RECOMMENDED) {
            return CheckResult.ok("open files", value, limit);
        }
        return new CheckResult(
                "open files",
                soft < FILES_MIN ? CheckStatus.FAILED : CheckStatus.WARNING,
                value,
                limit,
                Remedy.shell("ulimit -n " + FILES_RECOMMENDED));
    }

    /// Checks the clock.
    ///
    /// @param skew the modification time of a new file minus the system time
    public static CheckResult clock(Instant now, Duration skew) {
        var value =
                "%s, disk skew %+dms".formatted(now.toString().substring(0, 10), skew.toMillis());
        var limit = "skew within 2s";
        if (now.isBefore(CLOCK_MIN)) {
            return new CheckResult(
                    "clock",
                    CheckStatus.FAILED,
                    value,
                    limit,
                    Remedy.check("set the system clock"));
        }
        return skew.abs().compareTo(CLOCK_SKEW_MAX) <= 0
                ? CheckResult.ok("clock", value, limit)
                : new CheckResult(
                        "clock",
                        CheckStatus.WARNING,
                        value,
                        limit,
                        Remedy.check("run NTP here and on the file server"));
    }

    public static CheckResult programs(List<String> required, List<String> missing) {
        var limit = "in PATH";
        return missing.isEmpty()
                ? CheckResult.ok("programs", required.size() + "/" + required.size(), limit)
                : new CheckResult(
                        "programs",
                        CheckStatus.FAILED,
                        "missing: " + String.join(", ", missing),
                        limit,
                        Remedy.shell("apt-get install util-linux coreutils"));
    }

    private static String millis(Duration duration) {
        return String.format(Locale.ROOT, "%.1fms", duration.toNanos() / 1e6);
    }
}
