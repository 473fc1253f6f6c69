package dev.quorate.manager.spec;

import static org.assertj.core.api.Assertions.assertThat;

import com.sun.management.ThreadMXBean;

import java.lang.management.ManagementFactory;
import java.time.Duration;
import java.util.function.Supplier;

/// Measures the CPU time and allocations of a call on this thread, which do not depend on machine
/// load. Only allocations are bounded, because CPU speed varies between machines.
public record ResourceUsage(Duration processorTime, long allocatedBytes) {
    private static final ThreadMXBean THREADS = (ThreadMXBean) ManagementFactory.getThreadMXBean();
    private static final long ALLOCATED_BYTES_MAX = 256L << 20;

    /// Only slower calls are logged, to keep the output short.
    private static final Duration LOG_THRESHOLD = Duration.ofMillis(100);

    public static <T> T withBoundedMemory(Supplier<T> call) {
        var id = Thread.currentThread().threadId();
        var timeBefore = THREADS.getCurrentThreadCpuTime();
        var bytesBefore = THREADS.getThreadAllocatedBytes(id);

        var result = call.get();

        var effort =
                new ResourceUsage(
                        Duration.ofNanos(THREADS.getCurrentThreadCpuTime() - timeBefore),
                        THREADS.getThreadAllocatedBytes(id) - bytesBefore);
        if (effort.processorTime().compareTo(LOG_THRESHOLD) >= 0) {
            System.out.printf(
                    "reading a spec took %d ms of CPU time%n", effort.processorTime().toMillis());
        }
        assertThat(effort.allocatedBytes()).isLessThan(ALLOCATED_BYTES_MAX);
        return result;
    }
}
