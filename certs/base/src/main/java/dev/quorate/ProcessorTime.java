package dev.quorate;

import java.time.Duration;

/// Tells whether this process gets enough processor time to trust its own timeouts.
@FunctionalInterface
public interface ProcessorTime {
    ProcessorTime SYSTEM = new Measured(MonotonicClock.SYSTEM);

    /// Takes up to a second, so call it only after a timeout.
    boolean starved();

    /// Measures the share that a busy thread gets. Unlike the load average, that reflects CPU
    /// limits, priorities and the time that a hypervisor takes away.
    final class Measured implements ProcessorTime {
        private static final Duration WINDOW = Duration.ofSeconds(1);

        /// A tenth of the window. With 6.5% of a processor, a status misses the deadline of a
        /// healthy member.
        private static final Duration NEEDED = Duration.ofMillis(100);

        /// A longer time between two readings of the clock means that the thread did not run.
        private static final long STEP_NANOS_MAX = 200_000;

        /// A daemon asks for each of its clusters.
        private static final Duration REUSED_FOR = Duration.ofSeconds(5);

        private final MonotonicClock clock;
        private Deadline due = Deadline.EXPIRED;
        private boolean starved;

        Measured(MonotonicClock clock) {
            this.clock = clock;
        }

        @Override
        public synchronized boolean starved() {
            if (due.expired()) {
                starved = !getsNeededTime();
                due = Deadline.after(REUSED_FOR, clock);
            }
            return starved;
        }

        private boolean getsNeededTime() {
            long last = clock.nanos();
            long end = last + WINDOW.toNanos();
            long needed = NEEDED.toNanos();
            while (needed > 0 && last - end < 0) {
                long now = clock.nanos();
                if (now - last <= STEP_NANOS_MAX) {
                    needed -= now - last;
                }
                last = now;
            }
            return needed <= 0;
        }
    }
}
