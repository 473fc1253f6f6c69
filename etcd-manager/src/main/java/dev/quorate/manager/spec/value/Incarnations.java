package dev.quorate.manager.spec.value;

import java.time.Instant;
import java.util.Comparator;
import java.util.regex.Pattern;

/// Orders the incarnations of one cluster, so that the hosts alone show which is the current one.
///
/// A created cluster has the incarnation `NAME-RANDOM`. Each replacement of its data has
/// `NAME-gGENERATION-RANDOM`. The generation is the time in epoch seconds, because a counter would
/// repeat after the manager's state was rolled back.
public final class Incarnations {
    /// Sorts incarnations from oldest to newest.
    public static final Comparator<String> ORDER =
            Comparator.comparingLong(Incarnations::generation)
                    .thenComparing(Comparator.naturalOrder());

    private static final Pattern GENERATION = Pattern.compile(".*-g([0-9]{10,11})-[0-9a-f]+");
    private static final long FIRST_GENERATION = 1_000_000_000;

    private Incarnations() {}

    /// Returns an incarnation that is newer than `latest`, even if the clock was set back.
    ///
    /// @param random a new incarnation of the form `NAME-RANDOM`
    public static String after(String latest, String random, Instant now) {
        long generation =
                Math.max(Math.max(generation(latest) + 1, FIRST_GENERATION), now.getEpochSecond());
        int end = random.lastIndexOf('-');
        return random.substring(0, end) + "-g" + generation + random.substring(end);
    }

    /// Returns when an incarnation replaced its predecessor, or the epoch if it has none.
    public static Instant began(String incarnation) {
        return Instant.ofEpochSecond(generation(incarnation));
    }

    /// Returns whether an incarnation is a replacement that began at or after a time.
    public static boolean since(String incarnation, Instant time) {
        return generation(incarnation) >= Math.max(1, time.getEpochSecond());
    }

    private static long generation(String incarnation) {
        var match = GENERATION.matcher(incarnation);
        return match.matches() ? Long.parseLong(match.group(1)) : 0;
    }
}
