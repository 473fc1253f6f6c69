package dev.quorate.manager.host.local;

import dev.quorate.io.DurableFiles;

import org.slf4j.LoggerFactory;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;

/// Sets the order in which the kernel kills processes when memory runs out: scratch processes, then
/// the daemon, then members. See `oom_score_adj` in proc(5).
///
/// The daemon raises its own score. With `OOMScoreAdjust` in its unit, the raised value would be a
/// floor, and the members that it starts could not return to the original value.
public final class OomScore {
    private static final int SCRATCH = 1000;

    /// The unit is a thousandth of the memory, so a member must use 90% of it to be killed first.
    private static final int DAEMON = 900;

    private static final String SCRATCH_MARKER = "scratch-members";

    /// The score with which this process started.
    private static final int INHERITED = readOwn();

    private OomScore() {}

    /// Raises the score of this process. A higher score, as Kubernetes may assign, is kept.
    public static void raiseForDaemon() {
        write("self", Math.max(INHERITED, DAEMON));
    }

    /// Makes a child process the first to be killed.
    public static void raiseForScratch(Process process) {
        write(Long.toString(process.pid()), SCRATCH);
    }

    /// Makes the local members of a scratch state directory the first to be killed.
    public static void raiseForMembersOf(Path stateRoot) throws IOException {
        DurableFiles.replaceWithoutSync(stateRoot.resolve(SCRATCH_MARKER), new byte[0]);
    }

    /// Returns the score for a local member, which would otherwise inherit the daemon's.
    static int ofMember(Path stateRoot) {
        return Files.exists(stateRoot.resolve(SCRATCH_MARKER)) ? SCRATCH : INHERITED;
    }

    private static int readOwn() {
        try {
            return Integer.parseInt(Files.readAllLines(file("self")).getFirst());
        } catch (IOException unsupported) {
            return 0;
        }
    }

    private static void write(String process, int score) {
        try {
            Files.writeString(file(process), Integer.toString(score));
        } catch (IOException exitedOrDenied) {
            LoggerFactory.getLogger(OomScore.class)
                    .debug("cannot set the OOM score", exitedOrDenied);
        }
    }

    private static Path file(String process) {
        return Path.of("/proc", process, "oom_score_adj");
    }
}
