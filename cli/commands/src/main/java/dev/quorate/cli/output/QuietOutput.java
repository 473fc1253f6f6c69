package dev.quorate.cli.output;

import dev.quorate.io.Shutdown;

import picocli.CommandLine;

import java.io.PrintWriter;
import java.io.Writer;
import java.util.function.IntSupplier;

/// Implements `--quiet`. It discards a command's results, and holds back standard error unless the
/// command fails or is interrupted.
public final class QuietOutput extends Writer {
    private final PrintWriter err;
    private final StringBuilder held = new StringBuilder();
    private boolean released;

    private QuietOutput(PrintWriter err) {
        this.err = err;
    }

    /// Runs a command, and returns its exit code.
    public static int run(CommandLine line, IntSupplier command) {
        PrintWriter out = line.getOut();
        var quiet = new QuietOutput(line.getErr());
        line.setOut(new PrintWriter(Writer.nullWriter())).setErr(new PrintWriter(quiet, true));
        boolean succeeded = false;
        try (var _ = Shutdown.onSignal(quiet::release)) {
            int code = command.getAsInt();
            succeeded = code == ExitCode.DONE;
            return code;
        } finally {
            // The error handler prints after this.
            line.setOut(out).setErr(quiet.err);
            if (!succeeded) {
                quiet.release();
            }
        }
    }

    private synchronized void release() {
        released = true;
        flush();
    }

    @Override
    public synchronized void write(char[] text, int offset, int length) {
        held.append(text, offset, length);
    }

    @Override
    public synchronized void flush() {
        if (released) {
            err.print(held);
            err.flush();
            held.setLength(0);
        }
    }

    @Override
    public void close() {}
}
