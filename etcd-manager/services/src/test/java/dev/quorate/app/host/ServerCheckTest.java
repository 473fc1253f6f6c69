package dev.quorate.app.host;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.Remedy;

import org.junit.jupiter.api.Test;

import java.util.List;

class ServerCheckTest {
    @Test
    void groupsTheHostsThatHaveTheSameFinding() {
        var report =
                new ServerCheck.Report(
                        List.of(
                                failed("h1", "ports", "2379 is in use"),
                                failed("h1", "fsync", "p99 31.5ms"),
                                failed("h2", "ports", "2380 is in use"),
                                failed("h2", "fsync", "p99 12ms"),
                                failed("h3", "ports", "2379 is in use")),
                        CheckStatus.FAILED);

        assertThat(report.grouped())
                .extracting(item -> item.host() + ": " + item.result().value())
                .containsExactly(
                        "h1, h3: 2379 is in use",
                        "h1, h2: p99 31.5ms; p99 12ms",
                        "h2: 2380 is in use");
        assertThat(report.grouped().getFirst().result().remedy().lines())
                .containsExactly("fix h1", "fix h3");
    }

    private static ServerCheck.Item failed(String host, String check, String value) {
        return new ServerCheck.Item(
                host,
                new CheckResult(check, CheckStatus.FAILED, value, "", Remedy.check("fix " + host)));
    }
}
