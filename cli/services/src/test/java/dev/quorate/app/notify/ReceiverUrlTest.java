package dev.quorate.app.notify;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import org.junit.jupiter.api.Test;

class ReceiverUrlTest {
    @Test
    void acceptsAnUnderscoreInTheHostName() {
        assertThat(ReceiverUrl.parse("http://alert_manager:9093/secret").toString())
                .contains("alert_manager:9093")
                .doesNotContain("secret");
    }

    @Test
    void refusesALoginThatItWouldNotSend() {
        assertThatIllegalArgumentException()
                .isThrownBy(() -> ReceiverUrl.parse("http://ops:secret@alert_manager:9093"))
                .withMessageNotContaining("secret");
    }
}
