package dev.quorate.manager.release.install;

import dev.quorate.ErrorCode;
import dev.quorate.ErrorText;
import dev.quorate.OperatorException;
import dev.quorate.Remedy;
import dev.quorate.io.FileLock;
import dev.quorate.io.Sha256;
import dev.quorate.manager.json.RecordFile;
import dev.quorate.manager.release.DigestNames;
import dev.quorate.manager.release.EtcdBinary;
import dev.quorate.manager.spec.value.EtcdVersion;

import org.jspecify.annotations.Nullable;

import java.io.IOException;
import java.nio.file.Path;
import java.time.Clock;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/// Stores the digests that binaries outside the cache had on first use, by the real path of etcd
/// and its version. The file is in the cache directory.
final class DigestPins {
    private static final int FORMAT = 1;
    private static final Duration LOCK_LIMIT = Duration.ofSeconds(30);

    private final Path cache;
    private final Path file;
    private final Clock clock;

    DigestPins(Path cache, Clock clock) {
        this.cache = cache;
        this.file = cache.resolve("pins.json");
        this.clock = clock;
    }

    record Pin(String etcd, String version, Map<String, String> sha256, String pinnedAt) {
        boolean matches(Path realPath, EtcdVersion wanted) {
            return etcd.equals(realPath.toString()) && version.equals(wanted.toString());
        }
    }

    private record PinFile(int format, List<Pin> pins) {}

    /// @throws OperatorException if the file is corrupt
    Optional<Map<EtcdBinary, Sha256>> of(Path realPath, EtcdVersion version) {
        var pinned = all().stream().filter(pin -> pin.matches(realPath, version)).findFirst();
        if (pinned.isEmpty()) {
            return Optional.empty();
        }
        try {
            var digests = DigestNames.digests(pinned.get().sha256);
            if (digests.keySet().containsAll(EtcdBinary.of(version))) {
                return Optional.of(digests);
            }
        } catch (IllegalArgumentException e) {
            throw damaged(e.getMessage(), e);
        }
        throw damaged(
                "the entry for %s does not cover all of %s"
                        .formatted(realPath, EtcdBinary.of(version)),
                null);
    }

    /// Pins digests unless digests are already pinned.
    ///
    /// @return the pinned digests
    Map<EtcdBinary, Sha256> pin(Path realPath, EtcdVersion version, Map<EtcdBinary, Sha256> digests)
            throws IOException, InterruptedException {
        try (var _ = lock()) {
            var pinned = of(realPath, version);
            if (pinned.isEmpty()) {
                write(realPath, version, digests);
            }
            return pinned.orElse(digests);
        }
    }

    /// Pins digests that the operator has approved, replacing any earlier ones.
    void renew(Path realPath, EtcdVersion version, Map<EtcdBinary, Sha256> digests)
            throws IOException, InterruptedException {
        try (var _ = lock()) {
            write(realPath, version, digests);
        }
    }

    private void write(Path realPath, EtcdVersion version, Map<EtcdBinary, Sha256> digests)
            throws IOException {
        var pins = new ArrayList<>(all());
        pins.removeIf(pin -> pin.matches(realPath, version));
        pins.add(
                new Pin(
                        realPath.toString(),
                        version.toString(),
                        DigestNames.names(digests),
                        clock.instant().toString()));
        new RecordFile<>(file, PinFile.class).write(new PinFile(FORMAT, pins));
    }

    private FileLock lock() throws IOException, InterruptedException {
        ReleaseCache.prepare(cache);
        return FileLock.acquire(cache.resolve(".pins.lock"), LOCK_LIMIT, () -> {});
    }

    private List<Pin> all() {
        try {
            return new RecordFile<>(file, PinFile.class)
                    .read()
                    .map(PinFile::pins)
                    .orElse(List.of());
        } catch (IOException e) {
            throw damaged(ErrorText.of(e), e);
        }
    }

    private OperatorException damaged(@Nullable String what, @Nullable Exception cause) {
        return ErrorCode.CHECKSUM_MISMATCH.error(
                "cannot read the pinned digests in %s: %s".formatted(file, what),
                "Nothing was started or changed.",
                Remedy.check(
                        "if you trust the installed binaries, delete that file; they are pinned"
                                + " again on next use"),
                cause);
    }
}
