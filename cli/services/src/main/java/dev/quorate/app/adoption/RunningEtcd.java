package dev.quorate.app.adoption;

import dev.quorate.restore.adopted.ServerSettings;
import dev.quorate.restore.adopted.UnitVariables;

import java.io.IOException;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/// An etcd server process, as `/proc` shows it.
///
/// @param root the directory that contains `proc`
/// @param command the executable and its arguments
record RunningEtcd(MachineFiles files, Path root, long pid, List<String> command) {
    /// `UID_MIN` in login.defs(5).
    private static final long FIRST_LOGIN_UID = 1000;

    private static final String DATA_DIR = "--data-dir=";

    private static final Pattern UNIT =
            Pattern.compile("(?m)^\\d+:[^:\\n]*:(?:/[^/\\n]+\\.slice)+/([\\w@:.-]+\\.service)$");
    private static final Pattern PARENT = Pattern.compile("(?m)^PPid:\\s+(\\d+)");
    private static final Pattern UID = Pattern.compile("(?m)^Uid:\\s+(\\d+)");

    /// Lists the etcd servers, in the order of their pids.
    static List<RunningEtcd> list(MachineFiles files, Path root) throws IOException {
        try {
            return files.processes(root.resolve("proc")).stream()
                    .flatMap(entry -> read(files, root, entry).stream())
                    .sorted(Comparator.comparingLong(RunningEtcd::pid))
                    .toList();
        } catch (NoSuchFileException e) {
            // This system has no /proc. The known locations may still help.
            return List.of();
        }
    }

    private static Optional<RunningEtcd> read(MachineFiles files, Path root, Path directory) {
        try {
            var command = strings(files.readProc(directory.resolve("cmdline")));
            // `etcd gateway` and `etcd grpc-proxy` are not servers.
            var isServer =
                    command.getFirst().matches("(.*/)?etcd")
                            && (command.size() == 1 || command.get(1).startsWith("-"));
            var pid = Long.parseLong(directory.getFileName().toString());
            return isServer
                    ? Optional.of(new RunningEtcd(files, root, pid, command))
                    : Optional.empty();
        } catch (IOException e) {
            // The process has exited.
            return Optional.empty();
        }
    }

    private static List<String> strings(String text) {
        return List.of(text.replaceFirst("\0+$", "").split("\0", -1));
    }

    Path proc(String name) {
        return root.resolve("proc").resolve(Long.toString(pid)).resolve(name);
    }

    private List<String> arguments() {
        return command.subList(1, command.size());
    }

    /// Returns whether Quorate started this process. It keeps a record next to each data directory.
    boolean isManaged() {
        // Any user can start such a process, so its other arguments must not matter.
        return arguments().stream()
                .filter(argument -> argument.startsWith(DATA_DIR))
                .map(argument -> argument.substring(DATA_DIR.length()))
                .anyMatch(data -> files.isVisible(inside(Path.of(data + ".quorate.json"))));
    }

    /// Returns whether this process belongs to root, a system account or the current user, or is
    /// the main process of a system service. Any user can start a process named `etcd`.
    boolean isTrusted() throws IOException {
        var uid = uid(proc("status"));
        return uid < FIRST_LOGIN_UID || uid == uid(Path.of("/proc/self/status")) || isMainPid();
    }

    /// The control group only tells which unit to ask about. Like the parent and the environment,
    /// it is no evidence, because root also starts users' cron jobs and tenants' pods.
    private boolean isMainPid() throws IOException {
        Optional<String> unit = controlGroup();
        // A user controls the main process of user@UID.service, which is that user's own systemd.
        return unit.isPresent()
                && !unit.get().startsWith("user@")
                && files.mainPid(unit.get()).equals("MainPID=" + pid);
    }

    /// Reads the real user ID. The owner of `/proc/PID` can be root for any process.
    private long uid(Path status) throws IOException {
        var line = UID.matcher(files.readProc(status));
        return line.find() ? Long.parseLong(line.group(1)) : Long.MAX_VALUE;
    }

    /// Returns the systemd service whose main process this is. A process that was started by hand
    /// can be in the control group of any service.
    Optional<String> unit() throws IOException {
        if (!files.readProc(proc("status")).matches("(?s).*\\nPPid:\\s+1\\n.*")
                || strings(files.readProc(proc("environ"))).stream()
                        .anyMatch(variable ->
                                variable.matches("SYSTEMD_EXEC_PID=(?!%d$).*".formatted(pid)))) {
            return Optional.empty();
        }
        return controlGroup();
    }

    /// Returns the systemd service whose main process has started this process, as k0s does.
    Optional<String> supervisor() {
        try {
            var parent = PARENT.matcher(files.readProc(proc("status")));
            if (!parent.find() || parent.group(1).equals("1")) {
                return Optional.empty();
            }
            Optional<String> service =
                    new RunningEtcd(files, root, Long.parseLong(parent.group(1)), List.of()).unit();
            return service.equals(controlGroup()) ? service : Optional.empty();
        } catch (IOException _) {
            // Backups do not need the unit, and the runbook says that it is unknown.
            return Optional.empty();
        }
    }

    private Optional<String> controlGroup() throws IOException {
        if (!files.isVisible(proc("cgroup"))) {
            return Optional.empty();
        }
        return UNIT.matcher(files.readProc(proc("cgroup")))
                .results()
                .map(found -> found.group(1))
                .findFirst();
    }

    /// Returns whether the addresses of this process mean the same here.
    boolean sharesNetwork() throws IOException {
        try {
            return files.readLink(proc("ns/net"))
                    .equals(files.readLink(Path.of("/proc/self/ns/net")));
        } catch (NoSuchFileException e) {
            // This kernel has no network namespaces.
            return true;
        }
    }

    /// Reads the settings of the process from its configuration file, or else from its flags and
    /// environment. With a configuration file, etcd ignores all other flags and variables.
    ServerSettings settings() throws IOException {
        var variables = new UnitVariables();
        strings(files.readProc(proc("environ"))).forEach(variables::assign);
        var settings = ServerSettings.of(variables.ofEtcd(), arguments());
        var file = settings.get("config-file");
        if (file.isEmpty()) {
            return settings;
        }
        var path = Path.of(file.get());
        return files.readConfig(hostPath(path).orElse(inside(path)));
    }

    /// Returns a path to the same file that stays valid when etcd restarts, or empty if the file
    /// exists only in etcd's container.
    Optional<Path> hostPath(Path path) {
        try {
            var absolute =
                    path.isAbsolute()
                            ? path
                            : files.readLink(proc("cwd")).resolve(path).normalize();
            return Stream.concat(Stream.of(below(root, absolute)), mounted(absolute).stream())
                    .filter(candidate -> isSameFile(candidate, inside(absolute)))
                    .findFirst();
        } catch (IOException e) {
            return Optional.empty();
        }
    }

    private Path inside(Path path) {
        return path.isAbsolute() ? below(proc("root"), path) : proc("cwd").resolve(path);
    }

    static Path below(Path directory, Path absolute) {
        return directory.resolve(absolute.toString().substring(1));
    }

    private boolean isSameFile(Path first, Path second) {
        try {
            return files.isSameFile(first, second);
        } catch (IOException e) {
            return false;
        }
    }

    /// Follows a path through the mounts of the process to the mounts of the same file system here.
    private List<Path> mounted(Path path) throws IOException {
        var paths = new ArrayList<Path>();
        var ours = Mount.of(files, Path.of("/proc/self/mountinfo"));
        for (var theirs : Mount.of(files, proc("mountinfo"))) {
            if (path.startsWith(theirs.point())) {
                var inFileSystem = theirs.source().resolve(theirs.point().relativize(path));
                ours.stream()
                        .filter(mount ->
                                mount.device().equals(theirs.device())
                                        && inFileSystem.startsWith(mount.source()))
                        .map(mount ->
                                mount.point().resolve(mount.source().relativize(inFileSystem)))
                        // The container runtime's view of a container disappears with the
                        // container.
                        .filter(found -> found.equals(path) || theirs.point().getNameCount() > 0)
                        .forEach(paths::add);
            }
        }
        return paths;
    }

    /// A line of `mountinfo`; see proc_pid_mountinfo(5).
    ///
    /// @param source the mounted directory, as a path within its file system
    private record Mount(String device, Path source, Path point) {
        static List<Mount> of(MachineFiles files, Path file) throws IOException {
            if (!files.isVisible(file)) {
                return List.of();
            }
            return files.readProc(file)
                    .lines()
                    .map(line -> line.split(" ", -1))
                    .map(fields -> new Mount(fields[2], path(fields[3]), path(fields[4])))
                    .toList();
        }

        private static Path path(String escaped) {
            return Path.of(escaped.replace("\\040", " "));
        }
    }
}
