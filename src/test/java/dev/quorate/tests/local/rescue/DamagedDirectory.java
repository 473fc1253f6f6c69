package dev.quorate.tests.local.rescue;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.manager.etcd.proto.KeyValue;
import dev.quorate.tests.support.EtcdTestBinaries;
import dev.quorate.tests.support.PlainMember;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.regex.MatchResult;
import java.util.stream.Collectors;

/// A copy of a data directory of a [KilledCluster], with the damage that was applied to it.
record DamagedDirectory(KilledCluster cluster, Path path, List<Damage> damage) {
    static DamagedDirectory of(KilledCluster cluster, Path parent, Damage... kinds)
            throws IOException {
        var directory = of(cluster, 0, parent, new Random(1), List.of(kinds));
        assertThat(directory.damage()).containsExactly(kinds);
        return directory;
    }

    /// Copies the directory of a member, counted from 0, and skips the kinds that cannot apply.
    static DamagedDirectory of(
            KilledCluster cluster, int member, Path parent, Random random, List<Damage> kinds)
            throws IOException {
        var path =
                cluster.copy(member, Files.createTempDirectory(parent, "member").resolve("data"));
        var applied = new ArrayList<Damage>();
        for (var kind : kinds) {
            if (kind.apply(path, random)) {
                applied.add(kind);
            }
        }
        Files.delete(path.resolve("earlier.db"));
        return new DamagedDirectory(cluster, path, applied);
    }

    /// Starts etcd on the directory. Returns its output if it exits, and kills it if it serves.
    Optional<String> failedStart() throws IOException {
        try {
            PlainMember.create(EtcdTestBinaries.of(cluster.version()), path.resolveSibling(""))
                    .close();
            return Optional.empty();
        } catch (IllegalStateException exited) {
            return Optional.of(exited.toString());
        }
    }

    /// Returns the true keys that are on a surviving page, or were written after a revision.
    List<String> keysOnPagesOrAfter(long revision) throws IOException {
        var surviving = new DatabasePages(new MemberFiles(path).database()).survivingRevisions();
        return cluster.truth().keys().values().stream()
                .filter(pair ->
                        pair.getModRevision() > revision
                                || surviving.contains(pair.getModRevision()))
                .map(pair -> pair.getKey().toStringUtf8())
                .toList();
    }

    /// Returns the revision of the first put whose value is in the oldest log file.
    long firstLoggedRevision() throws IOException {
        var log =
                Files.readString(
                        new MemberFiles(path).logs().getFirst(), StandardCharsets.ISO_8859_1);
        var stamps =
                LoadWriter.STAMP
                        .matcher(log)
                        .results()
                        .map(MatchResult::group)
                        .collect(Collectors.toSet());
        return cluster.history().changes().stream()
                .filter(change ->
                        LoadWriter.STAMP
                                .matcher(change.getValue().toStringUtf8())
                                .results()
                                .anyMatch(stamp -> stamps.contains(stamp.group())))
                .findFirst()
                .orElseThrow()
                .getModRevision();
    }

    /// Returns the revision of the first create in the log that a guarded update follows. Such a
    /// pair ties a revision to a log index without any database.
    long earliestAnchor() throws IOException {
        var first = firstLoggedRevision();
        return cluster.history().changes().stream()
                .filter(change -> change.getVersion() == 2)
                .mapToLong(KeyValue::getCreateRevision)
                .filter(created -> created >= first)
                .min()
                .orElseThrow();
    }

    @Override
    public String toString() {
        return "%s on etcd %s with %s in %s"
                .formatted(cluster.workload(), cluster.version(), damage, path);
    }
}
