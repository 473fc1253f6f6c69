package dev.quorate.backup.history;

import dev.quorate.backup.format.Agreement;
import dev.quorate.backup.format.LineageId;
import dev.quorate.backup.log.ChangeLog;
import dev.quorate.backup.log.LogCatalog.Entry;
import dev.quorate.manager.host.local.ScratchDirectory;

import java.io.IOException;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;

/// Finds forks that no daemon has recorded, because they are recent or both daemons are lost. It
/// downloads segments only where one chain ends beside another. Two managers of one cluster leave
/// such ends too, but with the same content.
public record UnrecordedForks(ChangeLog log, Scratch scratch) {
    /// Creates the directory for downloaded segments, which most searches do not need.
    @FunctionalInterface
    public interface Scratch {
        ScratchDirectory create() throws IOException;
    }

    /// Returns the sides of a lineage by the IDs of their writers, or nothing if it has one
    /// history.
    Map<String, LineagePart> sides(LineageId lineage, StoredHistory history) throws IOException {
        var catalog = history.log();
        var ends =
                catalog.ends(lineage).stream()
                        .filter(end -> !history.refuted(RecordedState.of(end.segment())))
                        .sorted(Comparator.comparingLong(Entry::last))
                        .toList();
        var sides = new LinkedHashMap<String, LineagePart>();
        for (int i = 0; i < ends.size(); i++) {
            var end = ends.get(i);
            var longer = catalog.leadingTo(ends.subList(i + 1, ends.size()));
            if (differs(end, longer)) {
                var chain = catalog.leadingTo(List.of(end));
                var common = Set.copyOf(longer);
                long shared =
                        chain.stream()
                                .filter(common::contains)
                                .mapToLong(Entry::last)
                                .max()
                                .orElse(chain.getFirst().first() - 1);
                var writer = end.segment().keyspace().writer();
                add(
                        sides,
                        end,
                        LineagePart.leadingTo(
                                lineage,
                                List.of(end),
                                shared,
                                snapshot -> snapshot.keyspace().writer().equals(writer),
                                history));
            }
        }
        if (!sides.isEmpty()) {
            LineagePart.remainder(lineage, List.copyOf(sides.values()), history)
                    .ifPresent(part -> add(sides, ends.getLast(), part));
        }
        return sides;
    }

    /// Adds a side under its writer's ID, with a suffix if that ID is taken. A machine that is
    /// cloned with its memory keeps the ID of its process.
    private static void add(Map<String, LineagePart> sides, Entry end, LineagePart part) {
        var id = end.segment().keyspace().writer().id();
        sides.put(sides.containsKey(id) ? id + "-" + sides.size() : id, part);
    }

    /// Returns whether other segments have the last revision of a chain, and none agrees with it.
    private boolean differs(Entry end, List<Entry> others) throws IOException {
        var differs = false;
        for (var other : others) {
            if (other.first() <= end.last() && end.last() <= other.last()) {
                var agreement = compare(end, other);
                if (agreement == Agreement.EQUAL) {
                    return false;
                }
                differs |= agreement == Agreement.DIFFERENT;
            }
        }
        return differs;
    }

    private Agreement compare(Entry end, Entry other) throws IOException {
        if (end.last() == other.last()) {
            return end.segment().keyspace().after().compare(other.segment().keyspace().after());
        }
        var directory = scratch.create();
        return Agreement.of(
                log.digestAt(end, end.last(), directory),
                log.digestAt(other, end.last(), directory));
    }
}
