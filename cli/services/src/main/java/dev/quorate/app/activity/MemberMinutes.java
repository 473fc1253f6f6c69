package dev.quorate.app.activity;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.quorate.app.status.model.MemberFigures;
import dev.quorate.manager.state.directory.StoredClusterState;

import java.io.IOException;
import java.net.URLDecoder;
import java.net.URLEncoder;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.time.Instant;
import java.util.Collection;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/// The figures of each member and minute, in one [MinuteRing] of at most 1.7 MiB per member. The
/// files are named after the members, because a restore changes their IDs.
record MemberMinutes(Path directory) {
    private static final int SLOT_BYTES = 40;
    private static final String PREFIX = "member-";

    /// @param number minutes since the epoch
    record Row(long number, MemberFigures figures) {}

    static MemberMinutes of(StoredClusterState state) {
        return new MemberMinutes(MinuteFile.directory(state));
    }

    void write(String member, long minute, MemberFigures figures) throws IOException {
        ring(member)
                .write(
                        minute,
                        slot -> {
                            slot.putLong(minute);
                            Stream.of(
                                            figures.syncSeconds(),
                                            figures.commitSeconds(),
                                            figures.nearestPeerSeconds(),
                                            figures.farthestPeerSeconds(),
                                            figures.elections(),
                                            figures.failedProposals())
                                    .forEach(value ->
                                            slot.putFloat(value.orElse(Double.NaN).floatValue()));
                        });
    }

    List<Row> read(String member, long first, long last) throws IOException {
        return ring(member).read(first, last, MemberMinutes::decode, Row::number);
    }

    /// Returns the sorted names of current and former members.
    List<String> members() throws IOException {
        try (Stream<Path> files = Files.list(directory)) {
            return files.map(file -> file.getFileName().toString())
                    .filter(name -> name.startsWith(PREFIX))
                    .map(name -> URLDecoder.decode(name.substring(PREFIX.length()), UTF_8))
                    .sorted()
                    .toList();
        } catch (NoSuchFileException _) {
            return List.of();
        }
    }

    /// Deletes the files of former members once all their minutes have expired.
    void prune(Collection<String> current, Instant now) throws IOException {
        for (String member : members()) {
            Path file = ring(member).path();
            if (!current.contains(member)
                    && Files.getLastModifiedTime(file)
                            .toInstant()
                            .plus(MinuteRing.RETENTION)
                            .isBefore(now)) {
                Files.delete(file);
            }
        }
    }

    private MinuteRing ring(String member) {
        return new MinuteRing(
                directory.resolve(PREFIX + URLEncoder.encode(member, UTF_8)), SLOT_BYTES);
    }

    private static Row decode(ByteBuffer slot) {
        return new Row(
                slot.getLong(),
                new MemberFigures(
                        next(slot), next(slot), next(slot), next(slot), next(slot), next(slot)));
    }

    private static Optional<Double> next(ByteBuffer slot) {
        double value = slot.getFloat();
        return Double.isNaN(value) ? Optional.empty() : Optional.of(value);
    }
}
