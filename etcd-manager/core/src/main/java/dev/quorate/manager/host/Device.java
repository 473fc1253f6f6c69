package dev.quorate.manager.host;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;

/// The device that stores a directory. Each mounted volume has its own number.
///
/// The number can change after a reboot, so a different number matters only if data is also
/// missing.
///
/// @param number the device number from `stat`
public record Device(long number) {
    /// Returns a message if the member joined on another device than this one, or else an empty
    /// string.
    public String change(Object dataDir, MemberRecord memberRecord) {
        return memberRecord
                .device()
                .filter(then -> then != number)
                .map(then ->
                        "%s was on device %s when %s joined, but is now on device %s"
                                .formatted(dataDir, new Device(then), memberRecord.member(), this))
                .orElse("");
    }

    /// Returns the device of a directory, or of its nearest existing ancestor.
    public static Device of(Path directory) throws IOException {
        for (var path = directory; path != null; path = path.getParent()) {
            if (Files.exists(path)) {
                return new Device((long) Files.getAttribute(path, "unix:dev"));
            }
        }
        throw new IOException("no ancestor of " + directory + " exists");
    }

    /// Returns whether ext4 has made the device read-only after an error. Since Linux 6.12 only the
    /// mount table shows this; permission checks still report it as writable.
    ///
    /// @param mounts a file in the format of `/proc/self/mountinfo`
    public boolean isEmergencyReadOnly(Path mounts) throws IOException {
        var self = " %s ".formatted(this);
        return Files.readAllLines(mounts, StandardCharsets.ISO_8859_1).stream()
                .anyMatch(line -> line.contains(self) && line.contains("emergency_ro"));
    }

    /// Returns the major and minor number, as shown by `lsblk` and `findmnt -o MAJ:MIN` (glibc's
    /// `gnu_dev_major`).
    @Override
    public String toString() {
        var major = (number >>> 8 & 0xfff) | (number >>> 32 & ~0xfffL);
        var minor = (number & 0xff) | (number >>> 12 & ~0xffL);
        return major + ":" + minor;
    }
}
