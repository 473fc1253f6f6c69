package dev.quorate.manager.spec;

import static org.assertj.core.api.Assertions.assertThat;

import com.sun.management.ThreadMXBean;

import java.lang.management.ManagementFactory;
import java.time.Duration;
import java.util.function.Supplier;

/// What a call costs this thread. Unlike the time on the clock, it does not depend on what else the
/// machine does. Only the memory is bounded: how fast a processor is differs from one to the next.
public record Effort(Duration processorTime, long allocatedBytes) {
    private static final ThreadMXBean THREADS = (ThreadMXBean) ManagementFactory.getThreadMXBean();
    private static final long ALLOCATED_BYTES_MAX = 256L << 20;

    /// Nearly all calls take less, and hundreds of lines would hide the others.
    private static final Duration TOLD_FROM = Duration.ofMillis(100);

    public static <T> T small(Supplier<T> call) {
        var id = Thread.currentThread().threadId();
        var timeBefore = THREADS.getCurrentThreadCpuTime();
        var bytesBefore = THREADS.getThreadAllocatedBytes(id);

        var result = call.get();

        var effort =
                new Effort(
                        Duration.ofNanos(THREADS.getCurrentThreadCpuTime() - timeBefore),
                        THREADS.getThreadAllocatedBytes(id) - bytesBefore);
        if (effort.processorTime().compareTo(TOLD_FROM) >= 0) {
            System.out.printf(
                    "a specification took %d ms of processor time%n",
                    effort.processorTime().toMillis());
        }
        assertThat(effort.allocatedBytes()).isLessThan(ALLOCATED_BYTES_MAX);
        return result;
    }
}
