package dev.quorate.restore.rescue;

import static org.assertj.core.api.Assertions.assertThat;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.quorate.restore.rescue.Anchors.Anchor;
import dev.quorate.restore.rescue.read.Bytes;
import dev.quorate.restore.rescue.read.TestMember;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.io.IOException;
import java.lang.foreign.Arena;
import java.nio.file.Path;
import java.util.List;

/// Tests which replayed requests count as doubtful when the database is lost.
class PlaceholdersTest {
    /// etcd rejected the create if the lost database had the key.
    @Test
    void doubtsACreateThatNoLaterRequestConfirms(@TempDir Path directory) throws IOException {
        var member = new TestMember(directory);
        member.logPut("unconditional");
        member.logCreate("created");
        member.write();

        try (var data = member.open();
                var placeholders =
                        new Placeholders(data.log(), new Anchor(data.log().lastIndex() - 1, 50))) {
            placeholders.choose(
                    new Anchors(data.log(), List.of(), Arena.ofAuto()), _ -> true, true);

            assertThat(placeholders.doubtful())
                    .containsExactly(Bytes.of("created".getBytes(UTF_8)).hash(0));
        }
    }
}
