package dev.quorate.manager.host.local;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.Timeout.ThreadMode;
import org.junit.jupiter.api.io.TempDir;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.InstantSource;
import java.util.Arrays;
import java.util.concurrent.atomic.AtomicBoolean;

/// Simulates a hanging disk with a named pipe that has no writer.
@Timeout(value = 60, threadMode = ThreadMode.SEPARATE_THREAD)
class HangingDiskTest {
    private static final Duration MOMENT = Duration.ofMillis(200);
    private static final Duration LONG = Duration.ofSeconds(30);

    @TempDir Path scratch;
    FakeMember member;

    @BeforeEach
    void hang() throws Exception {
        member = new FakeMember(scratch);
        Files.createDirectories(member.paths.parent());
        var pipe = new ProcessBuilder("mkfifo", member.paths.log().toString()).start();
        assertThat(pipe.waitFor()).isZero();
    }

    @AfterEach
    void stop() throws IOException {
        member.close();
    }

    @Test
    void startsOnlyOneInspectionAndDoesNotBlockCallers() throws Exception {
        assertThat(member.local.inspect(member.host, MOMENT)).isEmpty();
        var waiting = blockedThreads();

        var again = new LocalHost(member.stateDirectory, InstantSource.system());
        assertThat(again.inspect(member.host, LONG)).as("returns without waiting again").isEmpty();
        assertThat(blockedThreads()).isEqualTo(waiting).isPositive();

        answer();
        while (member.local.inspect(member.host, LONG).isEmpty()) {
            Thread.onSpinWait();
        }
    }

    @Test
    void inspectionThatIsOnlySlowIsNoEvidenceAgainstTheDisk() throws Exception {
        Path dataDir = scratch.resolve("busy");
        var done = new AtomicBoolean();
        try {
            assertThat(
                            TimedInspection.within(
                                    MOMENT,
                                    dataDir,
                                    () -> {
                                        while (!done.get()) {
                                            var _ = Files.exists(scratch);
                                        }
                                        throw new IOException("too late");
                                    }))
                    .isEmpty();

            assertThat(TimedInspection.waitsForDisk(dataDir)).isFalse();
        } finally {
            done.set(true);
        }
    }

    /// Counts the threads that are blocked on the disk. None of them prevents the process from
    /// exiting.
    private static long blockedThreads() {
        return Thread.getAllStackTraces().entrySet().stream()
                .filter(thread -> thread.getKey().getName().startsWith("host-inspect-"))
                .peek(thread -> assertThat(thread.getKey().isDaemon()).isTrue())
                .filter(thread ->
                        Arrays.stream(thread.getValue())
                                .anyMatch(at -> at.getMethodName().equals("inspect")))
                .count();
    }

    private void answer() throws IOException {
        Files.newOutputStream(member.paths.log()).close();
        Files.delete(member.paths.log());
    }
}
