package dev.quorate.manager.host;

import dev.quorate.manager.spec.value.HostPath;

import java.time.Instant;

/// A member's quarantined data, stored inside its data directory.
///
/// @param path the directory that contains `member` and its member record, `quorate.json`
/// @param bytes the total size of its files
/// @param when the time of quarantine, to the second
/// @param reason the reason, as a slug
/// @param record the data's member record
public record QuarantinedData(
        HostPath path, long bytes, Instant when, String reason, RecordReading record) {
    /// Returns the directory name, which identifies the data in commands.
    public String name() {
        return path.text().substring(path.text().lastIndexOf('/') + 1);
    }
}
