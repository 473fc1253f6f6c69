package dev.quorate.app.doctor;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;

/// The home and the disk under it. What does not exist yet is not created: then the directory above
/// it stands for it.
final class StateDirectoryCheck {
    private static final String OWNER_ONLY = "rwx------";

    private final Path home;
    private final InstantSource clock;

    StateDirectoryCheck(Path home, InstantSource clock) {
        this.home = home;
        this.clock = clock;
    }

    List<CheckResult> run() throws IOException {
        var place = nearest(home);
        var findings = new ArrayList<CheckResult>();
        var writable = writable(place);
        findings.add(writable);
        var store = Files.getFileStore(place);
        findings.add(Thresholds.space(store.getUsableSpace()));
        findings.add(Thresholds.fileSystem(store.type()));
        if (writable.verdict() != CheckStatus.BAD) {
            findings.addAll(written(place));
        }
        return findings;
    }

    private List<CheckResult> written(Path place) {
        try {
            return List.of(
                    Thresholds.sync(FsyncLatency.measure(probe(place))),
                    Thresholds.clock(clock.instant(), skew(place)));
        } catch (IOException refused) {
            return List.of(
                    new CheckResult(
                            "disk sync",
                            CheckStatus.BAD,
                            String.valueOf(refused.getMessage()),
                            "can be written",
                            "see to that disk, or move QUORATE_HOME"));
        }
    }

    /// The directory itself, or the first above it that exists.
    static Path nearest(Path directory) {
        var place = directory;
        while (!Files.exists(place) && place.getParent() != null) {
            place = place.getParent();
        }
        return place;
    }

    private CheckResult writable(Path place) throws IOException {
        var limit = "writable, mode 0700";
        if (!Files.isDirectory(place) || !Files.isWritable(place)) {
            return new CheckResult(
                    "home",
                    CheckStatus.BAD,
                    place + (Files.isDirectory(place) ? ": not writable" : ": no directory"),
                    limit,
                    "set QUORATE_HOME to a directory of yours");
        }
        if (!place.equals(home)) {
            return CheckResult.good("home", home + ": made when first used", limit);
        }
        var mode = PosixFilePermissions.toString(Files.getPosixFilePermissions(home));
        return mode.equals(OWNER_ONLY)
                ? CheckResult.good("home", home.toString(), limit)
                : new CheckResult(
                        "home",
                        CheckStatus.WARNING,
                        home + ": " + mode,
                        limit,
                        "chmod 700 " + home);
    }

    private Duration skew(Path place) throws IOException {
        var file = probe(place);
        try {
            Files.createFile(file);
            return Duration.between(clock.instant(), Files.getLastModifiedTime(file).toInstant());
        } finally {
            Files.deleteIfExists(file);
        }
    }

    private static Path probe(Path place) {
        return place.resolve(".quorate-doctor-" + UUID.randomUUID());
    }
}
