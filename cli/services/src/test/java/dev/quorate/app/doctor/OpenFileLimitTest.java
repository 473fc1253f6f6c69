package dev.quorate.app.doctor;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

import java.util.List;

class OpenFileLimitTest {
    @Test
    void parsesSoftOpenFileLimit() {
        var limits =
                List.of(
                        "Limit                     Soft Limit           Hard Limit           Units",
                        "Max processes             500                  500                 "
                                + " processes",
                        "Max open files            1024                 524288              "
                                + " files");

        assertThat(OpenFileLimit.in(limits)).hasValue(1024);
        assertThat(OpenFileLimit.in(List.of())).isEmpty();
        assertThat(OpenFileLimit.in(List.of("Max open files   unlimited   unlimited   files")))
                .hasValue(Long.MAX_VALUE);
    }
}
