package dev.quorate.manager.release;

import dev.quorate.RemedyRenderer;
import dev.quorate.RemedyStep;
import dev.quorate.ShellText;
import dev.quorate.manager.state.etcd.EtcdStateSettings;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.InvalidPathException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;

/// The environment, platform and user with which binaries are located and run.
///
/// @param environment the environment variables
/// @param osName Java's `os.name`
/// @param osArch Java's `os.arch`
/// @param userName Java's `user.name`
public record Machine(
        Map<String, String> environment, String osName, String osArch, String userName) {
    /// The unit that `daemon install` writes.
    public static final Path DAEMON_UNIT = Path.of("/etc/systemd/system/quorate.service");

    private static final Path ROOT_STATE = Path.of("/var/lib/quorate");

    private static final List<String> SHARED_STATE_FILES =
            List.of(
                    EtcdStateSettings.CACERT,
                    EtcdStateSettings.CERT,
                    EtcdStateSettings.KEY,
                    EtcdStateSettings.IDENTITY);

    public Machine {
        environment = Map.copyOf(environment);
    }

    /// Returns the machine that this process runs on.
    public static Machine current() {
        return new Machine(
                System.getenv(),
                System.getProperty("os.name"),
                System.getProperty("os.arch"),
                System.getProperty("user.name"));
    }

    public Platform platform() {
        return Platform.of(osName, osArch);
    }

    public boolean root() {
        return userName.equals("root");
    }

    /// Returns whether this is Quorate's image, which has no systemd, apt or sudo.
    public boolean container() {
        return variable("QUORATE_CONTAINER").isPresent();
    }

    /// Returns whether this is Quorate's image in a Kubernetes pod.
    public boolean pod() {
        return container() && variable("KUBERNETES_SERVICE_HOST").isPresent();
    }

    /// Returns the renderer for remedies that are followed on this machine.
    public RemedyRenderer remedies() {
        return RemedyRenderer.at(place()).withVariables(stateVariables());
    }

    /// Returns the assignments that another shell needs to use the state of this process. None has
    /// a secret: the credentials of a shared state are paths.
    public List<String> stateVariables() {
        return stateVariables(place());
    }

    List<String> stateVariables(RemedyStep.Place place) {
        // Each process in a container gets the container's variables.
        if (place == RemedyStep.Place.CONTAINER) {
            return List.of();
        }
        // The unit may run as another user, but its administrator works as root.
        Path usual = place == RemedyStep.Place.SERVER_WITH_UNIT ? ROOT_STATE : defaultStateRoot();
        var assignments = new ArrayList<String>();
        if (!stateRoot().equals(usual)) {
            assignments.add(assignment("QUORATE_HOME", stateRoot()));
        }
        variable(EtcdStateSettings.URL)
                .ifPresent(url -> assignments.add(assignment(EtcdStateSettings.URL, url)));
        for (String name : SHARED_STATE_FILES) {
            variable(name)
                    .map(file -> Path.of(file).toAbsolutePath())
                    .ifPresent(file -> assignments.add(assignment(name, file)));
        }
        return assignments;
    }

    private static String assignment(String name, Object value) {
        return name + "=" + ShellText.quoted(value.toString());
    }

    public RemedyStep.Place place() {
        return place(DAEMON_UNIT);
    }

    RemedyStep.Place place(Path unit) {
        if (container()) {
            return RemedyStep.Place.CONTAINER;
        }
        return runsDaemon(unit)
                ? RemedyStep.Place.SERVER_WITH_UNIT
                : RemedyStep.Place.SERVER_WITHOUT_UNIT;
    }

    private boolean runsDaemon(Path unit) {
        String setting = "QUORATE_HOME=" + stateRoot();
        try {
            List<String> lines = Files.readAllLines(unit);
            return lines.contains("Environment=" + setting)
                    || lines.contains("Environment=\"%s\"".formatted(setting));
        } catch (IOException missing) {
            return false;
        }
    }

    /// Returns `$QUORATE_HOME`. The default is `/var/lib/quorate` for root, and the XDG state
    /// directory for other users.
    public Path stateRoot() {
        String configured = environment.getOrDefault("QUORATE_HOME", "");
        if (!configured.isEmpty()) {
            return Path.of(configured).toAbsolutePath().normalize();
        }
        return defaultStateRoot();
    }

    private Path defaultStateRoot() {
        if (root()) {
            return ROOT_STATE;
        }
        String xdg = environment.getOrDefault("XDG_STATE_HOME", "");
        String home = environment.getOrDefault("HOME", System.getProperty("user.home"));
        return (xdg.startsWith("/") ? Path.of(xdg) : Path.of(home, ".local", "state"))
                .resolve("quorate");
    }

    /// Returns an environment variable. A blank value counts as unset.
    public Optional<String> variable(String name) {
        return Optional.ofNullable(environment.get(name)).filter(value -> !value.isBlank());
    }

    /// Returns the absolute directories in a colon-separated variable. Relative ones are ignored,
    /// because they depend on the working directory.
    public List<Path> directories(String name) {
        var directories = new ArrayList<Path>();
        for (var element : variable(name).orElse("").split(":", -1)) {
            try {
                var directory = Path.of(element);
                if (directory.isAbsolute() && !directories.contains(directory.normalize())) {
                    directories.add(directory.normalize());
                }
            } catch (InvalidPathException e) {
                // An invalid path cannot contain binaries.
            }
        }
        return directories;
    }

    /// Finds a program on the `PATH`.
    public Optional<Path> program(String name) {
        return directories("PATH").stream()
                .map(directory -> directory.resolve(name))
                .filter(file -> Files.isRegularFile(file) && Files.isExecutable(file))
                .findFirst();
    }

    /// Returns the environment for child processes, without the `ETCD…` variables that etcd and its
    /// tools treat as flags. `ETCD_UNSUPPORTED_ARCH` is kept, because 3.4 does not even print its
    /// version on arm64 without it (etcdmain/etcd.go, `checkSupportArch`).
    public Map<String, String> scrubbedEnvironment() {
        var scrubbed = new TreeMap<>(environment);
        scrubbed.keySet()
                .removeIf(name -> name.startsWith("ETCD") && !name.equals("ETCD_UNSUPPORTED_ARCH"));
        return scrubbed;
    }

    /// Describes the machine without its environment, which may contain secrets.
    @Override
    public String toString() {
        return "Machine[%s, user %s]".formatted(platform(), userName);
    }

    public Machine withVariables(Map<String, String> other) {
        return new Machine(other, osName, osArch, userName);
    }
}
