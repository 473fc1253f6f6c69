package dev.quorate.manager.claim.model;

import java.util.Comparator;
import java.util.random.RandomGenerator;

/// Says which manager is in charge of a cluster. Only an operator raises it, by a recovery or a
/// takeover.
///
/// @param id 6 random hexadecimal digits, which order two claims with the same number
/// @param machine the host name of the manager, shortened to 24 characters; only for messages
public record Claim(long number, String id, String machine) implements Comparable<Claim> {
    /// The claim of the manager that has created or adopted the cluster.
    public static final Claim FIRST = new Claim(0, "000000", "");

    private static final int MACHINE_LENGTH_MAX = 24;

    public Claim {
        if (number < 0 || !FencingToken.isId(id) || !machine.equals(shortened(machine))) {
            throw new IllegalArgumentException("not a valid claim");
        }
    }

    /// Returns the claim that replaces this one.
    public Claim next(RandomGenerator random, String newMachine) {
        return new Claim(
                number + 1, "%06x".formatted(random.nextInt(1 << 24)), shortened(newMachine));
    }

    private static String shortened(String name) {
        return name.substring(0, Math.min(name.length(), MACHINE_LENGTH_MAX))
                .replaceAll("[^\\w.-]", "_");
    }

    public boolean replaces(Claim other) {
        return compareTo(other) > 0;
    }

    @Override
    public int compareTo(Claim other) {
        return Comparator.comparingLong(Claim::number)
                .thenComparing(Claim::id)
                .compare(this, other);
    }
}
