package dev.quorate.backup.inspect;

import org.jspecify.annotations.Nullable;

import java.time.Duration;
import java.time.Instant;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.SequencedMap;
import java.util.function.Function;
import java.util.regex.Pattern;

/// Recognizes keys that keep coming and going, such as locks and queue items.
///
/// Keys that differ only in their numbers are a family. A key is transient if it was short-lived,
/// and its family has had several generations: one key was deleted, and another was then created
/// and deleted. A script that deletes keys which were just written removes only one generation.
final class TransientKeys {
    private static final Duration LIFETIME_MAX = Duration.ofMinutes(1);

    /// Replaces [#LIFETIME_MAX] if times are unknown.
    private static final long LIFETIME_REVISIONS_MAX = 1_000;

    private static final int GENERATIONS_MIN = 3;
    private static final int ENTRIES_MAX = 30_000;

    /// A counter, or a hexadecimal ID such as the lease in the key of an etcd lock.
    private static final Pattern NUMBER = Pattern.compile("[a-f]*+[0-9][0-9a-f]*+");

    private final SequencedMap<String, Stamp> creations = new LinkedHashMap<>();
    private final SequencedMap<String, Family> families = new LinkedHashMap<>();

    /// The first deletions of keys that may have been created just before the searched range.
    private final Map<String, Deletion> ofUnknownAge = new HashMap<>();

    private @Nullable Stamp start;

    /// The position of a change, without its key, which can have a megabyte.
    private record Stamp(long revision, Instant time, boolean exact) {
        Stamp(KeyEvent change) {
            this(change.revision(), change.notAfter(), change.hasExactTime());
        }

        boolean isShortlyBefore(Stamp later) {
            if (exact && later.exact) {
                return !time.plus(LIFETIME_MAX).isBefore(later.time);
            }
            return later.revision - revision <= LIFETIME_REVISIONS_MAX;
        }
    }

    private static final class Family {
        private Stamp lastDeletion;
        private long generationEnd;
        private long generations = 1;

        Family(Stamp deletion) {
            lastDeletion = deletion;
            generationEnd = deletion.revision();
        }
    }

    /// A deletion whose key later changes may still show to be transient.
    static final class Deletion {
        private final KeyEvent event;
        private final Family family;
        private boolean shortLived;

        private Deletion(KeyEvent event, Family family, boolean shortLived) {
            this.event = event;
            this.family = family;
            this.shortLived = shortLived;
        }

        KeyEvent event() {
            return event;
        }

        boolean isTransient() {
            return shortLived && family.generations >= GENERATIONS_MIN;
        }

        /// Returns whether enough time has passed for [#isTransient] to know the key's successors.
        boolean isSettledAt(KeyEvent later) {
            return !new Stamp(event).isShortlyBefore(new Stamp(later));
        }
    }

    void put(KeyEvent put) {
        Stamp now = advanceTo(put);
        if (put.kind() == KeyEvent.Kind.CREATED) {
            String key = DeletionCounts.path(put.key());
            creations.putLast(key, now);
            // A lock returns under its name. A key that a script has deleted does not.
            Deletion earlier = ofUnknownAge.remove(key);
            if (earlier != null) {
                earlier.shortLived = true;
            }
        }
    }

    Deletion deleted(KeyEvent deletion) {
        Stamp now = advanceTo(deletion);
        String key = DeletionCounts.path(deletion.key());
        Stamp created = creations.remove(key);
        String name = NUMBER.matcher(key).replaceAll("0");
        Family family = families.computeIfAbsent(name, _ -> new Family(now));
        families.putLast(name, family);
        family.lastDeletion = now;
        if (created != null && created.revision() > family.generationEnd) {
            family.generations++;
            family.generationEnd = now.revision();
        }
        var result = new Deletion(deletion, family, created != null);
        if (created == null
                && start != null
                && start.isShortlyBefore(now)
                && ofUnknownAge.size() < ENTRIES_MAX) {
            ofUnknownAge.put(key, result);
        }
        return result;
    }

    private Stamp advanceTo(KeyEvent change) {
        var now = new Stamp(change);
        if (start == null) {
            start = now;
        }
        expire(creations, created -> created, now);
        expire(families, family -> family.lastDeletion, now);
        return now;
    }

    private static <T> void expire(
            SequencedMap<String, T> oldestFirst, Function<T, Stamp> stamp, Stamp now) {
        while (!oldestFirst.isEmpty()
                && (oldestFirst.size() > ENTRIES_MAX
                        || !stamp.apply(oldestFirst.firstEntry().getValue())
                                .isShortlyBefore(now))) {
            oldestFirst.pollFirstEntry();
        }
    }
}
