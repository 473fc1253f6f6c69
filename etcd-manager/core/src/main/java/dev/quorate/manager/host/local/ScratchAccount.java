package dev.quorate.manager.host.local;

import static java.nio.file.LinkOption.NOFOLLOW_LINKS;

import dev.quorate.ErrorCode;
import dev.quorate.OperatorException;
import dev.quorate.Problem;
import dev.quorate.Subcommand;
import dev.quorate.Text;
import dev.quorate.io.DiskReserve;
import dev.quorate.io.DurableFiles;
import dev.quorate.manager.release.EtcdBinaries;
import dev.quorate.manager.release.ExternalCommand;
import dev.quorate.manager.release.Machine;
import dev.quorate.manager.release.ReleaseOrigin;

import java.io.IOException;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.stream.Stream;

/// The user ID with which root runs scratch etcd processes and copied binaries. It has no account,
/// no capabilities, and access only to the paths that one command needs.
///
/// Those paths are below directories that only root can enter. So root opens them, and the program
/// starts in a directory with a link to each descriptor, at the original path: it reaches
/// `/var/lib/x` as `/proc/self/cwd/var/lib/x`. Unlike a mount, this needs no namespace.
public record ScratchAccount(int id) {
    /// Precedes the original path in the arguments of a program.
    static final String PREFIX = "/proc/self/cwd";

    /// Debian and systemd assign neither ID. Unlike 65534, no other service shares them.
    private static final int SCRATCH = 65_520;

    /// The user ID for binaries that were copied from a member.
    public static final int COPIED = 65_521;

    private static final String MARKER = "scratch-account";

    /// `CHOWN`, `DAC_OVERRIDE`, `FOWNER`, `KILL`, `SETGID` and `SETUID`; see capabilities(7).
    private static final long CAPABILITIES = 0b1110_1011;

    /// Callers use the descriptors 3 and 9, and sh has none above 9.
    private static final int FIRST_DESCRIPTOR = 4;

    /// Returns the account for these binaries, or empty if this process cannot change user.
    ///
    /// @param directory exists, and is on the file system of the program's data
    /// @throws OperatorException if root would have to run copied binaries itself
    public static Optional<ScratchAccount> of(EtcdBinaries binaries, Path directory)
            throws IOException, InterruptedException {
        var copied = binaries.origin() == ReleaseOrigin.COPIED;
        var account = new ScratchAccount(copied ? COPIED : SCRATCH);
        if (!Machine.current().root()) {
            return Optional.empty();
        }
        var obstacle = account.obstacle(directory);
        if (copied && obstacle.isPresent()) {
            throw ErrorCode.UNSAFE.error(
                    "cannot run the copied etcd binaries as an unprivileged user: "
                            + obstacle.get(),
                    "Nothing was started.",
                    Subcommand.ETCD_INSTALL
                            .with(binaries.version().runnable(), "--from", "FILE")
                            .comment("an official release archive"));
        }
        if (!obstacle.isEmpty()) {
            return Optional.empty();
        }
        return Optional.of(account);
    }

    private Optional<Problem> obstacle(Path directory) throws IOException, InterruptedException {
        var status = Files.readString(Path.of("/proc/self/status"));
        var held = Long.parseLong(status.replaceFirst("(?s).*\nCapEff:\\s*(\\w+).*", "$1"), 16);
        if ((held & CAPABILITIES) != CAPABILITIES) {
            return Optional.of(new Problem("this process lacks the capabilities to change user"));
        }
        var file = Files.createTempFile(directory, ".owner", ".partial");
        try {
            Files.setAttribute(file, "unix:uid", id, NOFOLLOW_LINKS);
            var probe = Stream.concat(switchUser().stream(), Stream.of("/bin/true")).toList();
            var result =
                    new ExternalCommand(probe, Path.of("/"), Map.of()).run(Duration.ofMinutes(1));
            return result.succeeded()
                    ? Optional.empty()
                    : Optional.of(new Problem(result.lastLine()));
        } catch (IOException unsupported) {
            return Optional.of(new Problem(String.valueOf(unsupported.getMessage())));
        } finally {
            Files.delete(file);
        }
    }

    /// Makes the local members of a scratch state directory run with this account.
    public void assignTo(Path stateRoot) throws IOException {
        Files.writeString(stateRoot.resolve(MARKER), Integer.toString(id));
    }

    static Optional<ScratchAccount> assignedTo(Path stateRoot) throws IOException {
        var marker = stateRoot.resolve(MARKER);
        return Files.exists(marker)
                ? Optional.of(new ScratchAccount(Integer.parseInt(Files.readString(marker))))
                : Optional.empty();
    }

    /// Returns the words that run a program with this account.
    List<String> switchUser() {
        return List.of(
                "setpriv", "--reuid=" + id, "--regid=" + id, "--clear-groups", "--no-new-privs");
    }

    /// Returns a command that runs a program with this account.
    ///
    /// @param view a directory that is replaced, and becomes the working directory
    /// @param inputs files or directories that the program may read
    /// @param output a directory that is given to the account; see [#reclaim]
    public List<String> command(List<String> program, Path view, List<Path> inputs, Path output)
            throws IOException {
        var command = Stream.concat(switchUser().stream(), program.stream()).toList();
        return expose(command, Path.of(program.getFirst()), view, inputs, output);
    }

    /// Like [#command], for a command that calls [#switchUser] itself before it runs `binary`.
    List<String> expose(
            List<String> command, Path binary, Path view, List<Path> inputs, Path output)
            throws IOException {
        DurableFiles.deleteTree(view);
        var paths = Stream.concat(Stream.of(binary, output), inputs.stream()).toList();
        // Without a session of its own, the program could type into the operator's terminal.
        var script = new StringBuilder("cd \"$1\" && exec");
        var result = new ArrayList<>(List.of("setsid", "/bin/sh", "-c", "", "sh", view.toString()));
        for (int i = 0; i < paths.size(); i++) {
            var link = view.resolve(Path.of("/").relativize(paths.get(i)));
            Files.createDirectories(Objects.requireNonNull(link.getParent()));
            Files.createSymbolicLink(link, Path.of("/proc/self/fd/" + (FIRST_DESCRIPTOR + i)));
            script.append(" %d<\"$%d\"".formatted(FIRST_DESCRIPTOR + i, i + 2));
            result.add(paths.get(i).toString());
        }
        result.set(3, script + " && shift %d && exec \"$@\"".formatted(paths.size() + 1));
        if ((mode(binary.toRealPath()) & 0005) != 0005) {
            var copy = view.resolve(Path.of("/").relativize(binary));
            Files.delete(copy);
            DiskReserve.copy(binary, copy);
        }
        for (var input : inputs) {
            share(input.toRealPath());
        }
        give(output);
        give(view);
        command.forEach(argument -> result.add(translate(argument, paths)));
        return result;
    }

    private static String translate(String argument, List<Path> paths) {
        int start = argument.startsWith("--") ? argument.indexOf('=') + 1 : 0;
        var value = argument.substring(start) + "/";
        return paths.stream().anyMatch(path -> value.startsWith(path + "/"))
                ? argument.substring(0, start) + PREFIX + argument.substring(start)
                : argument;
    }

    private void share(Path input) throws IOException {
        try (var tree = Files.walk(input)) {
            for (var path : tree.filter(each -> !Files.isSymbolicLink(each)).toList()) {
                Files.setAttribute(path, "unix:gid", id);
                Files.setAttribute(path, "unix:mode", Files.isDirectory(path) ? 0750 : 0640);
            }
        }
    }

    /// Changes the top last, and leaves a tree that the account may already have changed.
    private void give(Path top) throws IOException {
        if (Files.getAttribute(top, "unix:uid", NOFOLLOW_LINKS).equals(id)) {
            return;
        }
        try (var tree = Files.walk(top)) {
            for (var path : tree.toList().reversed()) {
                Files.setAttribute(path, "unix:uid", id, NOFOLLOW_LINKS);
            }
        }
    }

    /// Gives a program's output back to root. Each directory is closed before it is listed, so a
    /// process that is still running cannot replace an entry afterward.
    ///
    /// @throws IOException for a link or any other entry that root must not open
    public void reclaim(Path path) throws IOException {
        var directory = Files.isDirectory(path, NOFOLLOW_LINKS);
        if (!(directory || Files.isRegularFile(path, NOFOLLOW_LINKS))
                || !Files.getAttribute(path, "unix:uid", NOFOLLOW_LINKS).equals(id)) {
            throw new FileSystemException(
                    Text.printable(path.toString()), null, "etcd has left a link or special file");
        }
        Files.setAttribute(path, "unix:uid", 0);
        Files.setAttribute(path, "unix:gid", 0);
        Files.setAttribute(path, "unix:mode", directory ? 0700 : 0600);
        if (directory) {
            try (var entries = Files.newDirectoryStream(path)) {
                for (var entry : entries) {
                    reclaim(entry);
                }
            }
        }
    }

    private static int mode(Path file) throws IOException {
        return (int) Files.getAttribute(file, "unix:mode");
    }
}
