package dev.quorate.manager.simulation;

import java.time.Duration;
import java.util.SplittableRandom;
import java.util.function.IntConsumer;

/// A link that alternates between up and down every few seconds.
final class LossyLink {
    private static final int TURN_MILLIS_MAX = 6_000;

    private final World world;
    private final SplittableRandom random;
    private final IntConsumer cut;
    private boolean open = true;
    private boolean restored;

    /// @param seed determines the intervals
    /// @param cut called with 1 to add a cut and with -1 to remove it
    LossyLink(World world, long seed, IntConsumer cut) {
        this.world = world;
        this.random = new SplittableRandom(seed);
        this.cut = cut;
    }

    void toggle() {
        if (!restored) {
            cut.accept(open ? 1 : -1);
            open = !open;
            world.markActive();
            world.timeline()
                    .after(Duration.ofMillis(1 + random.nextInt(TURN_MILLIS_MAX)), this::toggle);
        }
    }

    void restore() {
        restored = true;
        if (!open) {
            cut.accept(-1);
        }
    }
}
