package dev.quorate.cli.option;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.restore.plan.RestoreTarget;

import org.junit.jupiter.api.Test;

import picocli.CommandLine;

import java.time.Instant;
import java.util.List;
import java.util.Optional;

/// Tests parsing restore targets.
class TargetOptionsTest {
    private static RestoreTarget target(String... arguments) {
        return target(Optional.empty(), Instant.EPOCH, arguments);
    }

    private static RestoreTarget target(
            Optional<String> deletedBefore, Instant now, String... arguments) {
        var options = new TargetOptions();
        var line = new CommandLine(options);
        line.parseArgs(arguments);

        return options.target(deletedBefore, now, line);
    }

    @Test
    void parsesEscapedBytesInKey() {
        var target = target("--before-delete", "odd\\x01key\\\\");

        assertThat(((RestoreTarget.BeforeDelete) target).key())
                .containsExactly('o', 'd', 'd', 1, 'k', 'e', 'y', '\\');
        assertThat(target.requested()).isEqualTo("odd\\x01key\\\\");
    }

    /// An interrupted restore must recognize the same command at any later time.
    @Test
    void requestedTextDoesNotDependOnCurrentTime() {
        for (var now : List.of(Instant.EPOCH, Instant.EPOCH.plusSeconds(60))) {
            assertThat(target(Optional.of("now-1h"), now, "--before-delete", "key").requested())
                    .isEqualTo("key, deleted before now-1h");
            assertThat(target(Optional.empty(), now, "--to-time", "now-1h").requested())
                    .isEqualTo("now-1h");
        }
    }
}
