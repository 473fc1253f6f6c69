package dev.quorate.cli;

import dev.quorate.Failure;
import dev.quorate.Text;
import dev.quorate.app.Errors;
import dev.quorate.app.FullHeap;
import dev.quorate.io.Shutdown;

import picocli.CommandLine;

import java.io.PrintWriter;
import java.nio.charset.StandardCharsets;

/// Reports a thread's death. An `Error` also ends the process, which would otherwise hang or appear
/// healthy without that thread. The actions for a signal are skipped, because the daemon's exits
/// with code 0.
@SuppressWarnings("SystemOut") // logging may be what failed
final class ThreadFailures implements Thread.UncaughtExceptionHandler {
    /// Loaded in advance, like all that the last resort needs.
    private static final int EXIT_CODE = Failure.FAILED.exitCode();

    private final CommandLine command;

    /// The other threads keep their data, so there may be no memory left to compose a message.
    private final byte[] lastResort;

    ThreadFailures(CommandLine command) {
        this.command = command;
        this.lastResort =
                String.join(
                                "",
                                "error: out of memory: the Java heap is full\n       ",
                                CommandEffects.unchanged(command).orElse(Errors.UNKNOWN_CHANGES),
                                "\nnext:  set QUORATE_JAVA_OPTS=",
                                FullHeap.largerHeap(),
                                ", then run the same command again\n")
                        .getBytes(StandardCharsets.UTF_8);
    }

    /// Synchronized, because a full heap ends several threads at once.
    @Override
    public synchronized void uncaughtException(Thread thread, Throwable problem) {
        try {
            if (FullHeap.caused(problem)) {
                ErrorHandler.printLines(
                        ErrorHandler.explain(problem, command),
                        new PrintWriter(System.err, false, StandardCharsets.UTF_8));
                halt();
            }
            failed(thread, problem);
        } catch (OutOfMemoryError | LinkageError _) {
            System.err.write(lastResort, 0, lastResort.length);
            halt();
        } finally {
            if (problem instanceof Error) {
                halt();
            }
        }
    }

    /// Reports a death in one line. This also works before the command is known.
    static void failed(Thread thread, Throwable problem) {
        try {
            System.err.printf(
                    "error: thread \"%s\" failed: %s%n",
                    thread.getName(),
                    Text.printable(Errors.toOperatorException(problem).problem()));
        } finally {
            if (problem instanceof Error) {
                halt();
            }
        }
    }

    private static void halt() {
        Shutdown.halt(EXIT_CODE);
    }
}
