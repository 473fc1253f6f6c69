package dev.quorate.tests.bench;

import dev.quorate.backup.repository.HourlyHistory;
import dev.quorate.backup.store.StoreSettings;
import dev.quorate.backup.store.fs.DirectoryStore;
import dev.quorate.certs.SigningKey;

import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;

/// Writes a large catalog for the cluster `bench`: `HourlyBackups STORE SIGNING_KEY HOURS SCRATCH`
/// stores one small backup and one segment for each of the past hours.
final class HourlyBackups {
    private HourlyBackups() {}

    public static void main(String[] arguments) throws Exception {
        int hours = Integer.parseInt(arguments[2]);
        Instant start = Instant.now().truncatedTo(ChronoUnit.HOURS).minus(Duration.ofHours(hours));
        try (var store = new DirectoryStore(Path.of(arguments[0]), StoreSettings.DEFAULT)) {
            var history =
                    new HourlyHistory(
                            store,
                            "bench",
                            SigningKey.load(Path.of(arguments[1])),
                            Files.createTempDirectory(Path.of(arguments[3]), "history"),
                            start);
            history.overwriteAndCompact();
            history.pass(hours);
        }
    }
}
