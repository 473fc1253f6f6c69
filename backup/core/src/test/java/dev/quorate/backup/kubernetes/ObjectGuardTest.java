package dev.quorate.backup.kubernetes;

import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

import dev.quorate.ErrorCode;
import dev.quorate.OperatorException;
import dev.quorate.Remedy;

import org.junit.jupiter.api.Test;

class ObjectGuardTest {
    @Test
    void reportsErrorsWithoutTheirMessages() {
        assertThatExceptionOfType(UnreadableValueException.class)
                .isThrownBy(() ->
                        ObjectGuard.call(() -> {
                            throw new StackOverflowError("secret");
                        }))
                .withMessageNotContaining("secret");
    }

    @Test
    void doesNotBlameAnObjectForAFullHeap() {
        assertThatExceptionOfType(OutOfMemoryError.class)
                .isThrownBy(() ->
                        ObjectGuard.call(() -> {
                            throw new OutOfMemoryError("Java heap space");
                        }));
    }

    @Test
    void doesNotBlameAnObjectForAnOutage() {
        var outage =
                ErrorCode.KUBE_API_UNAVAILABLE.error("connection refused", Remedy.check("retry"));

        assertThatExceptionOfType(OperatorException.class)
                .isThrownBy(() ->
                        ObjectGuard.call(() -> {
                            throw outage;
                        }))
                .isSameAs(outage);
    }
}
