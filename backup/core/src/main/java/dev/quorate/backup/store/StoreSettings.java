package dev.quorate.backup.store;

import dev.quorate.OperatorException;
import dev.quorate.Remedy;

import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;

/// The credentials, timeouts and memory limits of a store.
///
/// @param keys the S3 keys; if empty, the default AWS sources are searched (environment, profile,
///   instance role)
/// @param partBytes the usual size of the parts of a multipart upload, at least 5 MiB (S3's
///   minimum)
/// @param partsInFlight the number of parts uploaded concurrently; memory use is about `partBytes`
///   × (this + 1) for objects up to 77 GiB
/// @param attempts the total number of attempts per call
/// @param attemptTimeout for one attempt of a small call; uploads get more time according to their
///   size. In a directory, it is the limit for each step of a call.
/// @param callTimeout for one call, including all attempts
/// @param abandonedAfter the age at which a partial write counts as abandoned and is deleted; must
///   be much longer than any active upload
/// @param specOf the cluster whose spec holds the store's address; empty if flags gave the address
/// @param saved the daemon's variables, for a process that has no credentials of its own
public record StoreSettings(
        Optional<S3Keys> keys,
        int partBytes,
        int partsInFlight,
        int attempts,
        Duration attemptTimeout,
        Duration callTimeout,
        Duration abandonedAfter,
        Optional<String> specOf,
        Optional<SavedVariables> saved) {
    /// The variables that `daemon install` has saved. A store must not pass them to a child
    /// process.
    ///
    /// @param flaw names a line of the file that does not do what it seems to do
    public record SavedVariables(Path file, Map<String, String> values, Optional<String> flaw) {
        public SavedVariables(Path file, Map<String, String> values) {
            this(file, values, Optional.empty());
        }

        @Override
        public String toString() {
            return "SavedVariables[%s]".formatted(file);
        }
    }

    public static final int PART_BYTES_MIN = 5 << 20;

    public static final StoreSettings DEFAULT =
            new StoreSettings(
                    Optional.empty(),
                    8 << 20,
                    4,
                    5,
                    Duration.ofSeconds(30),
                    Duration.ofMinutes(5),
                    Duration.ofHours(24),
                    Optional.empty(),
                    Optional.empty());

    public StoreSettings {
        if (partBytes < PART_BYTES_MIN || partsInFlight < 1 || attempts < 1) {
            throw new IllegalArgumentException("store settings out of range");
        }
    }

    /// Adds the flaw of the saved variables to a failed login, which it may have caused.
    public OperatorException explainLogin(OperatorException failed) {
        if (saved.isEmpty() || saved.get().flaw().isEmpty()) {
            return failed;
        }
        return failed.withProblem(failed.problem() + "; " + saved.get().flaw().get())
                .withRemedy(Remedy.check("correct " + saved.get().file()).or(failed.remedy()));
    }

    /// Returns a copy whose errors refer to the spec of this cluster instead of flags.
    public StoreSettings fromSpecOf(String cluster) {
        return new StoreSettings(
                keys,
                partBytes,
                partsInFlight,
                attempts,
                attemptTimeout,
                callTimeout,
                abandonedAfter,
                Optional.of(cluster),
                saved);
    }

    /// Returns a copy that makes up to `tries` attempts per call within `timeout`.
    public StoreSettings withRetries(int tries, Duration timeout) {
        return new StoreSettings(
                keys,
                partBytes,
                partsInFlight,
                tries,
                timeout,
                timeout,
                abandonedAfter,
                specOf,
                saved);
    }

    public StoreSettings withSaved(SavedVariables variables) {
        return new StoreSettings(
                keys,
                partBytes,
                partsInFlight,
                attempts,
                attemptTimeout,
                callTimeout,
                abandonedAfter,
                specOf,
                Optional.of(variables));
    }
}
