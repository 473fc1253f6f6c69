package dev.quorate.app.adoption;

import dev.quorate.app.Errors;
import dev.quorate.io.UserText;
import dev.quorate.manager.host.ssh.SshConnection;

import java.io.IOException;
import java.io.InterruptedIOException;
import java.io.UncheckedIOException;
import java.nio.file.FileSystemException;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Base64;
import java.util.List;
import java.util.stream.Stream;

/// The files of a node, read as root over SSH. A failure of SSH is unchecked, so that discovery
/// does not mistake it for a missing file.
record SshFiles(SshConnection connection) implements MachineFiles {
    private static final Duration TIMEOUT = Duration.ofSeconds(30);

    /// The first command reports an unreadable file, which the pipe would hide.
    private static final String READ =
            "head -c 1 -- \"$1\" >/dev/null && head -c %d -- \"$1\" | base64"
                    .formatted(UserText.BYTES_MAX + 1);

    @Override
    public String read(Path file) throws IOException {
        // The connection returns text, which would lose the file's encoding.
        byte[] content = Base64.getMimeDecoder().decode(output(READ, file));
        return UserText.decode(file.toString(), content);
    }

    @Override
    public String readProc(Path file) throws IOException {
        return output("cat -- \"$1\"", file);
    }

    @Override
    public Path readLink(Path link) throws IOException {
        return Path.of(output("readlink -n -- \"$1\"", link));
    }

    @Override
    public List<Path> list(Path directory) throws IOException {
        return output("[ ! -d \"$1\" ] || ls -A -- \"$1\"", directory)
                .lines()
                .map(directory::resolve)
                .sorted()
                .toList();
    }

    @Override
    public boolean exists(Path path) {
        return run("[ -e \"$1\" ]", path).exitCode() == 0;
    }

    @Override
    public boolean isSameFile(Path first, Path second) {
        return run("[ \"$1\" -ef \"$2\" ]", first, second).exitCode() == 0;
    }

    @Override
    public List<Path> processes(Path proc) throws IOException {
        var result = run("grep -lszE '^(.*/)?etcd$' \"$1\"/[0-9]*/cmdline", proc);
        // grep also exits with 2 if a process has ended, but -s hides that message.
        if (result.exitCode() > 1 && !result.err().isBlank()) {
            throw new IOException(result.err().strip().lines().findFirst().orElseThrow());
        }
        return result.out()
                .lines()
                .map(file -> Path.of(file.replaceFirst("/cmdline$", "")))
                .toList();
    }

    @Override
    public String mainPid(String unit) {
        return run("systemctl show -p MainPID -- \"$1\"", List.of(unit)).out().strip();
    }

    private String output(String script, Path path) throws IOException {
        var result = run(script, path);
        if (result.exitCode() != 0) {
            throw exists(path)
                    ? new FileSystemException(path.toString(), null, result.err().strip())
                    : new NoSuchFileException(path.toString());
        }
        return result.out();
    }

    private SshConnection.Result run(String script, Path... paths) {
        return run(script, Stream.of(paths).map(Path::toString).toList());
    }

    private SshConnection.Result run(String script, List<String> arguments) {
        try {
            return connection.run(script, arguments, TIMEOUT);
        } catch (IOException e) {
            throw Errors.toOperatorException(e).withUnchanged(AdoptionErrors.UNCHANGED);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new UncheckedIOException(new InterruptedIOException());
        }
    }
}
