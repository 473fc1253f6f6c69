package dev.quorate.manager.host.local;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import java.io.IOException;
import java.nio.charset.Charset;
import java.nio.file.Files;
import java.nio.file.InvalidPathException;
import java.nio.file.Path;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Stream;

/// Finds processes on this machine through `/proc`.
///
/// A process belongs to a member if it is an etcd whose command line names the member's data
/// directory. A PID alone is not enough, because PIDs are reused.
final class ProcessTable {
    private static final Path ROOT = Path.of("/");
    private static final Path PROC = ROOT.resolve("proc");
    private static final String ETCD = "etcd";
    private static final Set<String> PROGRAMS = Set.of(ETCD, "etcdctl", "etcdutl");
    private static final String DATA_DIR_FLAG = "data-dir";
    private static final int FILE_BYTES_MAX = 1 << 20;

    /// The encoding of process arguments and file names, according to the JVM.
    private static final Charset NATIVE =
            Charset.forName(System.getProperty("native.encoding", "UTF-8"));

    /// A live process.
    ///
    /// @param startTicks the start time in clock ticks since boot; together with the PID, unique
    ///   until reboot
    /// @param commandLine the program and its arguments; empty for a kernel thread
    record Entry(long pid, long startTicks, List<String> commandLine) {
        Entry {
            commandLine = List.copyOf(commandLine);
        }

        String program() {
            return commandLine.isEmpty() ? "" : commandLine.getFirst();
        }
    }

    /// Finds the etcd process on a member's data directory, preferring the one in the PID file.
    Optional<Entry> member(MemberPaths paths) throws IOException {
        var named = fromPidFile(paths).filter(entry -> isMember(entry, paths));
        return named.isPresent() ? named : first(entry -> isMember(entry, paths));
    }

    /// Finds a member's start guard that has not yet executed etcd.
    Optional<Entry> guard(MemberPaths paths) throws IOException {
        return first(entry ->
                entry.commandLine().stream().anyMatch(StartGuard::isGuard)
                        && !isEtcd(entry)
                        && hasDataDir(entry, paths.dataDir()));
    }

    /// Finds the etcd process on any directory, such as quarantined data.
    Optional<Entry> etcdOn(Path directory) throws IOException {
        return first(entry -> isEtcd(entry) && hasDataDir(entry, directory));
    }

    /// Finds running members, starting members and etcd tools that use data under a directory. A
    /// tool may be a script, in which case its name is an argument of the shell.
    List<Entry> workingIn(Path directory) throws IOException {
        return all(entry ->
                entry.commandLine().stream()
                                .map(ProcessTable::fileName)
                                .anyMatch(PROGRAMS::contains)
                        && dataDirArgument(entry.commandLine())
                                .filter(argument -> isBelow(argument, entry.pid(), directory))
                                .isPresent());
    }

    /// Returns whether a process seen earlier is still the same process and still belongs to the
    /// member.
    boolean isStillMember(Entry seen, MemberPaths paths) {
        return read(seen.pid())
                .filter(now -> now.startTicks() == seen.startTicks() && isMember(now, paths))
                .isPresent();
    }

    /// Returns whether a process has released all its resources. An exiting process loses its
    /// command line first and its files and locks last. Only then is it a zombie without threads,
    /// or gone.
    boolean hasEnded(Entry seen) {
        var stat = Stat.of(seen.pid());
        return stat.isEmpty() || stat.get().startTicks() != seen.startTicks() || stat.get().dead();
    }

    /// Reads a process by PID. Returns empty if it does not exist or is a zombie.
    Optional<Entry> read(long pid) {
        var stat = Stat.of(pid);
        if (stat.isEmpty() || stat.get().dead()) {
            return Optional.empty();
        }
        try {
            var commandLine = arguments(bytes(PROC.resolve(pid + "/cmdline")));
            return Optional.of(new Entry(pid, stat.get().startTicks(), commandLine));
        } catch (IOException _) {
            // The process has just exited, or belongs to a user whose processes are hidden.
            return Optional.empty();
        }
    }

    /// Splits a command line. Each argument ends with a zero byte, and the last one may be empty.
    /// The paths of a [ScratchAccount] are translated back.
    private static List<String> arguments(byte[] commandLine) {
        if (commandLine.length == 0) {
            return List.of();
        }
        var text = new String(commandLine, NATIVE).replace(ScratchAccount.PREFIX + "/", "/");
        var ended = text.endsWith("\0") ? text.substring(0, text.length() - 1) : text;
        return List.of(ended.split("\0", -1));
    }

    private boolean isMember(Entry entry, MemberPaths paths) {
        return isEtcd(entry) && hasDataDir(entry, paths.dataDir());
    }

    private static boolean isEtcd(Entry entry) {
        return fileName(entry.program()).equals(ETCD);
    }

    private static String fileName(String path) {
        return path.substring(path.lastIndexOf('/') + 1);
    }

    private static boolean hasDataDir(Entry entry, Path dataDir) {
        return dataDirArgument(entry.commandLine())
                .filter(argument -> isSame(argument, entry.pid(), dataDir))
                .isPresent();
    }

    /// Returns the value of the last `--data-dir`. Go accepts one or two dashes, and the value
    /// after `=` or in the next argument.
    static Optional<String> dataDirArgument(List<String> commandLine) {
        var found = Optional.<String>empty();
        for (var index = 1; index < commandLine.size(); index++) {
            var flag = commandLine.get(index);
            var name = flag.startsWith("--") ? flag.substring(2) : flag.replaceFirst("^-", "");
            if (flag.startsWith("-") && name.startsWith(DATA_DIR_FLAG + "=")) {
                found = Optional.of(name.substring(DATA_DIR_FLAG.length() + 1));
            } else if (flag.startsWith("-")
                    && name.equals(DATA_DIR_FLAG)
                    && index + 1 < commandLine.size()) {
                found = Optional.of(commandLine.get(index + 1));
            }
        }
        return found.filter(value -> !value.isEmpty());
    }

    private static boolean isSame(String argument, long pid, Path dataDir) {
        try {
            var path = named(argument, pid);
            if (path.equals(dataDir)) {
                return sees(pid, dataDir);
            }
            var there = inside(pid, path);
            return Files.exists(there) && Files.exists(dataDir) && Files.isSameFile(there, dataDir);
        } catch (IOException | InvalidPathException _) {
            return false;
        }
    }

    private static boolean isBelow(String argument, long pid, Path directory) {
        try {
            return named(argument, pid).startsWith(directory) && sees(pid, directory);
        } catch (IOException | InvalidPathException _) {
            return false;
        }
    }

    private static Path named(String argument, long pid) throws IOException {
        var path = Path.of(argument);
        return (path.isAbsolute() ? path : PROC.resolve(pid + "/cwd").toRealPath().resolve(path))
                .normalize();
    }

    /// Returns whether a path refers to the same file for that process as for this one, which is
    /// not the case in a container. If the path does not exist, as after data loss, compares its
    /// nearest existing ancestor.
    private static boolean sees(long pid, Path path) throws IOException {
        for (var here = path; here != null; here = here.getParent()) {
            var there = inside(pid, here);
            if (there.equals(here) || (Files.exists(here) && Files.exists(there))) {
                return Files.isSameFile(here, there);
            }
        }
        return false;
    }

    /// Translates a path from the mount namespace of a process. If the namespace is the same or is
    /// not visible, returns the path unchanged without accessing the disk, which may hang.
    private static Path inside(long pid, Path path) {
        try {
            var theirs = Files.readSymbolicLink(PROC.resolve(pid + "/ns/mnt"));
            var ours = Files.readSymbolicLink(PROC.resolve("self/ns/mnt"));
            return theirs.equals(ours)
                    ? path
                    : PROC.resolve(pid + "/root").resolve(ROOT.relativize(path));
        } catch (IOException _) {
            return path;
        }
    }

    private Optional<Entry> fromPidFile(MemberPaths paths) throws IOException {
        var file = paths.pidFile();
        if (!Files.isRegularFile(file)) {
            return Optional.empty();
        }
        var lines = new String(bytes(file), ISO_8859_1).split("\n", -1);
        if (lines.length < 3) {
            return Optional.empty();
        }
        try {
            var pid = Long.parseLong(lines[0]);
            var start = new ProcessStart(lines[2], Long.parseLong(lines[1]));
            return ProcessStart.of(pid)
                    .filter(start::equals)
                    .flatMap(_ -> read(pid))
                    .filter(now -> now.startTicks() == start.ticks());
        } catch (NumberFormatException _) {
            return Optional.empty();
        }
    }

    private Optional<Entry> first(Predicate<Entry> wanted) throws IOException {
        return all(wanted).stream().findFirst();
    }

    private List<Entry> all(Predicate<Entry> wanted) throws IOException {
        try (Stream<Path> directories = Files.list(PROC)) {
            return directories
                    .map(directory -> Objects.toString(directory.getFileName()))
                    .filter(name -> name.chars().allMatch(Character::isDigit))
                    .filter(ProcessTable::namesDataDir)
                    .flatMap(name -> read(Long.parseLong(name)).stream())
                    .filter(wanted)
                    .toList();
        }
    }

    /// Returns whether a process has the flag for a data directory. This is a cheap first filter,
    /// because all processes are scanned repeatedly and few have the flag.
    private static boolean namesDataDir(String pid) {
        try {
            return new String(bytes(PROC.resolve(pid).resolve("cmdline")), ISO_8859_1)
                    .contains(DATA_DIR_FLAG);
        } catch (IOException _) {
            return false;
        }
    }

    private static byte[] bytes(Path file) throws IOException {
        try (var in = Files.newInputStream(file)) {
            return in.readNBytes(FILE_BYTES_MAX);
        }
    }

    /// The relevant fields of `/proc/PID/stat`.
    ///
    /// @param dead whether the process is a zombie whose last thread has exited
    record Stat(long startTicks, boolean dead) {
        /// Field indexes after the parenthesized name, which may itself contain spaces and
        /// parentheses.
        private static final int STATE = 0;

        private static final int THREADS = 17;
        private static final int START_TIME = 19;

        static Optional<Stat> of(long pid) {
            try {
                var text = new String(bytes(PROC.resolve(pid + "/stat")), ISO_8859_1);
                var fields = text.substring(text.lastIndexOf(')') + 2).split(" ", -1);
                var zombie = fields[STATE].equals("Z") || fields[STATE].equals("X");
                return Optional.of(
                        new Stat(
                                Long.parseLong(fields[START_TIME]),
                                zombie && Long.parseLong(fields[THREADS]) <= 1));
            } catch (IOException _) {
                return Optional.empty();
            }
        }
    }
}
