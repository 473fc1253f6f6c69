package dev.quorate.app;

import dev.quorate.ErrorCode;
import dev.quorate.OperatorException;
import dev.quorate.Remedy;

/// Recognizes and reports that the Java heap has run out.
public final class FullHeap {
    public static final String VARIABLE = "QUORATE_JAVA_OPTS";

    /// A chain of causes can be circular.
    private static final int CAUSES_MAX = 32;

    private FullHeap() {}

    /// Returns whether a full heap is the problem or one of its causes. The JVM also throws
    /// `OutOfMemoryError` for threads and native memory, where a larger heap would not help.
    public static boolean caused(Throwable problem) {
        Throwable cause = problem;
        for (int i = 0; cause != null && i < CAUSES_MAX; i++) {
            String message = String.valueOf(cause.getMessage());
            if (cause instanceof OutOfMemoryError
                    && (message.startsWith("Java heap space")
                            || message.startsWith("GC overhead"))) {
                return true;
            }
            cause = cause.getCause();
        }
        return false;
    }

    /// Returns the JVM option for about four times the present heap.
    public static String largerHeap() {
        return "-Xmx" + Math.ceilDiv(Runtime.getRuntime().maxMemory(), 1L << 28) + "g";
    }

    static OperatorException error(String unchanged, Throwable problem) {
        return ErrorCode.OUT_OF_MEMORY.error(
                "out of memory: the Java heap is full",
                unchanged,
                Remedy.check("set %s=%s".formatted(VARIABLE, largerHeap())).then(Remedy.RETRY),
                problem);
    }
}
