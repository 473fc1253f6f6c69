package dev.quorate.backup.kubernetes;

import tools.jackson.databind.JsonNode;

import java.time.Duration;
import java.time.Instant;
import java.util.Set;

/// Finds who wrote a version of an object from that version alone, including writes to the status.
///
/// The API server sets the time of a manager's entry in `managedFields` when that manager changes a
/// field (`managedfieldsupdater.go` in Kubernetes' apimachinery). A write that only removes fields
/// sets no time.
public final class LastFieldManager {
    private static final Set<String> FIELDS = Set.of("managedFields");

    /// Allows for the difference between the clocks of the API server and of the archiver.
    private static final Duration SKEW_MAX = Duration.ofMinutes(1);

    private LastFieldManager() {}

    /// Returns the manager with the newest time. The result is empty if the value is unreadable, if
    /// two managers wrote in that second, or if that time is before the write.
    ///
    /// @param notBefore the earliest possible time of the write
    public static String of(ObjectDecoder decoder, byte[] key, byte[] value, Instant notBefore) {
        try {
            DecodedObject object = decoder.decodeMetadata(key, value, FIELDS);
            return ObjectGuard.call(() -> newest(object.json().path("metadata"), notBefore));
        } catch (UnreadableValueException _) {
            return "";
        }
    }

    private static String newest(JsonNode metadata, Instant notBefore) {
        String manager = "";
        String newest = "";
        for (JsonNode entry : metadata.path("managedFields")) {
            String name = entry.path("manager").asString("");
            // The server writes all times in UTC and with the same length.
            String time = entry.path("time").asString("");
            if (time.compareTo(newest) > 0) {
                newest = time;
                manager = name;
            } else if (time.equals(newest) && !name.equals(manager)) {
                manager = "";
            }
        }
        if (manager.isEmpty() || Instant.parse(newest).plus(SKEW_MAX).isBefore(notBefore)) {
            return "";
        }
        return manager;
    }
}
