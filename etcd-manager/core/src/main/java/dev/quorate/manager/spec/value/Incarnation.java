package dev.quorate.manager.spec.value;

import com.fasterxml.jackson.annotation.JsonCreator;
import com.fasterxml.jackson.annotation.JsonValue;

import java.time.Instant;
import java.util.Comparator;
import java.util.regex.Pattern;

/// Names the data that one creation, adoption or restore gave a cluster. Incarnations sort from
/// oldest to newest, so that the hosts alone show which is the current one.
///
/// A created cluster has the incarnation `NAME-RANDOM`. Each replacement of its data has
/// `NAME-gGENERATION-RANDOM`. The generation is the time in epoch seconds, because a counter would
/// repeat after the manager's state was rolled back.
public record Incarnation(@JsonValue String text) implements Comparable<Incarnation> {
    /// Stands for a host that has no data, or data of an unknown origin.
    public static final Incarnation NONE = new Incarnation("");

    private static final Comparator<Incarnation> ORDER =
            Comparator.comparingLong(Incarnation::generation).thenComparing(Incarnation::text);

    private static final Pattern GENERATION = Pattern.compile(".*-g([0-9]{10,11})-[0-9a-f]+");
    private static final long FIRST_GENERATION = 1_000_000_000;

    private static final long LAST_GENERATION = 99_999_999_999L;

    /// An election takes longer than a millisecond, so the term never catches up with the time.
    private static final long TERMS_PER_GENERATION = 1000;

    @JsonCreator(mode = JsonCreator.Mode.DELEGATING)
    public Incarnation {}

    public boolean isNone() {
        return equals(NONE);
    }

    /// Returns an incarnation that is newer than this one, even if the clock was set back.
    ///
    /// @param random a new incarnation of the form `NAME-RANDOM`
    /// @param seenTerm the highest Raft term that a member reports, or 0. The [#term] of the result
    ///   is more than 1,000 higher, because the old members may hold elections until they stop.
    public Incarnation next(Incarnation random, Instant now, long seenTerm) {
        long generation =
                Math.max(Math.max(generation() + 1, FIRST_GENERATION), now.getEpochSecond());
        long aboveTerm = seenTerm / TERMS_PER_GENERATION + 2;
        // No election reaches a higher term, and the name would be unreadable.
        if (aboveTerm < LAST_GENERATION / 2) {
            generation = Math.max(generation, aboveTerm);
        }
        int end = random.text.lastIndexOf('-');
        return new Incarnation(
                random.text.substring(0, end) + "-g" + generation + random.text.substring(end));
    }

    /// Returns the Raft term in which the members of a replacement start: its generation in
    /// milliseconds. Returns 0 for a created cluster.
    ///
    /// Patroni 4.0.6 and later ignores a member whose term is lower than one that it has seen with
    /// the same cluster ID. An old member with a higher term could also become the leader, and
    /// replace the restored data. The term depends only on the name, so a process that resumes a
    /// replacement writes the same one.
    public long term() {
        return generation() * TERMS_PER_GENERATION;
    }

    /// Returns when this incarnation replaced its predecessor, or the epoch if it has none.
    public Instant began() {
        return Instant.ofEpochSecond(generation());
    }

    /// Returns whether this is a replacement that began at or after a time.
    public boolean beganSince(Instant time) {
        return generation() >= Math.max(1, time.getEpochSecond());
    }

    public boolean isNewerThan(Incarnation other) {
        return compareTo(other) > 0;
    }

    @Override
    public int compareTo(Incarnation other) {
        return ORDER.compare(this, other);
    }

    @Override
    public String toString() {
        return text;
    }

    private long generation() {
        var match = GENERATION.matcher(text);
        return match.matches() ? Long.parseLong(match.group(1)) : 0;
    }
}
