package dev.quorate.http;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

import java.time.Duration;

class RetryAfterTest {
    private final RetryAfter retries = new RetryAfter(Duration.ofSeconds(30));

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            textBlock =
                    """
                    429 | 0                             | true
                    503 | Sun, 06 Nov 1994 08:49:37 GMT | true
                    429 | 31                            | false
                    429 | Fri, 31 Dec 2100 23:59:59 GMT | false
                    429 | soon                          | false
                    503 |                               | false
                    # The request may have had its effect.
                    504 | 0                             | false
                    """)
    void repeatsOnlyIfAskedToAndWithinTheLimit(int status, String header, boolean repeats)
            throws Exception {
        assertThat(retries.await(status, header)).isEqualTo(repeats);
    }

    @Test
    void givesUpAfterTenRetries() throws Exception {
        int count = 0;
        while (retries.await(429, "0")) {
            count++;
        }

        assertThat(count).isEqualTo(10);
    }
}
