package dev.quorate.manager.host.local;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import dev.quorate.manager.host.MemberRecord;

import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;

/// A full disk prevents quarantining, so it must be reported as read-only instead of blocking
/// operations.
class FullDiskTest {
    @TempDir private Path scratch;
    private FakeMember member;

    @BeforeEach
    void mount() throws Exception {
        assumeTrue(
                succeeds("mount", "-t", "tmpfs", "-o", "size=1m", "tmpfs", scratch.toString()),
                "requires permission to mount a file system");
        member = new FakeMember(scratch);
        Files.createDirectories(member.paths.member());
        member.local.writeRecord(member.host, FakeMember.memberRecord(MemberRecord.State.JOINED));
    }

    @AfterEach
    void unmount() throws Exception {
        if (member != null) {
            member.close();
            assertThat(succeeds("umount", scratch.toString())).isTrue();
        }
    }

    @Test
    void reportsFullDiskAsReadOnly() throws Exception {
        assertThat(member.local.inspect(member.host).readOnly()).isFalse();
        var filler = scratch.resolve("filler");
        fill(filler);

        assertThat(member.local.inspect(member.host).readOnly()).isTrue();

        Files.delete(filler);
        assertThat(member.local.inspect(member.host).readOnly()).isFalse();
    }

    private static void fill(Path filler) throws IOException, InterruptedException {
        assertThat(succeeds("dd", "if=/dev/zero", "of=" + filler, "bs=4k")).isFalse();
    }

    private static boolean succeeds(String... command) throws IOException, InterruptedException {
        return new ProcessBuilder(command)
                        .redirectErrorStream(true)
                        .redirectOutput(ProcessBuilder.Redirect.DISCARD)
                        .start()
                        .waitFor()
                == 0;
    }
}
