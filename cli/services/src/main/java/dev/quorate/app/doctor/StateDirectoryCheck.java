package dev.quorate.app.doctor;

import dev.quorate.OperatorException;
import dev.quorate.Remedy;
import dev.quorate.app.host.CheckResult;
import dev.quorate.app.host.CheckStatus;
import dev.quorate.app.host.FsyncLatency;
import dev.quorate.app.host.HostsCheck;
import dev.quorate.app.host.Thresholds;
import dev.quorate.manager.release.Machine;
import dev.quorate.manager.state.directory.ManagerState;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;

/// Checks the state directory and its disk. If the directory does not exist, checks its nearest
/// existing parent instead of creating it.
final class StateDirectoryCheck {
    private static final String OWNER_ONLY = "rwx------";

    private final Path stateRoot;
    private final InstantSource clock;

    StateDirectoryCheck(Path stateRoot, InstantSource clock) {
        this.stateRoot = stateRoot;
        this.clock = clock;
    }

    List<CheckResult> run() throws IOException {
        var existing = HostsCheck.nearest(stateRoot);
        var results = new ArrayList<CheckResult>();
        var writable = writable(existing);
        results.add(writable);
        var store = Files.getFileStore(existing);
        results.add(Thresholds.space(store.getUsableSpace()));
        results.add(Thresholds.fileSystem(store.type()));
        if (writable.verdict() != CheckStatus.FAILED) {
            results.addAll(writeChecks(existing));
        }
        return results;
    }

    private List<CheckResult> writeChecks(Path existing) {
        try {
            return List.of(
                    Thresholds.sync(FsyncLatency.measure(probe(existing))),
                    Thresholds.clock(clock.instant(), skew(existing)));
        } catch (IOException refused) {
            return List.of(
                    new CheckResult(
                            "fsync latency",
                            CheckStatus.FAILED,
                            String.valueOf(refused.getMessage()),
                            "writable",
                            Remedy.check("check the disk, or move QUORATE_HOME")));
        }
    }

    private CheckResult writable(Path existing) throws IOException {
        var limit = "writable, mode 0700";
        if (!Files.isDirectory(existing) || !Files.isWritable(existing)) {
            return new CheckResult(
                    "state directory",
                    CheckStatus.FAILED,
                    existing
                            + (Files.isDirectory(existing)
                                    ? ": not writable"
                                    : ": not a directory"),
                    limit,
                    Remedy.check("set QUORATE_HOME to a directory you own"));
        }
        if (!existing.equals(stateRoot)) {
            return CheckResult.ok("state directory", stateRoot + ": created on first use", limit);
        }
        try {
            var _ = ManagerState.open(stateRoot);
        } catch (OperatorException unusable) {
            return new CheckResult(
                    "state directory",
                    CheckStatus.FAILED,
                    unusable.problem(),
                    limit,
                    unusable.remedy());
        }
        var mode = PosixFilePermissions.toString(Files.getPosixFilePermissions(stateRoot));
        // A container cannot change the mode of its volume, and has only one user.
        return mode.equals(OWNER_ONLY) || Machine.current().container()
                ? CheckResult.ok("state directory", stateRoot.toString(), limit)
                : new CheckResult(
                        "state directory",
                        CheckStatus.WARNING,
                        stateRoot + ": " + mode,
                        limit,
                        Remedy.shell("chmod 700").with(stateRoot));
    }

    private Duration skew(Path existing) throws IOException {
        var file = probe(existing);
        try {
            Files.createFile(file);
            return Duration.between(clock.instant(), Files.getLastModifiedTime(file).toInstant());
        } finally {
            Files.deleteIfExists(file);
        }
    }

    private static Path probe(Path existing) {
        return existing.resolve(".quorate-doctor-" + UUID.randomUUID());
    }
}
