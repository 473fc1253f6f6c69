package dev.quorate.backup.catalog;

import com.google.common.collect.Range;
import com.google.common.collect.RangeSet;
import com.google.common.collect.TreeRangeSet;

import dev.quorate.OperatorException;
import dev.quorate.Remedy;
import dev.quorate.Text;
import dev.quorate.backup.format.BackupId;
import dev.quorate.backup.format.LineageId;
import dev.quorate.backup.format.RevisionRange;
import dev.quorate.backup.format.UnreadableException;
import dev.quorate.backup.store.ObjectKey;

import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Pattern;

/// The objects that a scan has listed, but that the store did not return. They are neither corrupt
/// nor missing, and only their names are known.
///
/// @param keys the names of the first 10,000
/// @param example the failure of one object; of one in cold storage only if all are
public record UnreadObjects(
        long count, Set<ObjectKey> keys, Optional<UnreadableException> example) {
    public static final UnreadObjects NONE = new UnreadObjects(0, Set.of(), Optional.empty());

    /// Anyone who can write to the store can add unreadable objects.
    private static final int KEYS_MAX = 10_000;

    /// Matches the name of a segment or a gap record. Revisions have 20 digits, of which 18 fit a
    /// `long`.
    private static final Pattern REVISIONS =
            Pattern.compile("[^/]+/(?:log|gaps)/([^/]+)/00(\\d{18})-00(\\d{18})[^/]*");

    private static final Pattern MANIFEST =
            Pattern.compile("[^/]+/snapshots/[^/]+/([^/]+)/manifest\\.json");

    /// Collects the objects during a scan. It is thread-safe.
    public static final class Collector {
        private final Set<ObjectKey> keys = new HashSet<>();
        private long unnamed;
        private Optional<UnreadableException> example = Optional.empty();

        public void add(UnreadableException failure) {
            add(failure.key(), failure);
        }

        private synchronized void add(ObjectKey key, UnreadableException failure) {
            if (keys.size() < KEYS_MAX) {
                keys.add(key);
            } else if (!keys.contains(key)) {
                unnamed++;
            }
            if (example.isEmpty() || (example.get().cold() && !failure.cold())) {
                example = Optional.of(failure);
            }
        }

        public synchronized void addAll(UnreadObjects others) {
            for (var key : others.keys) {
                add(key, others.example.orElseThrow());
            }
            unnamed += others.count - others.keys.size();
        }

        public synchronized UnreadObjects result() {
            return new UnreadObjects(keys.size() + unnamed, Set.copyOf(keys), example);
        }
    }

    public boolean any() {
        return count > 0;
    }

    public boolean allCold() {
        return example.filter(UnreadableException::cold).isPresent();
    }

    public UnreadObjects and(UnreadObjects others) {
        var all = new Collector();
        all.addAll(this);
        all.addAll(others);
        return all.result();
    }

    /// Returns the backups whose manifests were not read.
    public Set<BackupId> backups() {
        var backups = new HashSet<BackupId>();
        for (var key : keys) {
            var name = MANIFEST.matcher(key.text());
            if (name.matches()) {
                BackupId.ofFolder(name.group(1)).ifPresent(backups::add);
            }
        }
        return backups;
    }

    /// Returns the revisions in the names of a lineage's unread segments and gap records, in order.
    public List<RevisionRange> revisions(LineageId lineage) {
        RangeSet<Long> all = TreeRangeSet.create();
        for (var key : keys) {
            var name = REVISIONS.matcher(key.text());
            if (name.matches() && name.group(1).equals(lineage.text())) {
                long first = Long.parseLong(name.group(2));
                long last = Long.parseLong(name.group(3));
                all.add(Range.closedOpen(first, Math.max(first, last + 1)));
            }
        }
        return all.asRanges().stream()
                .map(range ->
                        new RevisionRange(
                                lineage, range.lowerEndpoint(), range.upperEndpoint() - 1))
                .toList();
    }

    /// Returns whether the name of an unread segment or gap record has a revision.
    public boolean hasRevision(LineageId lineage, long revision) {
        return revisions(lineage).stream().anyMatch(range -> range.contains(revision));
    }

    /// Describes the objects as a clause. There must be at least one.
    public String text() {
        var first = example.orElseThrow().problem();
        if (count == 1) {
            return first;
        }
        return "%s; %s %s"
                .formatted(
                        first,
                        Text.count(count - 1, "more object is", "more objects are"),
                        allCold() ? "in cold storage" : "unreadable");
    }

    public Remedy remedy() {
        return example.orElseThrow().remedy();
    }

    /// Returns the error of an operation that may need these objects. There must be at least one.
    ///
    /// @param result what has failed, such as `cannot prune`
    public OperatorException error(String result) {
        return example.orElseThrow()
                .withProblem(result + ": " + text())
                .withUnchanged(
                        "Nothing was changed. An unreadable object is not known to be damaged.");
    }

    /// Fails if any object was not read. Call this before concluding that something is not in the
    /// store.
    ///
    /// @throws OperatorException the [#error], if any object was not read
    public void requireNone(String result) {
        if (any()) {
            throw error(result);
        }
    }
}
