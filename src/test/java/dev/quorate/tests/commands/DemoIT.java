package dev.quorate.tests.commands;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.tests.fixture.Quorate;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

import java.util.regex.Pattern;

/// Runs `quorate demo` from start to finish.
@Tag("full")
class DemoIT {
    @RegisterExtension private final Quorate quorate = Quorate.forEachTest();

    @Test
    void restoresEveryAcknowledgedWriteInAtMost60Lines() throws Exception {
        var demo = quorate.run("demo").expect(0);

        var output = demo.out() + demo.err();
        assertThat(output.lines()).as(output).hasSizeLessThanOrEqualTo(60);
        assertThat(demo.out())
                .containsSubsequence(
                        "3 members are running",
                        "The daemon replaced demo-",
                        "the deletion began at revision",
                        "All 3 deleted keys are back in the running cluster",
                        "$ quorate restore run -c demo --latest");
        var written =
                Pattern.compile("stopped after (\\d{3,}) acknowledged writes").matcher(output);
        assertThat(written.find()).as(output).isTrue();
        assertThat(demo.out().lines().toList().getLast())
                .isEqualTo(
                        "All %s acknowledged writes are in the restored cluster.",
                        written.group(1));
    }
}
