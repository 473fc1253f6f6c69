package dev.quorate.backup.kubernetes;

import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

import dev.quorate.ErrorCode;
import dev.quorate.OperatorException;
import dev.quorate.Remedy;

import org.junit.jupiter.api.Test;

import java.util.List;

class ObjectGuardTest {
    @Test
    void reportsErrorsWithoutTheirMessages() {
        for (var error :
                List.of(new StackOverflowError("secret"), new OutOfMemoryError("secret"))) {
            assertThatExceptionOfType(UnreadableValueException.class)
                    .isThrownBy(() ->
                            ObjectGuard.call(() -> {
                                throw error;
                            }))
                    .withMessageNotContaining("secret");
        }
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
