package dev.quorate.manager.release;

import dev.quorate.Text;
import dev.quorate.Waiting;
import dev.quorate.io.ChildProcesses;

import java.io.ByteArrayOutputStream;
import java.io.File;
import java.io.IOException;
import java.io.InputStream;
import java.lang.ProcessBuilder.Redirect;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;

/// Runs a program to completion, with a timeout.
public record ExternalCommand(
        List<String> arguments, Path directory, Map<String, String> environment) {
    private static final int OUTPUT_BYTES_MAX = 1 << 20;
    private static final Duration OUTPUT_GRACE = Duration.ofSeconds(2);

    /// @param output the first MiB of standard output and standard error, combined
    public record Result(int exitCode, String output) {
        public boolean succeeded() {
            return exitCode == 0;
        }

        /// Returns the last non-blank line, for use in an error message.
        public String lastLine() {
            return output.lines()
                    .map(String::strip)
                    .filter(line -> !line.isEmpty())
                    .reduce((earlier, later) -> later)
                    .orElse("no output");
        }
    }

    /// @throws IOException if the program cannot be started or times out; on a timeout it is killed
    ///   with its descendants
    public Result run(Duration limit) throws IOException, InterruptedException {
        return run(limit, new byte[0]);
    }

    /// Like [#run(Duration)], with `input` on the program's standard input.
    public Result run(Duration limit, byte[] input) throws IOException, InterruptedException {
        var builder =
                new ProcessBuilder(arguments)
                        .directory(directory.toFile())
                        .redirectInput(
                                input.length == 0
                                        ? Redirect.from(new File("/dev/null"))
                                        : Redirect.PIPE)
                        .redirectErrorStream(true);
        builder.environment().clear();
        builder.environment().putAll(environment);
        var process = ChildProcesses.start(builder);
        try (var _ = Waiting.on(arguments.getFirst())) {
            if (input.length > 0) {
                Thread.ofVirtual().start(() -> feed(process, input));
            }
            var output = new ByteArrayOutputStream();
            var reader = Thread.ofVirtual().start(() -> drain(process.getInputStream(), output));
            if (!process.waitFor(limit.toMillis(), TimeUnit.MILLISECONDS)) {
                throw new IOException(
                        "%s timed out after %s"
                                .formatted(arguments.getFirst(), Text.duration(limit)));
            }
            reader.join(OUTPUT_GRACE);
            synchronized (output) {
                return new Result(process.exitValue(), output.toString(StandardCharsets.UTF_8));
            }
        } finally {
            process.descendants().forEach(ProcessHandle::destroyForcibly);
            process.destroyForcibly();
        }
    }

    private static void feed(Process process, byte[] input) {
        try (var in = process.getOutputStream()) {
            in.write(input);
        } catch (IOException _) {
            // The program need not read its input.
        }
    }

    private static void drain(InputStream in, ByteArrayOutputStream output) {
        var buffer = new byte[8192];
        try (in) {
            for (int count = in.read(buffer); count >= 0; count = in.read(buffer)) {
                synchronized (output) {
                    output.write(buffer, 0, Math.min(count, OUTPUT_BYTES_MAX - output.size()));
                }
            }
        } catch (IOException e) {
            // The program was killed. Keep the output read so far.
        }
    }
}
