package dev.quorate.backup.kubernetes;

import dev.quorate.ErrorText;
import dev.quorate.OperatorException;

/// Confines a failure to the Kubernetes object that caused it. Any client can write a value, so no
/// field has a reliable type or range, and one value must not end a scan.
///
/// All code that reads [DecodedObject#json] runs inside [#call]. `ArchitectureRules` enforces this.
public final class ObjectGuard {
    private ObjectGuard() {}

    /// Decodes or interprets one object.
    @FunctionalInterface
    public interface Work<T, X extends Exception> {
        T run() throws UnreadableValueException, X;
    }

    /// Returns the result of the work.
    ///
    /// @throws UnreadableValueException for any unexpected failure; the caller reports the object
    ///   and continues
    /// @throws OperatorException unchanged, because it is a deliberate refusal or an outage
    /// @throws OutOfMemoryError unchanged. [ObjectLimits] bounds an object, so other data has
    ///   filled the heap, and to skip an intact object would falsify the result.
    public static <T, X extends Exception> T call(Work<T, X> work)
            throws UnreadableValueException, X {
        try {
            return work.run();
        } catch (OperatorException deliberate) {
            throw deliberate;
        } catch (RuntimeException | StackOverflowError | AssertionError odd) {
            // The message may quote the value, which may be secret.
            throw new UnreadableValueException(
                    "the value is malformed or too complex (%s)".formatted(ErrorText.kindOf(odd)));
        }
    }
}
